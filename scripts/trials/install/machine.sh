#!/bin/bash
# machine.sh boots a Debian root with its systemd, and ends when that machine does. It needs root.
#
#   machine.sh container ROOT FILES     boots it with systemd-nspawn, in the network of the caller
#   machine.sh virtual ROOT FILES STORY boots it with QEMU and Debian's kernel, without a network, and runs the story
#   machine.sh enter ROOT COMMAND...    runs a command in the container
#
# The machine has the directory FILES at /trial.
set -euo pipefail
root=$2

# In a mount namespace of its own, nspawn finds cgroup v2 on any machine, and leaves nothing in /run.
container() {
  [ -n "${IS_UNSHARED:-}" ] || IS_UNSHARED=yes exec unshare --mount "$0" container "$root" "$1"
  mount -t tmpfs none /run
  mount -t cgroup2 none /sys/fs/cgroup
  local own group
  own=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)
  group=$own/starling-trial-$$
  mkdir "$group"
  cp -al "$1" "$root/trial"
  (
    echo $BASHPID >"$group/cgroup.procs"
    echo $BASHPID >"$root.pid"
    # Nobody reads a passive console, and systemd blocks once that is full.
    exec systemd-nspawn --quiet --boot --register=no --keep-unit --console=read-only --link-journal=no --resolv-conf=off \
      --capability=CAP_NET_ADMIN --directory "$root" --machine "$(basename "$root")" </dev/null >/dev/null
  ) || true
  find "$group" -depth -type d -delete
}

enter() {
  local nspawn init
  nspawn=$(cat "$root.pid")
  read -r init _ <"/proc/$nspawn/task/$nspawn/children" || true
  [ "$(cat "/proc/$init/comm")" = systemd ]
  exec nsenter --target "$init" --all env -i PATH=/usr/sbin:/usr/bin HOME=/root LANG=C.UTF-8 "$@"
}

# The kernel for clouds has the drivers of NVMe and ext4 built in, so it needs no initrd.
virtual() {
  local kernel
  cd "$(dirname "$root")"
  kernel=$(apt-cache depends linux-image-cloud-amd64 | awk '/Depends/ { print $2; exit }')
  apt-get -qq download "$kernel" 2>/dev/null
  dpkg-deb --extract "$kernel"_*.deb kernel
  cp -a kernel/lib/modules "$root/lib/"
  chroot "$root" depmod "${kernel#linux-image-}"
  cp -al "$1" "$root/trial"
  cat >"$root/etc/systemd/system/trial.service" <<END
[Unit]
FailureAction=poweroff-force
[Service]
ExecStart=/bin/bash /trial/stories.sh $2
StandardOutput=tty
TTYPath=/dev/ttyS0
SuccessExitStatus=SIGTERM
END
  systemctl --quiet --root "$root" add-wants multi-user.target trial.service
  systemctl --quiet --root "$root" mask serial-getty@ttyS0.service
  mkfs.ext4 -q -d "$root" disk 8G
  # On a busy host the emulated timer is late, and the kernel's check of it would cause a panic.
  timeout 40m nice -n 15 qemu-system-x86_64 -accel tcg -m 2048 -smp 1 -nic none -nographic -kernel kernel/boot/vmlinuz-* \
    -drive file=disk,format=raw,if=none,id=disk,cache=unsafe -device nvme,drive=disk,serial=1 \
    -append 'root=/dev/nvme0n1 rw console=ttyS0 quiet no_timer_check systemd.show_status=0' </dev/null |
    stdbuf -oL tr -d '\r\033'
}

case $1 in
  container | virtual | enter) "$1" "${@:3}" ;;
  *) sed -n '2,8s/^# \?//p' "$0" >&2 && exit 2 ;;
esac
