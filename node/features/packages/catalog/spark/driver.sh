# The settings of the programs that people submit. `hdfs` has the name nodes of the HDFS that they use, if there is one.
. ./spark.sh

hdfsSettings() {
  echo "spark.hadoop.dfs.nameservices $HDFS"
  echo "spark.hadoop.dfs.client.failover.proxy.provider.$HDFS" \
    org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider
  echo "spark.hadoop.dfs.client.use.datanode.hostname true"
  echo "spark.hadoop.dfs.client.block.write.replace-datanode-on-failure.best-effort true"
  echo "spark.hadoop.ipc.client.connect.timeout 3000"
  echo "spark.hadoop.dfs.client.failover.sleep.max.millis 2000"
  echo "spark.hadoop.dfs.client.failover.max.attempts 90"
  ids= id=0
  for place in $(tr , ' ' < hdfs); do
    echo "spark.hadoop.dfs.namenode.rpc-address.$HDFS.$id $place"
    ids=$ids${ids:+,}$id
    id=$((id + 1))
  done
  echo "spark.hadoop.dfs.ha.namenodes.$HDFS $ids"
}

mkdir -p "$VOLUME_DATA/events"
(umask 077 && touch conf/spark-defaults.conf.$$)
{
  [ ! -e conf/auth.conf ] || cat conf/auth.conf
  echo "spark.master spark://$HOST:$PORT_MASTER"
  echo "spark.driver.host $HOST"
  echo "spark.driver.memory ${DRIVER}m"
  echo "spark.executor.memory ${MEMORY}m"
  echo "spark.ui.port 0"
  echo "spark.eventLog.enabled true"
  echo "spark.eventLog.dir file://$VOLUME_DATA/events"
  [ ! -e hdfs ] || hdfsSettings
} > conf/spark-defaults.conf.$$
mv conf/spark-defaults.conf.$$ conf/spark-defaults.conf
