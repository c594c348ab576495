/**
 * Roll-outs, drains and deaths under constant load through one ingress. Four agents have hosts of their own, and the
 * first has the ingress and no instance. Half of the roll-outs are to containers, on an engine of each host.
 * A node that dies is cut off first, so that nothing tells of its death.
 */

import { once } from 'node:events'
import { readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import * as assert from 'uvu/assert'
import { type LocalAgent, until } from '../../cluster/cluster.ts'
import { type AllocationShape, runningOf } from '../../testbed/client/shapes.ts'
import { TestBed } from '../../testbed/test-bed.ts'
import { inContainer, mountedPaths, patienceMs, say, step, web, write } from './bed.ts'
import type { Outcome } from './client.ts'

interface Death {
  readonly at: number
  readonly host: string
  readonly mendedAt: number
}

const count = 3
const client = fileURLToPath(new URL('./client.ts', import.meta.url))
const constraints = [{ attribute: 'node.name', operator: '!=', value: 'n1' }]

class Site {
  readonly bed = new TestBed({ agents: 4, engineOf: (machine) => (machine > 0 ? {} : undefined) })
  readonly cluster = this.bed.cluster
  readonly deaths: Death[] = []
  rounds = 0

  get first(): LocalAgent {
    return this.cluster.agents[0]!
  }

  async start(proxy: string): Promise<void> {
    await this.cluster.add(['--ingress', '127.0.0.1:80', '--ingress-proxy', proxy])
    const flags = [
      '--runtime',
      'auto',
      '--host-paths',
      mountedPaths.map((path) => realpathSync(path)).join(),
    ]
    for (let i = 1; i < 4; i++) await this.bed.addAgent(flags)
    await this.cluster.whole()
    await this.rollOut()
  }

  async rollOut(isInContainers = false): Promise<void> {
    const before = new Set((await runningOf(this.first, 'web')).map(({ id }) => id))
    const more = { count, constraints, spread: [{ attribute: 'node.name' }] }
    const [method, path] = before.size === 0 ? ['POST', '/v1/jobs'] : ['PUT', '/v1/jobs/web']
    const job = web(`${Date.now()}`, [{ host: 'shop.test', timeout: '15s' }], more)
    await write(this.first, method, path, isInContainers ? inContainer(job) : job)
    await this.#settle(({ id }) => !before.has(id))
  }

  async drain(): Promise<void> {
    const { name } = await this.#victim()
    await write(this.first, 'POST', `/v1/nodes/${name}/drain`)
    await this.#settle(({ node }) => node !== name)
    await write(this.first, 'POST', `/v1/nodes/${name}/drain`, { draining: false })
  }

  async kill(): Promise<void> {
    const victim = await this.#victim()
    const at = Date.now()
    this.bed.network.part(this.cluster.agents.indexOf(victim) + 1)
    await victim.killMachine()
    await this.#settle(({ node }) => node !== victim.name)
    this.deaths.push({ at, host: victim.peer.split(':')[0]!, mendedAt: Date.now() })
    this.bed.network.heal()
    victim.start()
    await this.cluster.whole()
  }

  /** It has an instance, and not all of them. */
  async #victim(): Promise<LocalAgent> {
    const nodes = (await runningOf(this.first, 'web')).map(({ node }) => node)
    const load = (node: string) => nodes.filter((each) => each === node).length
    const [name] = nodes.toSorted((a, b) => load(a) - load(b))
    if (load(name!) === count) throw new Error(`all instances are on ${name}`)
    return this.cluster.agents.find((agent) => agent.name === name)!
  }

  #settle(isWanted: (allocation: AllocationShape) => boolean): Promise<number> {
    const isSettled = async () => {
      const running = await runningOf(this.first, 'web')
      return running.length === count && running.every((each) => each.healthy && isWanted(each))
    }
    return until(isSettled, 'all instances are in place', 2 * patienceMs, 500)
  }
}

export async function tryLoad(proxy: string, minutes: number, rate: number): Promise<void> {
  const site = new Site()
  const outcomes: Outcome[] = []
  await step(
    `${proxy}: roll-outs, drains and deaths for ${minutes} minutes, at ${rate} requests a second`,
    async () => {
      await site.start(proxy)
      const command = [process.execPath, '--no-warnings', client, '80', `${rate}`]
      const child = site.bed.spawnOn(0, command, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
      const ended = once(child, 'exit')
      child.on('message', (outcome: Outcome) => outcomes.push(outcome))
      try {
        for (
          const end = performance.now() + minutes * 60_000;
          performance.now() < end;
          site.rounds++
        ) {
          await site.rollOut(site.rounds % 2 === 0)
          await site.drain()
          await site.rollOut(site.rounds % 2 === 1)
          await site.kill()
        }
      } finally {
        child.send('stop')
        await ended
      }
    },
  )
  await site.first.terminate()
  await judge(proxy, site, outcomes)
  await site.bed.stop()
}

async function judge(
  proxy: string,
  { first, deaths, rounds }: Site,
  outcomes: readonly Outcome[],
): Promise<void> {
  const failed = outcomes.filter(({ failure }) => failure !== undefined)
  const slowest = outcomes.reduce((most, { ms }) => Math.max(most, ms), 0)
  say(
    `     ${2 * rounds} roll-outs, ${rounds} drains, ${deaths.length} deaths: ` +
      `${failed.length} of ${outcomes.length} requests failed, and the slowest took ${slowest} ms`,
  )
  await step(
    `${proxy}: only requests fail that were passed on to a node which was killed`,
    async () => {
      assert.ok(outcomes.length > 0 && deaths.length > 0)
      const lines = readFileSync(join(first.data, 'ingress.log'), 'utf8').trim().split('\n')
      const instances = new Map<string, string>(
        lines.map((line) => JSON.parse(line)).map(({ path, instance }) => [path, instance]),
      )
      const unexplained = failed.filter(({ sentAt, ms, path, method, failure }) => {
        // HAProxy hangs up without a line in its log when a connection that it has used before breaks.
        const isUnnoted = proxy === 'haproxy' && !instances.has(path) && ms > 1000
        const death = deaths.find(
          ({ at, host, mendedAt }) =>
            sentAt + ms >= at &&
            sentAt <= mendedAt &&
            (isUnnoted || instances.get(path)?.startsWith(`${host}:`)),
        )
        if (death)
          say(`     ${method} ${failure}, sent ${sentAt - death.at} ms after the cut began`)
        // The built-in proxy notices a death by itself, and sends what is idempotent to another instance.
        return death === undefined || (proxy === 'built-in' && method === 'GET')
      })
      assert.equal(unexplained.slice(0, 10), [])
    },
  )
}
