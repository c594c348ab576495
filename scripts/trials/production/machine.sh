#!/bin/bash
# machine.sh DIR NAME is the first process of a machine that has its own mount, PID and UTS namespaces.
# The machine's writes to system directories go into DIR. It ends when its standard input does.
set -euo pipefail

hostname "$2"
for path in /etc /opt /usr/local /var; do
  mkdir -p "$1/upper$path" "$1/work$path"
  mount -t overlay overlay -o "lowerdir=$path,upperdir=$1/upper$path,workdir=$1/work$path" $path
done
mkdir -p "$1/data" /var/lib/starling
mount --bind "$1/data" /var/lib/starling
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /dev/shm
echo 'nameserver 127.0.0.1' >/etc/resolv.conf
echo "127.0.0.1 localhost $2" >/etc/hosts
ip netns attach own 1
echo ready
cat >/dev/null
