# The resource manager. It keeps its applications in HDFS, so the next one goes on with them, on any machine.
set -eu
. ./hadoop.sh
manager=org.apache.hadoop.yarn.server.resourcemanager
{
  property yarn.resourcemanager.admin.address "$HOST:$PORT_ADMIN"
  property yarn.resourcemanager.recovery.enabled true
  property yarn.resourcemanager.store.class $manager.recovery.FileSystemRMStateStore
  property yarn.resourcemanager.fs.state-store.uri "hdfs://$HDFS$home/state"
  property yarn.resourcemanager.fs.state-store.num-retries 60
  property yarn.resourcemanager.am.max-attempts 4
  property yarn.am.liveness-monitor.expiry-interval-ms 300000
  property yarn.scheduler.minimum-allocation-mb 128
  property yarn.scheduler.maximum-allocation-mb "$MEMORY"
  property yarn.scheduler.maximum-allocation-vcores "$CORES"
} | configure
{
  property yarn.scheduler.capacity.root.queues default
  property yarn.scheduler.capacity.root.default.capacity 100
  property yarn.scheduler.capacity.maximum-am-resource-percent 0.5
  # Otherwise it would count only memory, and give away more cores than Starling has reserved.
  property yarn.scheduler.capacity.resource-calculator org.apache.hadoop.yarn.util.resource.DominantResourceCalculator
} | settings capacity-scheduler
serve "-Xmx${HEAP}m" $manager.ResourceManager
