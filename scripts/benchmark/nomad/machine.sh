#!/bin/bash
# machine.sh AGENT…: process 1 of a benchmark node, in new PID and mount namespaces and in the node's directory.
#
# It prints its PID as the host sees it. Then it reads the commands `start` and `kill` for the agent, and confirms each
# with a line. It exits when its input closes, and the kernel then kills every process of the node.
set -e
read -r pid _ </proc/self/stat
mount -t proc proc /proc
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /dev/shm
# An agent may rewrite the resolver file, so the node gets its own. The host's file may be a link into /run.
resolver=$(readlink -m /etc/resolv.conf)
if [[ $resolver == /run/* ]]; then install -D /dev/null "$resolver"; fi
echo 'nameserver 127.0.0.1' >resolv.conf
mount --bind resolv.conf "$resolver"
echo "$pid"

set +e
while read -r command; do
  if [ "$command" = start ]; then
    TMPDIR=/run "$@" </dev/null >agent.log 2>&1 &
  else
    kill -KILL $! && wait $!
  fi 2>/dev/null
  echo done
done
