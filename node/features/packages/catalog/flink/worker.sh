# A task manager. Without ZooKeeper it finds a job manager that has moved only by a new start.
set -eu
. ./flink.sh
until [ "$(place rpc)" ]; do sleep 1; done
known=$(place rpc)
configure <<END
taskmanager.host: $HOST
taskmanager.bind-host: $HOST
taskmanager.rpc.port: '$PORT_RPC'
taskmanager.data.port: $PORT_DATA
taskmanager.numberOfTaskSlots: $SLOTS
taskmanager.memory.process.size: ${MEMORY}m
END
[ -e zookeeper ] || while sleep 5; do
  case $(place rpc) in "$known") ;; *:*) kill $$ ;; esac
done &
exec bash pyflink/bin/taskmanager.sh start-foreground
