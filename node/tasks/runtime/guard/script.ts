/**
 * The guard of a task in a strict slot: a shell of less than 1 MB that sleeps beside the task. When the lease of the
 * slot has ended, it kills the task. It does so without the agent, which may be frozen or dead, and without Node.js,
 * whose program may have been replaced by an upgrade meanwhile.
 *
 * The time is that of /proc/uptime. It only goes forward, also while the machine is suspended. After that the guard
 * needs up to two seconds to wake up.
 *
 * Processes are found by their control group, or without one by their session or a variable. If the guard is not
 * allowed to kill those of a container, it asks the engine.
 */
export const guardScript = `by=$1 mark=$2 session=$3 lease=$4 place=$5 node=$6 engine=$7
# Without a mark all processes of the machine would be of the task.
[ \${#mark} -ge 4 ] || exit 2
# A service manager that stops the agent must not stop the guard, so it leaves the agent's control group.
if [ -e /sys/fs/cgroup/cgroup.procs ]; then groups=/sys/fs/cgroup/cgroup.procs
else groups='/sys/fs/cgroup/*/cgroup.procs'; fi
for group in $groups; do (echo $$ >"$group") 2>/dev/null; done
trap : HUP INT TERM

# What follows the name of the program: its state, its parent, its group, its session, and later when it began.
read_stat() {
  read -r line <"$1/stat" || return
  set -- \${line##*) }
  state=$1 of_session=$4 born=\${20}
}
began=
[ $session = none ] || { read_stat /proc/$session && began=$born; }

# The file is overwritten in place with a fixed length, so that a restart works on a full disk.
printf '%-10s\\n' $$ 1<>"$place" && echo ready
exec >/dev/null 2>&1

# A later guard of the same task has taken over.
is_relieved() { read -r other <"$place" && [ "$other" != $$ ]; }

ended=none
while read -r until <"$lease"; do
  is_relieved && exit
  read -r now rest </proc/uptime
  left=$((until - \${now%.*}))
  if [ $left -le 0 ]; then
    # A shell reads one byte at a time, so it can get a mix of two leases. An end counts when it was read twice.
    [ "$until" != "$ended" ] || break
    ended=$until
    continue
  fi
  [ $left -lt 2 ] || left=2
  sleep $left
done

is_of_task() {
  read_stat $1 && [ $state != Z ] || return 1
  if [ $by = group ]; then names=$1/cgroup
  else
    [ $of_session = $leader ] && return
    names=$1/environ
  fi
  while read -r line || [ -n "$line" ]; do case $line in *"$mark"*) return 0 ;; esac; done <$names
  return 1
}

found=1
while [ $found = 1 ]; do
  found=0
  # Session 0 is that of the kernel and of others outside. And the number may be that of another process by now.
  leader=none
  [ -z "$began" ] || leader=$session
  read_stat /proc/$session && [ "$born" != "$began" ] && leader=none
  for process in /proc/$session /proc/[0-9]*; do
    is_of_task $process && kill -9 \${process#/proc/} && found=1
  done
  sleep 0.1 || sleep 1
done
[ -z "$engine" ] || exec "$node" -e '
  const [options, id] = process.argv.slice(1)
  const request = { ...JSON.parse(options), method: "POST", path: "/containers/" + id + "/kill" }
  require("node:http").request(request).on("error", () => {}).end()' "$engine" "$mark"`
