# Makes the files of HDFS a directory of this machine, by FUSE. The directory is there only as long as they are in it, so
# that no program takes the disk of the machine for HDFS.
set -eu
fail() { echo "$*" >&2; exit 1; }

# What is mounted at the directory, or nothing.
mounted() { findmnt --noheadings --output SOURCE --mountpoint "$MOUNT" | tail -n 1; }
isUp() { [ "$(mounted)" = "$DEVICE" ] && stat "$MOUNT" > /dev/null 2>&1; }

[ -e /dev/fuse ] || fail 'this machine has no /dev/fuse: run `modprobe fuse` on it'

# A task may have mounts of its own, which nobody else would see. So this goes on with those of the agent that began it.
if [ $# = 0 ]; then
  above=$$
  while others=$(readlink "/proc/$above/ns/mnt"); do
    [ "$others" = "$(readlink /proc/$$/ns/mnt)" ] || exec nsenter --target "$above" --mount --wd="$PWD" sh "$0" entered
    above=$(awk '$1 == "PPid:" { print $2 }' "/proc/$above/status")
  done
fi

# Several agents of one machine share the mount. One makes it, and the others wait for their turn.
takeTurn() {
  ! isUp || return 1
  case $(mounted) in
    '') ;;
    "$DEVICE") umount --lazy "$MOUNT" || return 1 ;;
    *) fail "$(mounted) is mounted at $MOUNT already: choose another directory, by --upgrade --set mount=PATH" ;;
  esac
  mkdir -p "$MOUNT" || exit
  exec 9< "$MOUNT"
  flock --nonblock 9 && [ "$MOUNT" -ef /dev/fd/9 ] && ! isUp
}
# Every user of the machine may read the mount, so it shows only what everybody may read in HDFS.
export PATH=$PWD/sbin:$PATH RCLONE_CONFIG= RCLONE_HDFS_USERNAME=nobody RCLONE_HDFS_NAMENODE
answers() {
  RCLONE_HDFS_NAMENODE=$(cat name)
  bin/rclone lsd :hdfs:/ --retries 1 > /dev/null 2>&1
}
until answers; do sleep 5; done
until takeTurn; do sleep 2; done
[ -z "$(ls -A "$MOUNT")" ] || fail "$MOUNT has files, which HDFS would hide: move them away, or choose another directory"

leave() {
  umount --lazy "$MOUNT" 2> /dev/null || :
  kill "$server" 2> /dev/null || :
  # rclone unmounts the directory once more when it ends, so the next one must not have it before.
  wait "$server" || :
  rmdir "$MOUNT" 2> /dev/null || :
}
# It is only for reading. rclone cannot write while a data node is missing, and says so only when the file is closed,
# which few programs look at.
bin/rclone mount :hdfs:/ "$MOUNT" --cache-dir scratch --devname "$DEVICE" --allow-other --read-only \
  --dir-cache-time 1s --poll-interval 0 --buffer-size 4M &
server=$!
trap leave EXIT
trap 'exit 0' TERM
# Where services have no addresses, another name node is found only by a new start.
while kill -0 "$server" 2> /dev/null && [ "$(cat name)" = "$RCLONE_HDFS_NAMENODE" ]; do sleep 1; done
exit 1
