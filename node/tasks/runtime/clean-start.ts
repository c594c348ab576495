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

/** Files 0 to 4 are the program's own. Bash adds a variable to its environment, SHLVL, which says that it was here. */
const script = `for starling_file in /proc/self/fd/*; do
  starling_file=\${starling_file##*/}
  [ "$starling_file" -le 4 ] || eval "exec $starling_file>&-"
done
unset starling_file
exec "$@"`

/** Returns the command that starts this one with nothing but its own files. */
export function withoutOurFiles(command: readonly string[]): [string, ...string[]] {
  hasBash ??= existsSync(bash)
  if (!hasBash) return command as [string, ...string[]]
  // Without these options bash runs files of the user when it starts.
  return [bash, '--posix', '--norc', '-c', script, 'starling', ...command]
}

/** Starts a program in its own session, so it outlives the agent. It inherits no directory or variable. */
export function spawnDetached(command: readonly string[], options: SpawnOptions): ChildProcess {
  const [program, ...rest] = withoutOurFiles(command)
  return spawn(program, rest, { cwd: '/', env: { PATH: defaultPath }, detached: true, ...options })
}
