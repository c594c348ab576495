/**
 * Keeps the logs of processes within their limit while their agent is dead or frozen. The keeper is one shell for each
 * agent. It only listens to a heartbeat, and does nothing for as long as that comes. It ends when no task is left, or
 * when the keeper of a later agent has taken over.
 *
 * It keeps as much of each file as the agent keeps of both together, so the next agent finds all that it wants to keep.
 */
import type { ChildProcess } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { attempt } from '../../../../base/attempt.ts'
import { spawnDetached } from '../../clean-start.ts'

const script = `most=$2 kept=$3
cd "$1" || exit 2
# A service manager that stops the agent must not stop the keeper, so it leaves the agent's control group.
if [ -e /sys/fs/cgroup/cgroup.procs ]; then groups=/sys/fs/cgroup/cgroup.procs
else groups='/sys/fs/cgroup/*/cgroup.procs'; fi
for group in $groups; do (echo $$ >"$group"); done
trap : HUP INT

# Sets tasks to PID:DIRECTORY of all tasks whose wrappers have not written an exit code.
find_tasks() {
  tasks=
  for state in allocations/*/*/state.json; do
    task=\${state%/*}
    [ -s "$task/exit" ] || tasks="$tasks $(grep -o '"pid":[0-9]*' "$state" | sed -n '1s/.*://p'):$task"
  done
}

trim() {
  set -- "$1" $(stat -c '%s %b' "$1/stdout.log" "$1/stderr.log")
  [ $# = 5 ] && [ $((($3 + $5) * 512)) -gt "$most" ] || return
  for each in "$2:$1/stdout.log" "$4:$1/stderr.log"; do
    length=$((\${each%%:*} - kept)) file=\${each#*:}
    [ $length -le 0 ] || [ -L "$file" ] || fallocate -p -o 0 -l $length "$file" || true >"$file"
  done
}

# Fails if no task is left.
trim_all() {
  left=
  for entry in $tasks; do
    [ -s "\${entry#*:}/exit" ] || ! [ -e "/proc/\${entry%%:*}/stat" ] || ! [ -d "\${entry#*:}" ] && continue
    [ -n "\${entry%%:*}" ] && left=1 && trim "\${entry#*:}"
  done
  [ -n "$left" ]
}

# Only bash can wait for a line with a time limit. Other shells notice the end of the agent, and not that it is frozen.
wait=2
while :; do
  if read -r \${BASH_VERSION:+-t $wait} line; then wait=2
  elif [ $? -gt 128 ]; then
    [ $wait = 1 ] || find_tasks
    wait=1
    trim_all
  else break; fi
done

find_tasks
while trim_all; do
  read -r other <log-keeper.pid && [ "$other" != $$ ] && exit
  sleep 1
done`

const bash = '/bin/bash'

export interface LogLimit {
  readonly dataDir: string
  readonly bytesMax: number
  readonly bytesKept: number
}

export class LogKeeper {
  readonly #limit: LogLimit
  #shell: ChildProcess | undefined

  constructor(limit: LogLimit) {
    this.#limit = limit
  }

  /** Has to be called every second once a task runs. Starts the keeper if there is none. */
  beat(): void {
    this.#shell ??= this.#start()
    if (this.#shell?.stdin?.writableLength === 0) this.#shell.stdin.write('\n')
  }

  /** The keeper goes on for the tasks that still run. */
  close(): void {
    this.#shell?.stdin?.destroy()
    this.#shell = undefined
  }

  /** Returns undefined if the machine has no room for another process. The next beat tries again. */
  #start(): ChildProcess | undefined {
    const { dataDir, bytesMax, bytesKept } = this.#limit
    const words = ['-c', script, 'starling-log-keeper', dataDir, `${bytesMax}`, `${bytesKept}`]
    const command = existsSync(bash) ? [bash, '--norc', ...words] : ['/bin/sh', ...words]
    const shell = spawnDetached(command, { stdio: ['pipe', 'ignore', 'ignore'] })
    shell.once('error', () => undefined)
    if (shell.pid === undefined) return undefined
    notePid(dataDir, shell.pid)
    const input = shell.stdin as Socket
    input.on('error', () => undefined).unref()
    shell.unref()
    shell.once('exit', () => {
      if (this.#shell === shell) this.#shell = undefined
    })
    return shell
  }
}

/** The agent writes this, because a keeper may start only after the agent has closed and its directory is removed. */
function notePid(dataDir: string, pid: number): void {
  // On a full disk an earlier keeper goes on beside this one, which does no harm.
  attempt(() => writeFileSync(join(dataDir, 'log-keeper.pid'), `${pid}\n`))
}
