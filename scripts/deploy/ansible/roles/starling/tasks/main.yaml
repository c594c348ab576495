---
- name: Find out which machines are in a cluster already
  ansible.builtin.stat:
    path: /var/lib/starling/cluster
  register: starling_cluster

- name: Note the machines that are new
  ansible.builtin.set_fact:
    starling_new: >-
      {{ ansible_play_hosts | map('extract', hostvars) | rejectattr('starling_cluster.stat.exists')
      | map(attribute='inventory_hostname') | list }}
    starling_options: >-
      --from {{ starling_release | quote }}
      {% if starling_mesh | bool and inventory_hostname == starling_member and not starling_cluster.stat.exists %}
      --mesh on{% endif %}
      {% for name, value in starling_settings.items() %}
      --{{ name }} {{ (value | ternary('on', 'off') if value is boolean else value) | string | quote }}{% endfor %}

- name: Refuse to found a second cluster
  ansible.builtin.assert:
    that: starling_member not in starling_new or starling_new | length == ansible_play_hosts | length
    fail_msg: Other machines are in a cluster, and {{ starling_member }} is not. Set starling_member to one of them.
    quiet: true

- name: Provide what the mesh needs
  when: starling_mesh | bool
  block:
    - name: Look for its programs
      ansible.builtin.shell: command -v ip && command -v nft && command -v wg
      register: starling_programs
      changed_when: false
      failed_when: false
      check_mode: false

    - name: Find the package manager
      ansible.builtin.setup:
        gather_subset: ["!all", "!min", pkg_mgr]
      when: starling_programs.rc != 0

    # Debian's wireguard-tools recommends a kernel.
    - name: Install them with apt
      ansible.builtin.apt:
        name: [conntrack, iproute2, nftables, wireguard-tools]
        install_recommends: false
        update_cache: true
      when: starling_programs.rc != 0 and ansible_facts.pkg_mgr == 'apt'

    - name: Install them with another package manager
      ansible.builtin.package:
        name: [conntrack-tools, iproute, nftables, wireguard-tools]
      when: starling_programs.rc != 0 and ansible_facts.pkg_mgr != 'apt'

# An agent may be restarted here, so the machines take turns.
- name: Install or upgrade Starling on the members
  ansible.builtin.script: install.sh {{ starling_options }}
  when: inventory_hostname == starling_member or inventory_hostname not in starling_new
  throttle: 1
  register: starling_installed
  changed_when: "'Nothing has changed' not in starling_installed.stdout"

- name: Let the new machines join
  when: inventory_hostname in starling_new and inventory_hostname != starling_member
  block:
    - name: Ask for a token for each of them
      ansible.builtin.command: /opt/starling/current/bin/starling join-command --json --ttl 1h --uses 1
      delegate_to: "{{ starling_member }}"
      register: starling_invitation
      changed_when: true

    - name: Install Starling with that token
      ansible.builtin.script: >-
        install.sh {{ starling_options }}
        --join {{ (starling_invitation.stdout | from_json).join | join(',') | quote }}
        --join-token {{ (starling_invitation.stdout | from_json).token | quote }}
