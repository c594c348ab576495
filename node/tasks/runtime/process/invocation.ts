/**
 * How a program of a task is started: with its user, its /etc/resolv.conf, its devices, and its namespaces if it is
 * isolated. Only root can give it the last three, so such a program begins as root, and becomes its user later.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { defaultPath, type User } from '../command.ts'
import type { Invocation } from '../execute.ts'
import { becoming, beside, isolated, unshareMounts } from '../isolation/isolation.ts'
import type { ProcessIdentity } from '../process-identity.ts'
import { fenced } from '../resources/fence.ts'

type Variables = Invocation['env']

export interface Surroundings {
  readonly env: Variables
  readonly directory: string
  readonly user?: User | null | undefined
  /** What the program is to see as /etc/resolv.conf. If undefined, it sees that of the machine. */
  readonly resolverFile?: string | undefined
  /** Only an isolated task has these. */
  readonly mounts?: readonly string[] | undefined
  /** Only a task of a node that lends devices has one. */
  readonly fence?: readonly string[] | undefined
  /** The file of its network namespace. Only a task with its own address has one. */
  readonly namespace?: string | undefined
  /** The first process of the task, if that runs already. */
  readonly wrapper?: ProcessIdentity | undefined
}

/** If the file cannot be mounted, the program runs anyway. */
const resolverScript = `mount --bind "$1" /etc/resolv.conf 2>/dev/null
shift
exec "$@"`

export function invocationOf(command: readonly string[], around: Surroundings): Invocation {
  const { env, directory, resolverFile, mounts, fence, namespace, wrapper } = around
  const entering = namespace === undefined ? [] : ['nsenter', `--net=${namespace}`, '--']
  const user = around.user ?? undefined
  const behindFence = (inner: string[]) => (fence ? fenced(fence, inner) : inner)
  if (mounts !== undefined) {
    // As root, it could enter a directory that its user cannot reach.
    const own = restoring(directory, command)
    const whole = wrapper
      ? beside(wrapper.pid, user!, own)
      : behindFence(isolated(mounts, user!, own))
    return { command: [...entering, ...whole], env: heldBack(env), directory: '/', user: undefined }
  }
  const resolving = resolvingWith(resolverFile, user)
  const needsRoot = fence !== undefined || namespace !== undefined
  if (resolving.length === 0 && !needsRoot) return { command, env, directory, user }
  const isHeld = user !== undefined || needsRoot
  const own = [...(user ? becoming(user) : []), ...(isHeld ? restoring('', command) : command)]
  const whole = [...entering, ...behindFence([...resolving, ...own])]
  return { command: whole, env: isHeld ? heldBack(env) : env, directory, user: undefined }
}

/** Returns what goes before a command so that it has the file. That is nothing where the machine lacks a program. */
function resolvingWith(file: string | undefined, user: User | undefined): string[] {
  const unshare = file && find('unshare')
  if (!file || !unshare || (user && !find('setpriv'))) return []
  return [unshare, ...unshareMounts.slice(1), '/bin/sh', '-c', resolverScript, 'starling', file]
}

/**
 * Variables such as PATH and LD_PRELOAD would let the job choose what root runs. So they have other names until the
 * program has its user. They are never arguments, which all users of the machine can read. A shell cannot set names
 * with a dot or a dash, and those mean nothing to root's programs.
 */
function heldBack(env: Variables): Variables {
  const held = Object.entries(env).filter(([name]) => /^[A-Za-z_]\w*$/.test(name))
  const odd = Object.entries(env).filter(([name]) => /^\w*[.-][\w.-]*$/.test(name))
  return Object.fromEntries([
    ...odd,
    ...held.map((pair, i) => [`STARLING_HELD_${i}`, pair.join('=')]),
    ['PATH', defaultPath],
  ])
}

const restoreScript = `[ -z "$1" ] || cd -- "$1" || exit 125
shift
unset OLDPWD
starling_at=0
while eval "starling_pair=\\\${STARLING_HELD_$starling_at-}"; [ -n "$starling_pair" ]; do
  unset "STARLING_HELD_$starling_at"
  command export "$starling_pair"
  starling_at=$((starling_at + 1))
done
exec "$@"`

/** Returns a command that takes back what `heldBack` did. With an empty `directory` it stays where it is. */
function restoring(directory: string, command: readonly string[]): string[] {
  return ['/bin/sh', '-c', restoreScript, 'starling', directory, ...command]
}

/** The task's PATH says nothing about where these are. */
function find(program: string): string | undefined {
  const places = defaultPath.split(':').map((directory) => join(directory, program))
  return places.find((place) => existsSync(place))
}

/** The content of the file for this resolver. It needs no search list, since it knows what short names mean. */
export function resolverText(address: string): string {
  return `nameserver ${address}\n`
}
