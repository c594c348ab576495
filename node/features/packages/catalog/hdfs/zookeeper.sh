# Keeps the votes on who is active.
set -eu
. ./names.sh
mkdir -p "$VOLUME_DATA/zookeeper"
echo $((STARLING_SLOT + 1)) > "$VOLUME_DATA/zookeeper/myid"
{
  echo "dataDir=$VOLUME_DATA/zookeeper"
  echo tickTime=2000
  echo initLimit=10
  echo syncLimit=5
  echo admin.enableServer=false
  echo autopurge.purgeInterval=24
  for slot in 0 1 2; do
    ports="$(port quorum $slot):$(port election $slot)"
    echo "server.$((slot + 1))=slot-$slot:$ports;slot-$slot:$(port zookeeper $slot)"
  done
} > zoo.cfg
serve $small -Xmx64m org.apache.hadoop.shaded.org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg
