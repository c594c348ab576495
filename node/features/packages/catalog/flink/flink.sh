# What each program of Flink has to know. The file `manager` says where the job manager is. `hdfs` has the name nodes and
# `zookeeper` the servers of the installations that it uses, if there are any.
export JAVA_HOME=$PWD/lib/jvm FLINK_HOME=$PWD/pyflink FLINK_CONF_DIR=$PWD/conf FLINK_LOG_DIR=$PWD/scratch

place() { sed -n "s/^$1=\([^,]*\).*/\1/p" manager; }

hdfsSettings() {
  echo "flink.hadoop.dfs.nameservices: $HDFS"
  echo "flink.hadoop.dfs.client.failover.proxy.provider.$HDFS:" \
    org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider
  echo "flink.hadoop.dfs.client.use.datanode.hostname: true"
  # A small cluster has no data node to spare for one that dies during a write.
  echo "flink.hadoop.dfs.client.block.write.replace-datanode-on-failure.best-effort: true"
  echo "flink.hadoop.ipc.client.connect.timeout: 3000"
  echo "flink.hadoop.dfs.client.failover.sleep.max.millis: 2000"
  echo "flink.hadoop.dfs.client.failover.max.attempts: 90"
  ids= id=0
  for each in $(tr , ' ' < hdfs); do
    echo "flink.hadoop.dfs.namenode.rpc-address.$HDFS.$id: $each"
    ids=$ids${ids:+,}$id
    id=$((id + 1))
  done
  echo "flink.hadoop.dfs.ha.namenodes.$HDFS: '$ids'"
  echo "execution.checkpointing.dir: $home/checkpoints"
  echo "execution.checkpointing.savepoint-dir: $home/savepoints"
}

zookeeperSettings() {
  echo "high-availability.type: zookeeper"
  echo "high-availability.zookeeper.quorum: $(cat zookeeper)"
  echo "high-availability.cluster-id: $FLINK"
  echo "high-availability.storageDir: $home/recovery"
}

commonSettings() {
  rpc=$(place rpc) web=$(place web)
  echo "jobmanager.rpc.address: ${rpc%:*}"
  echo "jobmanager.rpc.port: ${rpc##*:}"
  echo "rest.address: ${web%:*}"
  echo "rest.port: ${web##*:}"
  echo "env.java.opts.all: -Djava.io.tmpdir=$PWD/scratch -Duser.home=$PWD $(sed -n 's/^ *all: //p' pyflink/conf/config.yaml)"
  echo "env.pid.dir: $PWD/scratch"
  echo "io.tmp.dirs: $PWD/scratch"
  # Flink restarts a job after a failure only if it has checkpoints.
  echo "execution.checkpointing.interval: $CHECKPOINTS s"
}

# Writes config.yaml, with further settings from the standard input.
configure() {
  {
    commonSettings
    [ ! -e hdfs ] || hdfsSettings
    [ ! -e zookeeper ] || zookeeperSettings
    cat
  } > conf/config.yaml.$$
  mv conf/config.yaml.$$ conf/config.yaml
}

# All that this installation keeps in HDFS is below this directory.
home=hdfs://$HDFS/flink/$FLINK
mkdir -p scratch
