#!/bin/bash
# stories.sh STORY runs as root in a machine of the trial. /trial has these files, and the releases 0.0.1 and 0.0.2.
set -euo pipefail
export PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/bin HOME=/root
cd /trial
patience=120

fail() {
  echo "FAIL $1; the last answer was: ${said:-}"
  journalctl --unit starling --output cat --lines 30
  exit 1
}
# `check WHAT COMMAND...` runs the command once, and `await` until it succeeds, for `patience` seconds at most.
check() { if "${@:2}"; then echo "ok   $1"; else fail "$1"; fi; }
await() {
  local end=$((SECONDS + patience))
  until "${@:2}" >/dev/null 2>&1; do
    [ $SECONDS -lt $end ] || "${@:2}" || fail "$1"
    sleep "${poll:-1}"
  done
  echo "ok   $1"
}
# `prints PATTERN COMMAND...` expects that the command succeeds, and `refuses` that it fails.
prints() { said=$("${@:2}" 2>&1) && [[ $said =~ $1 ]]; }
refuses() { ! said=$("${@:2}" 2>&1) && [[ $said =~ $1 ]]; }

# Prints all that an installation could leave behind. The logs and the records of apt and systemd are not among it.
# The private directories that systemd makes for its own services have other names at each boot.
inventory() {
  find / /run /dev/shm /sys/fs/cgroup -xdev -name 'systemd-private-*' -prune -o -print |
    grep -vE '^/(trial|var/(log|cache/apt)|var/lib/(apt|dpkg/[^/]*-old|systemd)|run/(systemd|log|udev|agetty.reload)|sys/fs/cgroup/.*\.[a-z_]+)(/|$)' | sort -u
  cat /etc/passwd /etc/group
  ip -brief link
  nft list tables
  grep -lE 'starling|busybox' /proc/[0-9]*/{cmdline,environ} 2>/dev/null || true
}
uninstall() {
  sh 0.0.1/install.sh --uninstall
  await 'nothing is left' is_as_before
}
is_as_before() { inventory | diff before -; }

batch() { starling run --type batch --attempts 0 --wait "$@"; }
web() { curl --fail --silent --max-time 10 "http://$(cat address)/$1"; }
run_web() {
  printf swordfish | starling secret set password
  starling run web.yaml --wait --timeout 10m
  starling services web | grep -oE '10\.(9[6-9]|1[01][0-9])\.[0-9]+\.[0-9]+' | sed -n 1p >address
  await 'the service answers at its address' web pid
  check 'its task is isolated' prints starling-task starling exec web -- id -un
  check 'the agent has its key' test -s /var/lib/starling/cluster.key
  check 'the task cannot read it' refuses 'No such file' starling exec web -- cat /var/lib/starling/cluster.key
}
agent_version() { [[ $(readlink "/proc/$(systemctl show --value -p MainPID starling)/exe") == */$1/bin/node ]]; }

# Runs the command while a client asks the service all the time. Neither the client nor the task may notice.
unnoticed() {
  local before client
  before=$(web pid)
  rm -f failures
  (while :; do web pid >/dev/null || echo failed >>failures; sleep "${pause:-0.1}"; done) &
  client=$!
  "${@:2}"
  await 'the agent has its task again' prints swordfish starling exec web -- cat password
  kill $client
  check "the task has not noticed $1" test "$(web pid)" = "$before"
  check 'no request has failed' test ! -e failures
}
crash_agent() {
  local pid
  pid=$(systemctl show --value -p MainPID starling)
  kill -9 "$pid"
  await 'the killed agent has ended' test ! -e "/proc/$pid"
}

use_all_parts() {
  check 'the console is served' prints '<script' curl -s -H 'Accept: text/html' http://127.0.0.1:4600/
  check 'another user needs a token' refuses token setpriv --reuid nobody "$(command -v starling)" ps
  check 'the catalog is there' prints kafka starling packages
  check 'the API of Kubernetes answers' prints DeploymentSpec \
    curl -s -H "Authorization: Bearer $(starling token)" http://127.0.0.1:4600/openapi/v3/apis/apps/v1
  check 'a file is copied into a task' starling cp web.yaml web:
  check 'the simulator predicts' starling what-if --scale web=0
  check 'a task cannot gain rights' starling exec web -- grep -q 'NoNewPrivs:.1' /proc/self/status
  check 'the guard runs' grep -qs starling-guard /proc/[0-9]*/cmdline
}

