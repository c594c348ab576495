---
- name: Make one cluster of the machines in the group starling
  hosts: starling
  become: true
  gather_facts: false
  roles: [starling]
