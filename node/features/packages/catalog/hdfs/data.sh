# A data node. It offers as much room as its volume has, and leaves the rest of the disk to others.
set -eu
. ./hadoop.sh
room=$(df -Pk "$VOLUME_DATA" | awk 'NR == 2 { print $3 + $4 }')
others=$((room - DISK * 1024))
{
  property dfs.datanode.data.dir "file://$VOLUME_DATA/blocks"
  property dfs.datanode.du.reserved "$((others > 0 ? others : 0))k"
  # Of this room nothing has to stay free for others, which would be 1 GiB.
  property dfs.datanode.round-robin-volume-choosing-policy.additional-available-space 0
  property dfs.datanode.hostname "$HOST"
  property dfs.datanode.use.datanode.hostname true
  property dfs.datanode.address "$HOST:$PORT_DATA"
  property dfs.datanode.http.address "$HOST:$PORT_WEB"
  property dfs.datanode.ipc.address "$HOST:$PORT_IPC"
  [ ! -e rack ] || property starling.rack "$HOST/$(tr /, __ < rack)"
} | configure
serve -Xmx384m org.apache.hadoop.hdfs.server.datanode.DataNode