story_deb() {
  inventory >before
  SECONDS=0
  sh 0.0.1/install.sh
  batch --id first -- /bin/true
  check "a job has run $SECONDS s after the start, in less than a minute" test $SECONDS -lt 60
  python3 -m http.server --bind 127.0.0.1 30080 2>/dev/null >&2 &
  run_web
  await 'the agent says that a port is taken' prints nodePort journalctl --unit starling
  kill $!
  await 'it opens that port once it is free' curl -f http://127.0.0.1:30080/pid
  use_all_parts
  check 'a second installation changes nothing' prints 'Nothing has changed' sh 0.0.1/install.sh
  check 'a token of another cluster is refused' refuses 'is in the cluster' sh 0.0.1/install.sh --join-token a.b.c.d
  unnoticed 'a new setting' sh 0.0.1/install.sh --labels rack=a
  check 'the node has its label' prints rack starling nodes --json
  unnoticed 'a crash' crash_agent
  unnoticed 'an upgrade' sh 0.0.2/install.sh
  check 'the new version runs' agent_version 0.0.2
  check 'the older script keeps it' prints 'keeps Starling 0.0.2' sh 0.0.1/install.sh --labels rack=b
  check 'that script has changed the setting' prints 'rack=b +0.0.2' starling nodes
  unnoticed 'a downgrade' sh 0.0.1/install.sh --downgrade
  check 'the old version runs' agent_version 0.0.1
  echo 'lisen: x' >>/etc/starling/agent.yaml
  mkdir foreign /var/lib/starling/foreign && touch foreign/file && mount --bind foreign /var/lib/starling/foreign
  check 'a mount keeps the data from being deleted' refuses 'is mounted in it' sh 0.0.1/install.sh --uninstall
  check 'what is mounted is whole' test -e foreign/file
  umount /var/lib/starling/foreign
  uninstall
}

