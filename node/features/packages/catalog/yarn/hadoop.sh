# What each program of YARN has to know. The file `hdfs` says where the name nodes are, and `manager` where the resource
# manager is. Containers read the settings of their node manager.

property() { echo "<property><name>$1</name><value>$2</value></property>"; }
# An application brings the settings of its client along, and they must not replace these.
fixed() { echo "<property><name>$1</name><value>$2</value><final>true</final></property>"; }
place() { sed -n "s/^$1=//p" manager; }

# Writes the standard input into a file of settings, which others may be reading.
settings() {
  { echo '<configuration>'; cat; echo '</configuration>'; } > "conf/$1.$$"
  mv "conf/$1.$$" "conf/$1.xml"
}

hdfsSettings() {
  property dfs.nameservices "$HDFS"
  property "dfs.client.failover.proxy.provider.$HDFS" \
    org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider
  property dfs.client.use.datanode.hostname true
  # A small cluster has no data node to spare for one that dies during a write.
  property dfs.client.block.write.replace-datanode-on-failure.best-effort true
  property ipc.client.connect.timeout 3000
  property dfs.client.failover.sleep.max.millis 2000
  property dfs.client.failover.max.attempts 90
  ids= id=0
  for each in $(tr , ' ' < hdfs); do
    fixed "dfs.namenode.rpc-address.$HDFS.$id" "$each"
    ids=$ids${ids:+,}$id
    id=$((id + 1))
  done
  fixed "dfs.ha.namenodes.$HDFS" "$ids"
}

yarnSettings() {
  fixed yarn.resourcemanager.address "$(place client)"
  fixed yarn.resourcemanager.scheduler.address "$(place scheduler)"
  fixed yarn.resourcemanager.resource-tracker.address "$(place tracker)"
  fixed yarn.resourcemanager.webapp.address "$(place web)"
  property yarn.resourcemanager.connect.retry-interval.ms 3000
  # Hadoop would wait ten minutes for a machine that is gone.
  property yarn.nm.liveness-monitor.expiry-interval-ms 60000
  property yarn.client.nodemanager-connect.max-wait-ms 30000
  property yarn.log-aggregation-enable true
  property yarn.log-aggregation.retain-seconds 604800
  property yarn.nodemanager.remote-app-log-dir "$home/logs"
  property yarn.application.classpath '$HADOOP_CONF_DIR,$HADOOP_COMMON_HOME/jars/*'
}

# Writes the settings. Those of this program alone come from the standard input.
configure() {
  { yarnSettings; cat; } | settings yarn-site
  hdfsSettings | settings hdfs-site
  {
    property fs.defaultFS "hdfs://$HDFS"
    fixed hadoop.tmp.dir "$PWD/scratch"
  } | settings core-site
}

# All that this installation keeps in HDFS is below this directory.
home=/yarn/$YARN
mkdir -p scratch
export JAVA_HOME=$PWD/lib/jvm HADOOP_CONF_DIR=$PWD/conf HADOOP_COMMON_HOME=$PWD
options="--add-opens=java.base/java.lang=ALL-UNNAMED -Djava.io.tmpdir=$PWD/scratch -XX:+UseSerialGC -cp conf:jars/*"

# The first runs a program that comes to its end, and the second one that runs until it is stopped.
run() { lib/jvm/bin/java $options -Dlog=WARN -XX:TieredStopAtLevel=1 -Xmx256m "$@"; }
serve() {
  # Where services have no addresses, a resource manager that has moved is found only by a new start.
  known=$(place tracker)
  while sleep 5; do
    case $(place tracker) in "$known") ;; *:*) kill $$ ;; esac
  done &
  exec lib/jvm/bin/java $options "$@"
}
