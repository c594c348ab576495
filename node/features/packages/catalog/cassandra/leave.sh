# `nodetool decommission`, with what has to come before it.
set -eu
nodes=$(sed -n 's/^jmx=//p' peers | tr , ' ')
own=$STARLING_ADVERTISED:$PORT_JMX
at() { (export NODE=$1 && shift && exec sh commands/nodetool "$@"); }

if [ "${nodes##* }" != "$own" ]; then
  echo "only the node of the last slot can leave, because \`starling scale\` takes that one away" >&2
  exit 1
fi
# The others still have rows that they gave away when nodes joined. Those that were deleted since would come back.
for node in ${nodes%"$own"}; do at "$node" cleanup; done
touch "$VOLUME_DATA/leaving"
at "$own" "$@" && exit
if at "$own" netstats | grep -q 'Mode: NORMAL'; then rm "$VOLUME_DATA/leaving"; fi
exit 1
