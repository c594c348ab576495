# A node of Cassandra. `joined` is on its volume once it has all its data. Until then it may not be a seed, because
# seeds begin without any.
set -eu
mine=$HOST:$PORT_STORAGE
others=$(sed -n 's/^storage=//p' peers | tr , '\n' | grep -vxF "$mine" | paste -sd , -)

# A node that has left cannot come back with its data. It has left if the others know of no node besides themselves.
if [ -e "$VOLUME_DATA/leaving" ]; then
  remembered=$(bin/python3 join.py)
  [ "$remembered" ] || (cd "$VOLUME_DATA" && rm -rf joined data commitlog hints saved_caches)
  rm "$VOLUME_DATA/leaving"
fi

lost=
if [ -e "$VOLUME_DATA/joined" ]; then
  seeds=$mine${others:+,$others}
elif [ "$others" ]; then
  seeds=$others
  lost=$(bin/python3 join.py)
else
  seeds=$mine
fi
sed "s/SEEDS/$seeds/" cassandra.yaml > node.yaml

# It takes clients only after it has joined.
(until bin/python3 -c "import socket; socket.create_connection(('$HOST', $PORT_CQL))" 2> /dev/null; do sleep 5; done
  touch "$VOLUME_DATA/joined") &
echo $$ > node.pid
exec lib/jvm/bin/java @modules @java.options -cp 'conf:jars/*' "-Dcassandra.config=file://$PWD/node.yaml" \
  ${lost:+"-Dcassandra.replace_address_first_boot=$lost"} org.apache.cassandra.service.CassandraDaemon
