/**
 * Starts programs without the files that the agent has open. The database opens its files in such a way that every
 * child inherits them, and then a task of any user could write into the agent's journal. Node.js cannot close them in a
 * child, and neither can the usual /bin/sh, which knows only files 0 to 9. So bash closes them, and becomes the
 * program.
 *
 * A machine without bash, such as one with Alpine Linux, starts its tasks without this. The README says so.
 */

import type { ChildProcess, SpawnOptions } from 'node:child_process'
import { existsSync } from 'node:fs'
import { spawn } from '../../base/spawn.ts'
import { defaultPath } from './command.ts'

const bash = '/bin/bash'
let hasBash: boolean | undefined

/** Files up to `last` are the program's own. Bash adds the variable SHLVL to its environment. */
const script = (last: number): string => `for starling_file in /proc/self/fd/*; do
  starling_file=\${starling_file##*/}
  [ "$starling_file" -le ${last} ] || eval "exec $starling_file>&-"
done
unset starling_file
exec "$@"`

/** Returns the command that starts this one with nothing but its own files. */
export function withoutOurFiles(command: readonly string[], last = 4): [string, ...string[]] {
  hasBash ??= existsSync(bash)
  return hasBash ? inBash(script(last), command) : (command as [string, ...string[]])
}

const gateScript = `read -r starling_go || exit 125
exec </dev/null
`

/**
 * Like `withoutOurFiles`, but the command begins only after a line on the standard input. It never begins if the agent
 * dies before that. Bash is preferred, because other shells drop variables with a dot in their name.
 */
export function behindGate(command: readonly string[]): [string, ...string[]] {
  hasBash ??= existsSync(bash)
  if (!hasBash) return ['/bin/sh', '-c', `${gateScript}exec "$@"`, 'starling', ...command]
  return inBash(gateScript + script(2), command)
}

function inBash(text: string, command: readonly string[]): [string, ...string[]] {
  // Without these options bash runs files of the user when it starts.
  return [bash, '--posix', '--norc', '-c', text, 'starling', ...command]
}

/** Starts a program in its own session, so it outlives the agent. It inherits no directory or variable. */
export function spawnDetached(command: readonly string[], options: SpawnOptions): ChildProcess {
  const given = Array.isArray(options.stdio) ? options.stdio.length : 0
  const [program, ...rest] = withoutOurFiles(command, Math.max(4, given - 1))
  return spawn(program, rest, { cwd: '/', env: { PATH: defaultPath }, detached: true, ...options })
}
