/** Finds out the surface of a checkout. It starts one agent of it, and one process that plays the user (`user.ts`). */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { root } from '../../cluster/checkout.ts'
import { LocalCluster } from '../../cluster/cluster.ts'
import type { Surface } from './entry.ts'

export interface Observed {
  readonly surface: Surface
  /** The command lines that did not end as they should, and why. A release lacks those of later features. */
  readonly failed: readonly string[]
}

const userMs = 180_000

export async function observe(given: string): Promise<Observed> {
  const checkout = resolve(given)
  const program = join(checkout, 'scripts/starling')
  const cluster = new LocalCluster({ agents: 1, program, flags: ['--labels', 'zone=a'] })
  try {
    // What tasks inherit must not depend on who runs this.
    const unset = Object.fromEntries(Object.keys(process.env).map((name) => [name, undefined]))
    const env = { PATH: process.env.PATH, HOME: cluster.directory }
    const flags = ['--record', join(cluster.directory, 'agent.record')]
    const agent = await cluster.add(flags, { ...unset, ...env, STARLING_NAMES: 'off' })
    await cluster.whole()
    return await playUser(checkout, cluster.directory, { ...env, STARLING_API: agent.api })
  } finally {
    await cluster.stop()
  }
}

async function playUser(checkout: string, cwd: string, env: object): Promise<Observed> {
  const user = fork(new URL('./user.ts', import.meta.url), [checkout], {
    cwd,
    env: { ...env, NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/compile') },
    execArgv: ['--no-warnings'],
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    serialization: 'advanced',
    timeout: userMs,
  })
  let observed: Observed | undefined
  user.once('message', (message) => {
    observed = message as Observed
  })
  const [errors, [code, signal]] = await Promise.all([text(user.stderr!), once(user, 'close')])
  if (observed !== undefined) return observed
  throw new Error(`the user of ${checkout} ended with ${signal ?? code}: ${errors.slice(-2000)}`)
}
