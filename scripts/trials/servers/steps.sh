#!/bin/bash
# steps.sh DIR boots the machines and runs all steps, also after one has failed. It must run in sealed.sh.
# $ONLY selects among the parts at the end by a pattern.
set -u
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
# shellcheck source=scripts/trials/servers/machines.sh
. "$here/machines.sh"

# `step MACHINE WHAT COMMAND...` shows what the command prints only if it fails. MACHINE.log has all of it.
step() {
  local said began=$SECONDS verdict='ok  '
  said=$("${@:3}" 2>&1) || verdict=FAIL
  printf '== %s\n%s\n' "$2" "$said" >>"$1.log"
  echo "$verdict $1: $2 ($((SECONDS - began)) s)" | tee -a results
  [ "$verdict" != FAIL ] || { tail -n 40 <<<"$said" && false; }
}
inside() { step "$1" "$2" on "$1" "${@:3}"; }
# `both FUNCTION WORDS...` calls the function for the two machines at once.
both() {
  local status=0
  "$1" ufw "${@:2}" &
  local first=$!
  "$1" firewalld "${@:2}" || status=1
  wait $first && return $status
}

start_machine() {
  step "$1" 'it boots' await_boot "$1" &&
    inside "$1" "it has cgroup v2, Docker's systemd driver, resolved and its firewall" set_up
}

install_cluster() {
  local token
  inside ufw 'the deb is installed with --mesh, and the printed firewall commands run' install_starling --mesh &&
    token=$(on ufw starling join-command --ttl 1h 2>>ufw.log | grep -oP -- '--join-token \K\S+') &&
    inside firewalld 'it joins, and the printed firewall commands run' \
      install_starling --join 198.51.100.1:4601 --join-token "$token" &&
    both inside "the tunnel is the kernel's WireGuard" await has_kernel_tunnel &&
    both inside 'the jobs are submitted' run_jobs &&
    both inside 'containers, processes and PostgreSQL run' await_jobs
}

# `from_outside MACHINE` calls its published port, and the ports that are only for the mesh.
from_outside() {
  local address=198.51.100.${numbers[$1]} endpoint
  curl -sSf --noproxy '*' --max-time 15 "http://$address:8081/" || return
  while read -r endpoint; do
    ! curl -sf --noproxy '*' --max-time 3 "http://$address:${endpoint#*:}/" || return
  done <"$1.endpoints"
}
list_endpoints() { on "$1" endpoints >"$1.endpoints"; }

connections() {
  local machine targets
  for machine in ufw firewalld; do step $machine 'its instances have endpoints' list_endpoints $machine; done
  mapfile -t targets < <(cat ufw.endpoints firewalld.endpoints)
  targets+=({container,process,own,bridged}-{ufw,firewalld}.service.starling 198.51.100.{1,2}:8081 outside.example.com)
  both inside "no allowed connection fails $1" connect_all "${targets[@]}"
  for machine in ufw firewalld; do step $machine "only the published port is open to others $1" from_outside $machine; done
}

part_network() {
  connections 'after the installation'
  inside ufw 'the doctor finds no blocked path' doctor_finds_no_firewall
  both inside 'the firewall is reloaded' reload_firewall
  # The agent has this long to put back what a reload removes.
  sleep 15
  connections 'after a reload'
}

part_upgrade() {
  inside ufw 'an upgrade stops nothing' stops_nothing upgrade &
  inside firewalld 'a restart of all its services stops nothing' stops_nothing systemctl restart 'starling*.service'
  wait $!
}

part_docker() {
  inside ufw 'a restart of Docker stops the container as its job says' restart_docker &
  on firewalld systemctl stop starling
  inside firewalld 'so it does while the agent is stopped' restart_docker
  wait $!
}

check_reboot() {
  step "$1" "it reboots while the agent is $(on "$1" systemctl is-active starling)" reboot_machine "$1" || return
  inside "$1" 'the jobs run again' await_jobs
  inside "$1" 'the process had its hook, its signal, its time and the network' stopped_cleanly process
  inside "$1" 'so had the container' stopped_cleanly container
  inside "$1" "PostgreSQL's log shows a clean shutdown" check_database
  inside "$1" 'tasks are in their slice, with their limits' check_slice
  inside "$1" 'the data disk was unmounted' unmounted_cleanly
}

part_reboot() {
  both inside 'PostgreSQL takes a row' prepare_reboot
  on firewalld systemctl stop starling
  both check_reboot
  connections 'after a reboot'
}

part_nftables() {
  inside ufw 'plain nftables replaces ufw, and the printed commands run' use_nftables
  connections 'with nftables'
}

purge() {
  if [ "$1" = ufw ]; then
    inside ufw 'dpkg --purge stops the tasks as their jobs say' remove_with dpkg --purge starling
  else
    on firewalld systemctl stop starling
    inside firewalld 'so does install.sh --uninstall with a stopped agent' remove_with sh /trial/1.0.0/install.sh --uninstall
  fi
  inside "$1" 'nothing is left' nothing_is_left
}
part_purge() { both purge; }

# Each machine takes the next file that the other has not taken.
test_runtime() {
  local file
  for file in "$here"/../../../test/node/tasks/runtime/docker/*.test.ts; do
    mkdir "taken/${file##*/}" 2>/dev/null || continue
    inside "$1" "${file##*/} of the container runtime passes" test_runtime "${file##*../}"
  done
}
part_runtime() { rm -rf taken && mkdir taken && both test_runtime; }

end_machine() {
  on "$1" journalctl --no-pager >"$1.journal"
  destroy "$1"
}

main() {
  local part
  cd "$1" || exit
  [ -z "$(ip route show default)" ] || { echo 'run this in scripts/testbed/sealed.sh' >&2 && exit 2; }
  rm -f results ./*.log ./*.pid
  make_network
  mkdir -p outside && echo outside >outside/index.html
  busybox httpd -f -p 198.51.100.254:80 -h outside &
  server=$!
  trap 'kill $server; both end_machine' EXIT
  boot ufw && boot firewalld && both start_machine || exit
  [ "${ONLY:-}" = runtime ] || install_cluster || exit
  for part in network upgrade docker reboot nftables purge runtime; do
    if [[ $part =~ ${ONLY:-.} ]]; then "part_$part"; fi
  done
  echo "$(grep -c ^FAIL results) of $(wc -l <results) steps failed in $((SECONDS / 60)) minutes. The logs are in $PWD."
  ! grep ^FAIL results
}

[ "${BASH_SOURCE[0]}" != "$0" ] || main "$@"