# As on Flatcar, /usr cannot be written.
story_single_file() {
  mount --bind -o ro /usr /usr
  mkdir -p /opt/bin
  inventory >before
  check 'the file runs as it is' prints $'^0.0.1\ncommit ' env XDG_CACHE_HOME=/trial/cache 0.0.1/*-x64.run version
  mkdir damaged && cp 0.0.1/SHA256SUMS damaged/ && echo exit >"damaged/$(basename 0.0.1/*-x64.run)"
  check 'a damaged file is refused' refuses checksum sh 0.0.1/install.sh --format run --from damaged
  check 'an unknown setting is refused' refuses 'no option --lisen' sh 0.0.1/install.sh --format run --lisen x
  check 'a wrong setting is named' refuses 'runtime in /etc/starling' sh 0.0.1/install.sh --format run --runtime none
  sh 0.0.1/install.sh --format run --runtime process
  run_web
  python3 -m http.server --bind 127.0.0.1 8000 2>/dev/null >&2 &
  await 'a server has the release' curl -f http://127.0.0.1:8000/
  unnoticed 'a second version' sh 0.0.1/install.sh --from http://127.0.0.1:8000/0.0.2
  check 'the new version runs' agent_version 0.0.2
  unnoticed 'the way back' /opt/starling/0.0.1/bin/starling-service use
  check 'the old version runs' agent_version 0.0.1
  uninstall
}

story_unprivileged() {
  inventory >before
  sh 0.0.1/install.sh --unprivileged --no-start --api 0.0.0.0:4600
  check 'the agent is not started' refuses inactive systemctl is-active starling
  systemctl start starling
  check 'the API asks for a token' refuses 401 curl -sSf http://127.0.0.1:4600/v1/nodes
  check 'a task runs as the user starling' batch --id who -- sh -c 'id -un | grep -x starling'
  starling run --id idle -- busybox sleep 1000
  await 'another task stays' prints running starling ps idle
  uninstall
}

# The virtual machine runs this at each of its two boots.
story_reboot() {
  patience=900
  if [ ! -e before ]; then before_reboot; else after_reboot; fi
}
before_reboot() {
  systemctl is-system-running --wait
  inventory >before
  sh 0.0.1/install.sh
  # In the emulator an agent needs more than the 30 s to start after which the guard of a singleton kills its task.
  sed -i /singleton/d web.yaml
  run_web
  systemctl reboot
}
after_reboot() {
  await 'after the reboot the job runs again, with its volume' prints $'^start\nstart$' web starts
  pause=3 unnoticed 'a restart' systemctl restart starling
  systemctl daemon-reload
  check 'the task has its limit, in cgroup v2' prints '^33554432$' cat "/sys/fs/cgroup$(cut -d: -f3 "/proc/$(web pid)/cgroup")/memory.max"
  check 'a task that takes too much is killed' refuses memory batch --id greedy --memory 16 -- tail /dev/zero
  patience=120 uninstall
  echo 'ok   the story has ended'
  systemctl poweroff
}

has_logged() { prints "$1" journalctl --unit starling --output cat --since "@${2:-0}"; }

# `use_tunnel NODE ADDRESS` runs a service on that node, and calls it from this one.
use_tunnel() {
  local address
  starling run - --wait --timeout 10m <<END
id: files
constraints: [{ attribute: node.name, operator: "=", value: $1 }]
tasks:
  - name: main
    process: { command: [busybox, httpd, -f, -p, "{starling.port.http}", -h, /etc] }
    ports: [{ name: http }]
services: [{ name: files, port: http }]
END
  starling services files | grep -oE '10\.(9[6-9]|10[0-9]|11[01])\.[0-9]+\.[0-9]+' | sed -n 1p >address
  await 'the service answers through the tunnel' prints root web passwd
  address=$2:$(starling services files | grep -oP '\.1:\K2\d{4}' | sed -n 1p)
  check 'its port is closed outside of the tunnel' refuses 'timed out' curl --max-time 5 "http://$address/passwd"
}

story_cloud_init() {
  tail -n 20 /var/log/cloud-init-output.log
  check 'cloud-init has no errors' prints 'status: done' cloud-init status --wait --long
  check 'the agent runs' systemctl --quiet is-active starling
}

# This runs on m1, once Ansible or cloud-init has installed m1 and m2.
story_provisioned() {
  command -v curl >/dev/null || apt-get -qq install curl >/dev/null
  await 'both nodes are alive' prints 'alive.*alive' starling nodes
  use_tunnel m2 10.66.0.2
  check 'doctor finds no problem' starling doctor
}

# The installed agent and one in a network namespace use the kernel's WireGuard, directly and through the packet relay.
story_mesh() {
  # Each look takes time from the agents, which share one emulated core.
  patience=900 poll=15
  systemctl is-system-running --wait
  inventory >before
  ip netns add other
  ip link add near type veth peer name far netns other
  ip address add 198.51.100.1/24 dev near
  ip link set near up
  ip -n other -batch - <<<$'address add 198.51.100.2/24 dev far\nlink set far up\nlink set lo up'
  # Nodes in different sites have more time to answer, which they need in the emulator.
  sh 0.0.1/install.sh --format run --listen 0.0.0.0:4601 --labels site=near --mesh
  await 'the interface is one of the kernel' prints 'starling-' ip link show type wireguard
  check 'the unit has loaded br_netfilter' test -d /sys/module/br_netfilter
  local token other blocked
  token=$(starling join-command | grep -oP -- '--join-token \K\S+')
  nsenter --net=/run/netns/other starling agent --name other --data /trial/other --labels site=far --runtime process \
    --listen 0.0.0.0:4601 --join 198.51.100.1:4601 --join-token "$token" >other.log 2>&1 &
  other=$!
  await 'the path is direct' has_logged 'the tunnel to other is direct'
  use_tunnel other 198.51.100.2
  blocked=$(date +%s)
  nft 'table inet trial { chain input { type filter hook input priority 0; iifname near meta l4proto udp drop; }; }'
  await 'without UDP the path is relayed' has_logged 'the tunnel to other is relayed' "$blocked"
  await 'the service answers through the relay' prints root web passwd
  nft delete table inet trial
  kill "$other"
  wait "$other"
  check 'the agent that has left has removed its tunnel' prints '^$' ip -n other link show type wireguard
  ip link delete near
  ip netns delete other
  umount /run/netns
  rmdir /run/netns
  patience=120 uninstall
  echo 'ok   the story has ended'
  systemctl poweroff
}

"story_$1"
