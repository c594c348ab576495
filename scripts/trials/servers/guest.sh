# shellcheck shell=bash
# What the steps do inside a machine. A function fails with its first command that fails.
set -eu
export NODE_COMPILE_CACHE=/var/cache/node DEBIAN_FRONTEND=noninteractive
machine=$HOSTNAME
kinds=(container process own bridged)

# `await COMMAND...` repeats the command until it succeeds. Each try takes time from the one emulated core.
await() {
  local end=$((SECONDS + 600))
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $end ] || { "$@"; return; }
    sleep 10
  done
}
is() { [ "$1" = "$2" ] || { echo "expected '$2', and got '$1'" && false; }; }
api() {
  curl -sSf --max-time 60 -H "Authorization: Bearer $(cat /root/token)" "http://127.0.0.1:4600/v1/$1" "${@:2}"
}

# In the emulator a reload can take longer than D-Bus waits for an answer.
firewall-cmd() {
  local said
  said=$(command firewall-cmd "$@" 2>&1) && return
  echo "$said"
  [[ $1 == --reload && $said == *'Did not receive a reply'* ]] && await command firewall-cmd --state
}

set_up() {
  if [ "$machine" = ufw ]; then
    rm /usr/bin/firewall-cmd
    ufw allow 22/tcp
    ufw --force enable
    # Until the upgrade, tasks get the control groups that they had in version 0.2.
    systemctl mask --runtime starling.slice
  else
    rm /usr/sbin/ufw
    systemctl enable --now firewalld
    systemctl restart docker
  fi
  is "$(stat -fc %T /sys/fs/cgroup) $(docker info -f '{{.CgroupDriver}}')" 'cgroup2fs systemd'
  systemctl is-active systemd-resolved
  /trial/checkout/scripts/testbed/image.sh /run/docker.sock local/busybox:1
}

# Nodes in different sites have more time to answer, which they need in the emulator.
install_starling() {
  sh /trial/1.0.0/install.sh --listen 0.0.0.0:4601 --labels "site=$machine" "$@" >/root/installer.log
  eval "$(grep -E '^(ufw|firewall-cmd|nft) ' /root/installer.log)"
}

has_kernel_tunnel() { ip link show type wireguard | grep starling-; }

run_jobs() {
  local file
  mkdir -p /root/jobs
  for file in /trial/checkout/scripts/trials/servers/jobs/*.yaml; do
    sed "s/MACHINE/$machine/" "$file" >"/root/jobs/${file##*/}"
  done
  # A slow agent may not confirm a write in time.
  await starling run /root/jobs
}

# The first process of a job's task `main` that has its network.
pid_of() {
  grep -lsz "^TRIAL_KIND=$1\$" /proc/[0-9]*/environ | cut -d/ -f3 | sort -n | head -n 1 | grep .
}
pids() { for kind in "${kinds[@]}" postgres; do pid_of "$kind"; done; }
resolver() { awk '/^nameserver/ { print $2; exit }' "/proc/$(pid_of container)/root/etc/resolv.conf"; }
# `address_of NAME [COMMAND...]` asks Starling's DNS, from where the command leads.
address_of() {
  "${@:2}" busybox nslookup -type=a "$1" "${dns:-$(resolver)}" | awk '/^Name:/ { getline; print $2; exit }' | grep .
}
sql() { psql -h "$(address_of "postgres-$machine.service.starling")" -U postgres -Atc "$1"; }
answers() { curl -sSf --max-time 10 "http://$(address_of "$1-$machine.service.starling")/"; }
await_jobs() {
  for kind in "${kinds[@]}"; do await answers "$kind"; done
  await sql 'select 1'
}

# Prints the addresses at which the instances of this machine listen.
endpoints() {
  api cluster >/dev/null 2>&1 || starling token >/root/token
  for kind in "${kinds[@]}"; do
    api "services/$kind-$machine" | grep -oP '"host":"\K[\d.]+","port":\d+' | sed 's/".*:/:/' | grep .
  done
}

# The machine, which a plain process shares its network with, and each other kind of task call all targets once.
connect_all() {
  local caller target address enter dns failed=0 tried=0
  dns=$(resolver)
  for caller in "${kinds[@]}"; do
    enter=(nsenter --target "$(pid_of "$caller")" --net)
    for target in "$@"; do
      tried=$((tried + 1)) address=$target
      [[ $target == [0-9]* ]] || address=$(address_of "$target" "${enter[@]}") || address=''
      if [ -n "$address" ] && fetches "$address" "${enter[@]}"; then continue; fi
      echo "$caller does not reach $target (${address:-no address})"
      failed=$((failed + 1))
    done
  done
  echo "$failed of $tried connections failed"
  [ $failed = 0 ]
}
fetches() {
  local port=80
  [[ $1 != *:* ]] || port=${1#*:}
  printf 'GET / HTTP/1.0\r\n\r\n' | "${@:2}" timeout 15 busybox nc "${1%:*}" "$port" | grep -q '200 OK'
}
# The emulator causes other findings, such as stalls.
doctor_finds_no_firewall() {
  starling doctor --json >/root/doctor.json || true
  cat /root/doctor.json
  grep -q findings /root/doctor.json && ! grep -q path-blocked /root/doctor.json
}
reload_firewall() { if [ "$machine" = ufw ]; then ufw reload; else firewall-cmd --reload; fi; }

use_nftables() {
  ufw disable
  rm /usr/sbin/ufw
  nft -f - <<<'table inet filter {
    chain input { type filter hook input priority filter; policy drop; ct state established,related accept; iif lo accept; tcp dport 22 accept; }
    chain forward { type filter hook forward priority filter; policy drop; }
  }'
  sh /trial/1.0.0/install.sh --firewall | sh -ex
  # The tunnel must not pass merely as a known flow.
  conntrack --delete --proto udp
}

