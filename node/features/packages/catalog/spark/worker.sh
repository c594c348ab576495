# A worker. When the master has moved, this begins anew with its new address.
. ./spark.sh
master=$(cat master)
while sleep 5; do [ "$(cat master)" = "$master" ] || kill $$; done &
run worker.Worker --host "$HOST" --port "$PORT_WORKER" --webui-port "$PORT_WEB" --cores "$CORES" \
  --memory "${MEMORY}m" --work-dir "$PWD/work" "spark://$master"
