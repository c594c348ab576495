# The history of MapReduce jobs. The programs that people submit run beside it, with these settings.
set -eu
. ./hadoop.sh
configure < /dev/null
{
  property mapreduce.framework.name yarn
  property mapreduce.application.classpath '$HADOOP_CONF_DIR,$HADOOP_COMMON_HOME/jars/*'
  property mapreduce.jobhistory.address "$HOST:$PORT_JOBS"
  property mapreduce.jobhistory.admin.address "$HOST:$PORT_JOBSADMIN"
  property mapreduce.jobhistory.webapp.address "$HOST:$PORT_HISTORY"
  property mapreduce.am.max-attempts 4
  property mapreduce.client.submit.file.replication 3
  property mapreduce.map.memory.mb "$CONTAINER"
  property mapreduce.reduce.memory.mb "$CONTAINER"
  # Java needs memory beside its heap, and YARN ends a container that takes too much.
  property mapreduce.job.heap.memory-mb.ratio 0.6
  property yarn.app.mapreduce.am.resource.mb "$CONTAINER"
  property yarn.app.mapreduce.am.command-opts "-Xmx$((CONTAINER / 2))m"
  property yarn.app.mapreduce.am.staging-dir "$home/staging"
} | settings mapred-site
serve -Xmx256m -XX:TieredStopAtLevel=1 org.apache.hadoop.mapreduce.v2.hs.JobHistoryServer
