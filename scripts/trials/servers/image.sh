#!/bin/bash
# image.sh DIR builds a Debian server from Debian's packages: DIR/disk, DIR/kernel and DIR/initrd. It needs root.
set -euo pipefail
packages=(
  linux-image-cloud-amd64 systemd-sysv systemd-resolved dbus udev kmod procps iproute2 openssh-server curl libatomic1
  nftables iptables conntrack wireguard-tools ufw firewalld docker.io docker-cli busybox-static postgresql
)
mkdir -p "$1"
cd "$1"
rm -rf root
mmdebstrap --quiet --variant=minbase --include="${packages[*]}" trixie root
cp root/boot/vmlinuz-* kernel
cp root/boot/initrd.img-* initrd

rm -f key key.pub
ssh-keygen -q -t ed25519 -N '' -f key
install -D -m 600 key.pub root/root/.ssh/authorized_keys
# A login session would start a user manager, which takes long in the emulator.
echo 'UsePAM no' >root/etc/ssh/sshd_config.d/trial.conf
# The kernel's command line has the name and the address of each machine.
rm -f root/etc/hostname
: >root/etc/machine-id
ln -sf ../run/systemd/resolve/stub-resolv.conf root/etc/resolv.conf
printf '127.0.0.1 localhost\n198.51.100.254 outside.example.com\n' >root/etc/hosts
mkdir -p root/trial root/var/lib/starling
printf 'LABEL=data /var/lib/starling ext4 defaults\nLABEL=trial /trial ext4 ro\n' >root/etc/fstab
systemctl --quiet --root root enable systemd-networkd systemd-network-generator
systemctl --quiet --root root disable postgresql firewalld
systemctl --quiet --root root mask {apt-daily,apt-daily-upgrade,dpkg-db-backup,fstrim}.timer {serial-getty@ttyS0,getty@tty1,getty-static}.service
# A job copies this empty database into its volume.
cp -r root/var/lib/postgresql/*/main root/usr/share/empty-database
chmod -R a+rX root/usr/share/empty-database
rm -f draft
mkfs.ext4 -q -d root draft 8G
mv draft disk
rm -rf root
