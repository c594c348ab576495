# A node of Cassandra. `joined` is on its volume once it has all its data. Until then it may not be a seed, because
# seeds begin without any.
set -eu
mine=$STARLING_ADVERTISED:$PORT_STORAGE
others() { sed -n 's/^storage=//p' peers | tr , '\n' | grep -vxF "$mine" | paste -sd , -; }
others=$(others)

# A node that has left cannot come back with its data. It has left if the others know of no node besides themselves.
if [ -e "$VOLUME_DATA/leaving" ]; then
  remembered=$(bin/python3 join.py)
  [ "$remembered" ] || (cd "$VOLUME_DATA" && rm -rf joined data commitlog hints saved_caches)
  rm "$VOLUME_DATA/leaving"
fi

# Only a new cluster can set up its roles. Without the option, a protected one would silently be open.
if [ ! -e "$VOLUME_DATA/data" ] && [ -e internal ]; then touch "$VOLUME_DATA/auth"; fi
exists() { if [ -e "$1" ]; then echo true; else echo false; fi; }
if [ "$(exists internal)" != "$(exists "$VOLUME_DATA/auth")" ]; then
  echo "this volume needs an installation with auth=$(exists "$VOLUME_DATA/auth")" >&2
  exit 1
fi

# The rack decides which rows a node has. So it stays, also if the volume moves or the label changes.
if [ ! -e "$VOLUME_DATA/data" ] && [ -e rack ]; then cat rack > "$VOLUME_DATA/rack"; fi
printf 'dc=datacenter1\nrack=%s\n' "$(cat "$VOLUME_DATA/rack" 2> /dev/null || echo rack1)" > conf/cassandra-rackdc.properties

lost=
if [ -e "$VOLUME_DATA/joined" ]; then
  seeds=$mine${others:+,$others}
elif [ "$others" ] || [ "$STARLING_SLOT" != 0 ]; then
  lost=$(bin/python3 join.py)
  seeds=$(others)
else
  seeds=$mine
fi
sed "s/SEEDS/$seeds/" settings/*.yaml > node.yaml

rm -f roles-ready
# It takes clients only after it has joined.
(until bin/python3 -c "import socket; socket.create_connection(('$HOST', $PORT_CQL))" 2> /dev/null; do sleep 1; done
  touch "$VOLUME_DATA/joined"
  if [ -e internal ]; then bin/python3 roles.py "$(cat role-replicas)" && touch roles-ready; fi) &
echo $$ > node.pid
exec lib/jvm/bin/java @modules @java.options -cp 'conf:jars/*' "-Dcassandra.config=file://$PWD/node.yaml" \
  ${lost:+"-Dcassandra.replace_address_first_boot=$lost"} org.apache.cassandra.service.CassandraDaemon
