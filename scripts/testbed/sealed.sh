#!/bin/sh
# sealed.sh COMMAND…: runs the command in a new network namespace that has only a loopback. Needs root.
#
# The namespace has no default route, so a packet to a service address cannot leave the machine. It ends with the last
# process in it. STARLING_SEALED holds its identity, by which a program can tell that it is still inside.
exec unshare --net sh -c 'ip link set lo up && STARLING_SEALED=$(readlink /proc/self/ns/net) exec "$@"' sealed "$@"
