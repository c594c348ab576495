/**
 * Checks that a command can start: its program, its directory and its user exist. What is missing is a RuntimeFailure
 * that says what a person can do about it.
 */
import { constants } from 'node:fs'
import { access, readFile, stat } from 'node:fs/promises'
import { isAbsolute, join, resolve } from 'node:path'
import { succeeds } from '../../base/attempt.ts'
import { RuntimeFailure } from './runtime.ts'

export const defaultPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/**
 * `path` is a list of directories, as in $PATH. It is not in the error, because a task's PATH may be a secret, and
 * errors are written down.
 */
export async function requireProgram(program: string, path: string, directory: string) {
  const places = program.includes('/')
    ? [resolve(directory, program)]
    : path.split(':').map((each) => join(isAbsolute(each) ? each : directory, program))
  // All at once, since the start of a task waits for this.
  const found = await Promise.all(places.map(lookAt))
  if (found.includes('program')) return
  const named = program.includes('/') ? program : `${program} in the PATH of the task`
  if (found.includes('file'))
    throw new RuntimeFailure('not-executable', `${named} is not executable`, true)
  throw new RuntimeFailure('command-missing', `executable not found: ${named}`, true)
}

async function lookAt(place: string): Promise<'program' | 'file' | 'nothing'> {
  const kind = await stat(place).catch(() => undefined)
  if (!kind?.isFile()) return 'nothing'
  return (await isExecutable(place)) ? 'program' : 'file'
}

function isExecutable(file: string): Promise<boolean> {
  return succeeds(access(file, constants.X_OK))
}

export async function requireDirectory(directory: string): Promise<void> {
  const kind = await stat(directory).catch(() => undefined)
  if (!kind?.isDirectory())
    throw new RuntimeFailure('directory-missing', `directory not found: ${directory}`, true)
}

export interface User {
  readonly uid: number
  readonly gid: number
}

/**
 * `user` is a name in /etc/passwd, a uid, or `uid:gid`; or `unprivileged` for whoever is not root: `nobody` or the user
 * of the agent. Resolves with undefined for the agent's own user.
 */
export async function requireUser(named: string): Promise<User | undefined> {
  const isRoot = process.getuid?.() === 0
  if (named === 'unprivileged' && !isRoot) return undefined
  const user = named === 'unprivileged' ? 'nobody' : named
  const wanted = /^\d+:\d+$/.test(user)
    ? { uid: Number.parseInt(user, 10), gid: Number(user.split(':')[1]) }
    : findUser(await readFile('/etc/passwd', 'utf8').catch(() => ''), user)
  if (wanted === undefined)
    throw new RuntimeFailure('user-missing', `user ${user} does not exist on this machine`, true)
  const own = process.getuid?.()
  if (wanted.uid === own) return undefined
  if (own !== 0)
    throw new RuntimeFailure(
      'user-refused',
      `only an agent that runs as root can run a task as ${user}`,
      true,
    )
  return wanted
}

export function findUser(passwd: string, user: string): User | undefined {
  for (const line of passwd.split('\n')) {
    const [name, , uid, gid] = line.split(':')
    if (uid !== undefined && (name === user || uid === user))
      return { uid: Number(uid), gid: Number(gid) }
  }
  return /^\d+$/.test(user) ? { uid: Number(user), gid: Number(user) } : undefined
}
