# What each program of HDFS has to know. The file `peers` says where the three instances with name nodes are now.
#
# Each of them has a name that stays, such as slot-1, and Java looks for its address in the file `hosts`. So nothing has
# to start anew when one of them has moved to another machine.

# The places of a port, such as `places journal`, and its number in a slot, such as `port journal 2`.
places() { sed -n "s/^$1=//p" peers | tr , ' '; }
port() { places "$1" | cut -d ' ' -f $(($2 + 1)) | sed 's/.*://'; }

areKnown() { [ "$(places name | wc -w)" = 3 ]; }

writeHosts() {
  areKnown || return 0
  {
    slot=0
    for place in $(places name); do
      # Under a network policy, an instance listens on another address than the one at which others reach it.
      if [ "${PORT_JOURNAL:-}" ] && [ "$slot" = "$STARLING_SLOT" ]; then place=$HOST:; fi
      echo "${place%:*} slot-$slot"
      slot=$((slot + 1))
    done
    echo "$HOST $(uname -n)"
    echo "127.0.0.1 localhost"
  } > hosts.$$
  mv hosts.$$ hosts
}

property() { echo "<property><name>$1</name><value>$2</value></property>"; }

# What clients have to know, with the places of the name nodes.
clientSettings() {
  property dfs.nameservices "$HDFS"
  property "dfs.ha.namenodes.$HDFS" 0,1,2
  property "dfs.client.failover.proxy.provider.$HDFS" \
    org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider
  # Data nodes are reached where they say, and not where their connections seem to come from.
  property dfs.client.use.datanode.hostname true
  # A small cluster has no data node to spare for one that dies during a write.
  property dfs.client.block.write.replace-datanode-on-failure.best-effort true
  # dfs.client.socket-timeout stays at a minute. With less, DataNodes would end the idle streams of default clients.
  property ipc.client.connect.timeout 3000
  property dfs.client.failover.sleep.max.millis 2000
  property dfs.client.failover.max.attempts 90
  slot=0
  for place; do
    property "dfs.namenode.rpc-address.$HDFS.$slot" "$place"
    slot=$((slot + 1))
  done
}

# Writes hdfs-site.xml, with further settings from the standard input.
configure() {
  {
    echo '<configuration>'
    clientSettings "slot-0:$(port name 0)" "slot-1:$(port name 1)" "slot-2:$(port name 2)"
    property dfs.heartbeat.interval 1
    cat
    echo '</configuration>'
  } > conf/hdfs-site.xml.$$
  mv conf/hdfs-site.xml.$$ conf/hdfs-site.xml
}

mkdir -p scratch
options="-Djdk.net.hosts.file=hosts -Dsun.net.inetaddr.ttl=5 -Djava.io.tmpdir=$PWD/scratch -XX:+UseSerialGC"
options="$options -cp conf:web/*:jars/*"

# The first stage of Java's compiler is enough for programs that do little, and saves them seconds at the start.
small=-XX:TieredStopAtLevel=1

# A program that comes to its end, and one that runs until it is stopped.
run() { lib/jvm/bin/java $options -Dlog=WARN $small -Xmx128m "$@"; }
serve() {
  while sleep 5; do [ hosts -nt peers ] || writeHosts; done &
  exec lib/jvm/bin/java $options "$@"
}

until areKnown; do sleep 1; done
writeHosts
