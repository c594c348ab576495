# shellcheck shell=bash
# Starts and reaches the emulated machines. The current directory has image/ and files.disk. The caller is in a sealed
# network, where it is the machines' gateway and forwards nothing.
declare -A numbers=([ufw]=1 [firewalld]=2)

make_network() {
  ip link add lan type bridge
  ip address add 198.51.100.254/24 dev lan
  ip link set lan up
}

boot() {
  ip tuntap add "$1" mode tap
  ip link set "$1" master lan up
  cp --sparse=always image/disk "$1.disk"
  rm -f "$1-data.disk"
  mkfs.ext4 -q -L data "$1-data.disk" 8G >/dev/null
  power_on "$1"
}

# A reboot ends the emulator, so that each boot begins without the translated code of the last one.
power_on() {
  local number=${numbers[$1]}
  # Vector instructions, mitigations and a second core cost more to emulate than they gain.
  local options="root=/dev/vda rw console=ttyS0 quiet mitigations=off audit=0 init_on_alloc=0 norandmaps nowatchdog"
  options+=" transparent_hugepage=never tsc=reliable no_timer_check systemd.setenv=NODE_COMPILE_CACHE=/var/cache/node"
  options+=" net.ifnames=0 systemd.hostname=$1 ip=198.51.100.$number::198.51.100.254:255.255.255.0::eth0:none"
  # In a session of its own it survives Ctrl-C until its journal is saved, and the kernel schedules it separately.
  setsid timeout 3h qemu-system-x86_64 -accel tcg,tb-size=1024 -cpu Nehalem -smp 1 -m 2048 -nodefaults -display none \
    -no-reboot -serial "file:$1.console" -pidfile "$1.pid" -kernel image/kernel -initrd image/initrd -append "$options" \
    -drive "file=$1.disk,format=raw,if=virtio,cache=unsafe" -drive "file=$1-data.disk,format=raw,if=virtio,cache=unsafe" \
    -drive file=files.disk,format=raw,if=virtio,readonly=on -device virtio-rng-pci \
    -netdev "tap,id=lan,ifname=$1,script=no,downscript=no" \
    -device "virtio-net-pci,netdev=lan,romfile=,mac=52:54:00:00:00:0$number" >"$1.emulator" 2>&1 &
  disown
}

destroy() {
  [ ! -e "$1.pid" ] || kill "$(cat "$1.pid")"
  rm -f "$1.pid" "$1.disk" "$1-data.disk"
}

# `on MACHINE COMMAND...` runs a command or a function of guest.sh there, as root.
on() {
  ssh -F none -i image/key -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR \
    -o KexAlgorithms=curve25519-sha256 -o ConnectTimeout=30 -o ServerAliveInterval=20 -n "root@198.51.100.${numbers[$1]}" \
    "$(cat "${BASH_SOURCE[0]%/*}/guest.sh"); $(printf '%q ' "${@:2}")"
}

# Waits until the machine has started.
await_boot() {
  local end=$((SECONDS + 900))
  until on "$1" true 2>/dev/null; do
    [ $SECONDS -lt $end ] || return 1
    sleep 5
  done
  on "$1" systemctl --quiet is-system-running --wait || on "$1" systemctl --failed
}

reboot_machine() {
  local pid
  pid=$(cat "$1.pid")
  on "$1" systemctl reboot
  timeout 15m tail --pid "$pid" -f /dev/null || return
  power_on "$1"
  await_boot "$1"
}
