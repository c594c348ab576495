# A journal node. After a start it takes no changes until the active name node begins a new segment. If another one
# stopped before that, the name node would lose its majority and end. So it is ready only once the file `in-step` is there.
. ./names.sh
segments=$VOLUME_DATA/journal/$HDFS/current
rm -f in-step
touch started

catchUp() {
  looks=0
  until [ "$(find "$segments" -name 'edits_inprogress_*[0-9]' -newer started 2> /dev/null)" ]; do
    sleep 2
    looks=$((looks + 1))
    # By itself the name node would begin one only after some minutes.
    if [ $((looks % 10)) = 0 ] && [ -e "$segments/VERSION" ]; then
      run org.apache.hadoop.hdfs.tools.DFSAdmin -D dfs.client.failover.max.attempts=3 -rollEdits > /dev/null 2>&1
    fi
  done
  touch in-step
}

# The segment that was open at a stop comes complete from the others later. Hadoop keeps both, and then refuses to list
# its segments to a name node that starts, because they overlap.
setAsideStale() {
  for open in "$segments"/edits_inprogress_*[0-9]; do
    for complete in "$segments/edits_${open##*_}"-*[0-9]; do
      [ ! -e "$complete" ] || mv "$open" "$open.stale"
    done
  done
}

catchUp &
while sleep 5; do setAsideStale; done &
serve $small -Xmx128m org.apache.hadoop.hdfs.qjournal.server.JournalNode
