#!/bin/bash
# engine.sh: runs a separate Docker engine for tests, with all its files in one directory. Needs root.
#
#   engine.sh up DIR [NETNS]    starts the engine and waits until it answers at unix://DIR/docker.sock
#   engine.sh kill DIR          kills the engine as a crash would; its containers go on (--live-restore)
#   engine.sh down DIR          removes the containers, the engine, the directory and the namespace
#
# The engine never runs in the machine's network namespace: even with --bridge=none, dockerd would delete docker0.
# With NETNS it makes a namespace of that name and runs in it, with a bridge and published ports that exist only there.
# It enters the namespace by nsenter, because `ip netns exec` would hide the control groups. Without NETNS it has no
# bridge. It then shares the loopback of a caller that runs in sealed.sh, and otherwise has one of its own.
#
# STARLING_ENGINE_PROGRAMS names a directory with another engine than the machine's. A dockerd in it uses the containerd
# image store. A podman in it serves the Docker API, and always has a bridge.
set -euo pipefail

programs=${STARLING_ENGINE_PROGRAMS:-}
PATH=${programs:+$programs:}$PATH

command=${1:?up, kill or down}
mkdir -p "${2:?the directory}"
dir=$(cd "$2" && pwd)
socket=$dir/docker.sock

ask() { curl -sf --max-time 60 --unix-socket "$socket" "$@"; }

# The pid files of dockerd, and of the containerd that it has started.
pid_of() { cat "$dir/$1" 2>/dev/null || true; }

is_running() { [ -n "$1" ] && [ -d "/proc/$1" ] && ! grep -q '^State:.Z' "/proc/$1/status" 2>/dev/null; }

is_podman() { [ -n "$programs" ] && [ -x "$programs/podman" ]; }

await_end() {
  for _ in $(seq 300); do
    is_running "$1" || return 0
    sleep 0.1
  done
  return 1
}

# A killed process can be a zombie while one of its threads still holds the socket. Until that ends, connections are
# accepted and then reset.
await_refusal() {
  local code
  for _ in $(seq 300); do
    code=0
    ask http://engine/_ping >/dev/null || code=$?
    [ "$code" != 7 ] || return 0
    sleep 0.1
  done
  return 1
}

up() {
  local namespace=${1:-} enter=() network=(--bridge=none --iptables=false --ip6tables=false --ip-forward=false)
  if [ -n "$namespace" ]; then
    if [ ! -e "$dir/netns" ]; then
      ip netns add "$namespace"
      ip -n "$namespace" link set lo up
      echo "$namespace" >"$dir/netns"
    fi
  elif [ -e "$dir/netns" ]; then
    namespace=$(cat "$dir/netns")
  fi
  if [ -n "$namespace" ]; then
    enter=(nsenter "--net=/run/netns/$namespace")
    # There are no firewall rules. The engine's proxy publishes the ports.
    network=(--bip 10.77.0.1/24 --iptables=false --ip6tables=false --ip-forward=false --ip-masq=false)
    # With this file it keeps firewall rules in its namespace, as on a real machine.
    [ ! -e "$dir/firewall" ] || network=(--bip 10.77.0.1/24 --ip6tables=false)
  elif [ "${STARLING_SEALED:-}" != "$(readlink /proc/self/ns/net)" ]; then
    enter=("$(dirname "$0")/sealed.sh")
  fi
  # A killed engine leaves its pid files. The next engine could take a zombie for a running one.
  is_running "$(pid_of dockerd.pid)" || rm -f "$dir/dockerd.pid"
  is_running "$(pid_of exec/containerd/containerd.pid)" || rm -f "$dir/exec/containerd/containerd.pid"
  local store=(--storage-driver "${STARLING_STORAGE_DRIVER:-overlay2}")
  [ -z "$programs" ] || store=(--feature containerd-snapshotter=true)
  local restores=true
  [ ! -e "$dir/no-live-restore" ] || restores=false
  local daemon=(dockerd -H "unix://$socket" --data-root "$dir/data" --exec-root "$dir/exec"
    --pidfile "$dir/dockerd.pid" "--live-restore=$restores" "${store[@]}"
    --exec-opt "native.cgroupdriver=${STARLING_CGROUP_DRIVER:-cgroupfs}" --shutdown-timeout 1 "${network[@]}")
  if is_podman; then
    local settings=$dir/.config/containers
    mkdir -p "$settings"
    # Docker allows plain HTTP to a registry on loopback by default. Only a wildcard matches every port.
    printf '[[registry]]\nprefix = "*.0.0.1"\ninsecure = true\n' >"$settings/registries.conf"
    # The package of conda-forge keeps its settings and helpers where Podman does not look.
    cp "$programs/../etc/containers/policy.json" "$settings"
    daemon=(env "HOME=$dir" "CONTAINERS_HELPER_BINARY_DIR=$programs/../lib/podman"
      podman --root "$dir/data" --runroot "$dir/exec"
      --tmpdir "$dir/exec/tmp" --network-config-dir "$dir/networks" --cgroup-manager cgroupfs --events-backend file
      system service --time 0 "unix://$socket")
  fi
  setsid "${enter[@]}" "${daemon[@]}" >>"$dir/dockerd.log" 2>&1 </dev/null &
  local engine=$!
  ! is_podman || echo "$engine" >"$dir/dockerd.pid"
  for _ in $(seq 300); do
    ask http://engine/_ping >/dev/null && return 0
    is_running "$engine" || break
    sleep 0.1
  done
  tail -n 5 "$dir/dockerd.log" >&2
  return 1
}

crash() {
  local pid
  pid=$(pid_of dockerd.pid)
  is_running "$pid" || return 1
  kill -9 "$pid"
  await_end "$pid"
  await_refusal
  # The kernel ends its containerd with it, a moment later.
  await_end "$(pid_of exec/containerd/containerd.pid)"
}

remove_containers() {
  ask 'http://engine/containers/json?all=1' | grep -o '"Id":"[0-9a-f]*"' | cut -d'"' -f4 |
    while read -r id; do ask -X DELETE "http://engine/containers/$id?force=1&v=1" >/dev/null || true; done
}

# Ends the processes that remain, such as shims. Each has the engine's directory in its command line.
end_leftovers() {
  local pid
  for pid in $(grep -lzF -- "$dir/exec" /proc/[0-9]*/cmdline 2>/dev/null | cut -d/ -f3); do
    [ "$pid" = $$ ] || kill -9 "$pid" 2>/dev/null || true
  done
}

down() {
  local pid
  pid=$(pid_of dockerd.pid)
  is_running "$pid" || up >/dev/null 2>&1 || true
  pid=$(pid_of dockerd.pid)
  remove_containers || true
  # Podman keeps a container while another one has its network.
  ! is_podman || remove_containers || true
  if is_running "$pid"; then
    kill "$pid"
    await_end "$pid" || kill -9 "$pid" || true
  fi
  end_leftovers
  grep -o " $dir/[^ ]*" /proc/mounts | sort -r | while read -r mount; do umount -l "$mount"; done || true
  [ ! -e "$dir/netns" ] || ip netns del "$(cat "$dir/netns")" || true
  rm -rf "$dir"
}

case $command in
  up) up "${3:-}" ;;
  kill) crash ;;
  down) down ;;
  *) echo "engine.sh up DIR [NETNS] | kill DIR | down DIR" >&2 && exit 2 ;;
esac
