# A node manager. Its containers are processes of this task, so they stay within what Starling has reserved for it.
set -eu
. ./hadoop.sh
{
  property yarn.nodemanager.hostname "$HOST"
  property yarn.nodemanager.bind-host "$HOST"
  property yarn.nodemanager.address "$HOST:$PORT_NODE"
  property yarn.nodemanager.localizer.address "$HOST:$PORT_LOCALIZER"
  property yarn.nodemanager.webapp.address "$HOST:$PORT_WEB"
  property yarn.nodemanager.resource.memory-mb "$MEMORY"
  property yarn.nodemanager.resource.cpu-vcores "$CORES"
  # Java asks for far more addresses than it uses.
  property yarn.nodemanager.vmem-check-enabled false
  property yarn.nodemanager.log-dirs "$PWD/scratch/logs"
  property yarn.nodemanager.env-whitelist JAVA_HOME,JAVA_TOOL_OPTIONS,HADOOP_CONF_DIR,HADOOP_COMMON_HOME,PATH,LANG,TZ
  # The disk is shared with others, so what counts is the room that is left.
  property yarn.nodemanager.disk-health-checker.max-disk-utilization-per-disk-percentage 100
  property yarn.nodemanager.disk-health-checker.min-free-space-per-disk-mb 1024
  property yarn.nodemanager.aux-services mapreduce_shuffle
  fixed mapreduce.shuffle.port "$PORT_SHUFFLE"
} | configure
serve -Xmx256m org.apache.hadoop.yarn.server.nodemanager.NodeManager
