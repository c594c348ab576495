# The settings of the three instances with name nodes.
. ./hadoop.sh

journals= zookeepers=
for slot in 0 1 2; do
  journals="$journals${journals:+;}slot-$slot:$(port journal $slot)"
  zookeepers="$zookeepers${zookeepers:+,}slot-$slot:$(port zookeeper $slot)"
done

{
  property dfs.ha.namenode.id "$STARLING_SLOT"
  property dfs.namenode.name.dir "file://$VOLUME_DATA/names"
  for slot in 0 1 2; do
    property "dfs.namenode.http-address.$HDFS.$slot" "slot-$slot:$(port web $slot)"
    property "dfs.ha.zkfc.port.$HDFS.$slot" "$(port failover $slot)"
  done
  property dfs.replication "$COPIES"
  # Data nodes are known by an id of their own, so their addresses need no names.
  property dfs.namenode.datanode.registration.ip-hostname-check false
  property dfs.namenode.avoid.read.stale.datanode true
  property dfs.namenode.avoid.write.stale.datanode true
  # A DataNode is dead after 10 heartbeats and 2 rechecks, which is 12 s. Until then a small cluster still writes to it.
  property dfs.namenode.stale.datanode.interval 5000
  property dfs.namenode.heartbeat.recheck-interval 1000
  # A copy to a DataNode that has stopped is otherwise retried only after 5 to 10 minutes.
  property dfs.namenode.reconstruction.pending.timeout-sec 60
  # Each DataNode is asked for two copies in each interval. With the default of 3 s, small blocks take hours.
  property dfs.namenode.redundancy.interval.seconds 1
  if [ -e data-nodes ]; then
    property net.topology.node.switch.mapping.impl Racks
    property dfs.namenode.reject-unresolved-dn-topology-mapping true
  fi

  property dfs.namenode.shared.edits.dir "qjournal://$journals/$HDFS"
  property dfs.journalnode.edits.dir "$VOLUME_DATA/journal"
  property dfs.journalnode.rpc-address "$HOST:$PORT_JOURNAL"
  property dfs.journalnode.http-address "$HOST:$PORT_JOURNALWEB"
  # One with a new volume gets the journal from the others.
  property dfs.journalnode.enable.sync.format true

  property dfs.ha.automatic-failover.enabled true
  property ha.zookeeper.quorum "$zookeepers"
  property ha.zookeeper.session-timeout.ms 6000
  property ha.failover-controller.graceful-fence.connection.retries 0
  # The journal takes nothing from a name node that is no longer active, so nobody has to stop it.
  property dfs.ha.fencing.methods 'shell(true)'
} | configure
