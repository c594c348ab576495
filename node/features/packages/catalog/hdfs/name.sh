# A name node. The first one makes an empty file system, which it refuses if the journal has one already. Whoever has no
# names gets those of another one.
set -eu
. ./names.sh
node=org.apache.hadoop.hdfs.server.namenode.NameNode
patient="-D ipc.client.connect.max.retries=120"
lib/jvm/bin/javac -J$small -J-Xmx128m -proc:none -cp "$(echo jars/hadoop-client-api-*)" -d conf *.java

if ! ls "$VOLUME_DATA"/names/current/fsimage_*[0-9] > /dev/null 2>&1; then
  rm -rf "$VOLUME_DATA/names"
  if [ "$STARLING_SLOT" != 0 ] || ! run $node $patient -format -nonInteractive -clusterId "$HDFS"; then
    run $node $patient -bootstrapStandby -nonInteractive
  fi
fi
serve "-Xmx${HEAP}m" $node
