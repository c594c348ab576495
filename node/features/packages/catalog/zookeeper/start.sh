# A server of ZooKeeper. Each one has a name that stays, such as slot-1, and Java looks for its address in the file
# `hosts`. So nothing has to start anew when one of them has moved to another machine.
set -eu
places() { sed -n "s/^$1=//p" peers | tr , '\n'; }
port() { places "$1" | sed -n "$(($2 + 1))s/.*://p"; }
areKnown() { [ "$(places quorum | wc -l)" -ge "$SERVERS" ]; }

writeHosts() {
  areKnown || return 0
  {
    places quorum | awk '{ sub(/:[0-9]+$/, ""); print $0, "slot-" (NR - 1) }'
    echo "$HOST $(uname -n)"
    echo '127.0.0.1 localhost'
  } > hosts.new
  mv hosts.new hosts
}

# Servers that disagree on how many they are could make two majorities.
[ -s "$VOLUME_DATA/servers" ] || echo "$SERVERS" > "$VOLUME_DATA/servers"
founded=$(cat "$VOLUME_DATA/servers")
if [ "$founded" != "$SERVERS" ] || [ "$STARLING_SLOT" -ge "$SERVERS" ]; then
  echo "this ZooKeeper has $founded servers for good: go back to that number, or install another one with --as NAME" >&2
  exit 1
fi

until areKnown; do sleep 1; done
writeHosts
echo $((STARLING_SLOT + 1)) > "$VOLUME_DATA/myid"
{
  cat settings
  for slot in $(seq 0 $((SERVERS - 1))); do
    echo "server.$((slot + 1))=slot-$slot:$(port quorum "$slot"):$(port election "$slot")"
  done
} > zoo.cfg

while sleep 2; do [ hosts -nt peers ] || writeHosts; done &
exec lib/jvm/bin/java "-Xmx${HEAP}m" -XX:+ExitOnOutOfMemoryError -Djdk.net.hosts.file=hosts -Dsun.net.inetaddr.ttl=5 \
  -cp 'jars/*' org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg
