/**
 * An agent that is PID 1, as in a container, inherits every orphaned process and has to reap it. Node.js waits only for
 * the children that it has started. So a shell takes over PID 1 and runs the agent as its child: a shell that waits
 * reaps every process that ends.
 */
import { existsSync } from 'node:fs'

/**
 * The agent has its own session, so that Ctrl-C reaches it once and not twice. A trapped signal ends `wait` early, and
 * the next `wait` has the exit code, or 127 if the first one had it already.
 */
const script = `unset agent pending code
forward() { interrupted=1; kill -s "$1" "$agent" 2>/dev/null || pending=$1; }
for signal in INT TERM USR1; do trap "forward $signal" "$signal"; done
command -v setsid >/dev/null && set -- setsid "$@"
"$@" &
agent=$!
[ -z "$pending" ] || forward "$pending"
interrupted=1
while [ -n "$interrupted" ]; do
  interrupted=
  wait "$agent" 2>/dev/null
  status=$?
  [ "$status" = 127 ] && [ -n "$code" ] || code=$status
done
exit "$code"`

/** Does not return if this process is PID 1. */
export function becomeChildOfInit(): void {
  if (process.pid !== 1 || process.platform !== 'linux') return
  const agent = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const shell = ['sh', '-c', script, 'starling-init']
  if (existsSync('/bin/sh')) process.execve?.('/bin/sh', [...shell, ...agent], process.env)
}
