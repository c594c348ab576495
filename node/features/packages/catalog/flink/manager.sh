# The job manager. With ZooKeeper it goes on with the jobs of the one before it, on any machine.
set -eu
. ./flink.sh
configure <<END
jobmanager.bind-host: $HOST
rest.bind-address: $HOST
high-availability.jobmanager.port: '$PORT_RPC'
blob.server.port: '$PORT_BLOB'
jobmanager.memory.process.size: ${MANAGER}m
END
exec bash pyflink/bin/jobmanager.sh start-foreground
