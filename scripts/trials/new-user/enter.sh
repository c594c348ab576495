#!/bin/bash
# enter.sh ROOT COMMAND…: runs the command in ROOT as its user `newcomer`. Start it in new mount and PID namespaces.
# A chroot would not do, because the kernel allows no user namespaces in one.
set -eu
cd "$1" && shift
mount --rbind . . && cd "$PWD"
mount -t proc proc proc
for tree in dev sys; do mount --rbind "/$tree" "$tree"; done
pivot_root . mnt
umount --lazy /mnt
cd /home/newcomer
# This shell stays as the first process, and reaps orphans.
setpriv --reuid newcomer --regid newcomer --init-groups env -i HOME="$PWD" PATH=/usr/bin:/bin \
  NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt "$@"
exit