protects_requests() { is "$(cat /sys/fs/cgroup/starling.slice/memory.low)" "$1"; }
check_slice() {
  local pid
  for kind in "${kinds[@]}" postgres; do
    pid=$(pid_of "$kind")
    grep '^0::/starling.slice/' "/proc/$pid/cgroup"
  done
  systemctl daemon-reload
  for kind in container process; do
    is "$(cat "/sys/fs/cgroup$(cut -d: -f3 "/proc/$(pid_of $kind)/cgroup")/memory.max")" $((64 << 20))
  done
  is "$(cat /sys/fs/cgroup/starling.service/memory.low)" $((256 << 20))
  # The requests of the three processes, and of the container that may exceed its own.
  await protects_requests $(((32 + 32 + 256 + 32) << 20))
}

# Runs the command, which must not touch any task.
stops_nothing() {
  local before
  before=$(pids)
  "$@"
  await_jobs
  is "$(pids)" "$before"
}
upgrade() {
  grep '^0::/starling-' "/proc/$(pid_of process)/cgroup"
  systemctl unmask --runtime starling.slice
  sh /trial/1.0.1/install.sh
  is "$(readlink "/proc/$(systemctl show --value -p MainPID starling)/exe")" /usr/lib/starling/1.0.1/bin/node
}

# The tasks note in their volumes what happens to them. `network` means that they still reached the gateway.
notes_of() { find /var/lib/starling/volumes -name "$1.notes"; }
clear_notes() { for kind in container process postgres; do : >"$(notes_of $kind)"; done; }
clean_stop='hook signal network done'
# Only the first stop counts. If the engine takes over a minute for the next start, the agent stops that container too.
stopped_cleanly() { is "$(sed '/^start$/,$d' "$(notes_of "$1")" | xargs)" "$clean_stop"; }

restart_docker() {
  local process state later
  process=$(pid_of process) state=$(systemctl is-active starling || true)
  clear_notes
  systemctl restart docker
  later=$(systemctl is-active starling || true)
  systemctl start starling
  await_jobs
  stopped_cleanly container
  is "$(pid_of process) $later" "$process $state"
}

# The unit's time limit is shorter than the container needs, so the agent has to extend it.
prepare_reboot() {
  mkdir -p /run/systemd/system/starling.service.d
  printf '[Service]\nTimeoutStopSec=25\n' >/run/systemd/system/starling.service.d/trial.conf
  systemctl daemon-reload
  sql 'drop table if exists kept; create table kept as select 42'
  clear_notes
}
check_database() {
  local log
  log=$(notes_of postgres)
  cat "$log"
  grep -q 'received fast shutdown request' "$log"
  grep -q 'database system is shut down' "$log"
  grep -q 'database system was shut down at' "$log"
  is "$(sql 'table kept')" 42
}
unmounted_cleanly() { journalctl --boot -1 --unit var-lib-starling.mount | grep 'Unmounted'; }

# The notes are read through open files, because the command deletes them.
remove_with() {
  clear_notes
  exec 3<"$(notes_of container)" 4<"$(notes_of process)"
  "$@" 3<&- 4<&-
  is "$(xargs <&3), $(xargs <&4)" "$clean_stop, $clean_stop"
}

# The rules that the admin has given the firewall stay, and so does the mount point.
leftovers() {
  find / /run /dev/shm /tmp /sys/fs/cgroup -xdev -iname '*starling*' -not -path /var/lib/starling -not -name '*var-lib-starling.mount'
  find /var/lib/starling -mindepth 1
  grep -lsz -e '^STARLING_' /proc/[0-9]*/environ
  # An idle kernel worker keeps the name of its last queue.
  pgrep -af 'starling' | grep -v -e leftovers -e kworker/ | cut -c 1-200
  docker ps --all --quiet
  ip route show table all | grep -E '(^| )10\.'
  ip rule | grep -vE 'from all lookup (local|main|default)$'
  {
    ip address
    ip netns
    nft list tables
    iptables-save | grep -v ufw-
    docker network ls
    systemctl list-units --all --plain | grep -v var-lib-starling
    cat /etc/passwd
  } | grep -E 'starling|stv'
}
nothing_is_left() { is "$(leftovers || true)" ''; }

# The tests start engines of their own.
test_runtime() {
  systemctl stop docker.socket docker containerd
  cd /trial/checkout
  PATH=/trial:$PATH CI=true STARLING_CGROUP_DRIVER=systemd timeout 20m node --no-warnings "$1"
}
