/**
 * A client writes all the time, while everything that happens to machines and packages happens to each instance:
 * its machine dies and comes back, is drained, gives its volume to another one, and the package is upgraded.
 */
import { randomUUID } from 'node:crypto'
import { chmodSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { render } from '../../node/features/packages/render.ts'
import { findPackage } from '../../node/features/packages/sources.ts'
import { type LocalAgent, LocalCluster, until } from '../cluster/cluster.ts'
import { said } from '../testbed/client/command-line.ts'
import { runningOf } from '../testbed/client/shapes.ts'
import { type Account, Client } from './client.ts'
import { promoteSlowly } from './slow-promotion.ts'
import { findPrimary, startWithoutPrimary, type Whole } from './stale-primary.ts'

interface Trial {
  /** What `install` gets. Small heaps let the instances fit on one machine. */
  readonly options: string
  /** An option that changes what runs, so that an upgrade replaces every instance. */
  readonly upgrade: string
  /** The package of PyPI that the client needs, if any. */
  readonly library?: string
  /** One instance takes all writes. Whatever happens, happens to that one, and not to one after the other. */
  readonly hasPrimary?: true
  /** The secret that the client needs, which is set before. */
  readonly secret?: string
  /** What can happen only to this one, and comes last. */
  readonly further?: { readonly [what: string]: (target: Whole) => Promise<void> }
}

const trials: { readonly [name: string]: Trial } = {
  kafka: {
    options: '--set disk=1024',
    upgrade: '--set heap=576',
    library: 'kafka-python==3.0.13',
  },
  postgres: {
    options: '--set replicas=1 --set disk=1024 --set memory=256',
    upgrade: '--set connections=120',
    library: 'psycopg[binary]==3.3.11',
    hasPrimary: true,
    secret: 'postgres-password',
    further: {
      'delay the promotion of': promoteSlowly,
      'stop all, and start all but the primary of': startWithoutPrimary,
    },
  },
  cassandra: {
    options: '--set disk=1024 --set heap=512',
    upgrade: '--set heap=544',
    library: 'cassandra-driver==3.30.1',
  },
  hdfs: {
    options: '--set disk=1024 --set index=512 --set heap=256',
    upgrade: '--set heap=288',
  },
}

const patience = '--timeout 20m'
const patienceMs = 1_200_000

export async function tryPackage(name: string): Promise<boolean> {
  const systemJobs = await systemJobsOf(name)
  // One more than instances, so that a volume can move. It gets another address then, as on another machine.
  const cluster = await LocalCluster.start({ agents: 4, hostOf: (i) => `127.0.0.${i + 1}` })
  // Programs that refuse to run as root have to reach their volumes.
  chmodSync(cluster.directory, 0o755)
  const twins = watchTwins(cluster, systemJobs)
  try {
    const account = await undergo(name, cluster)
    const isGood =
      account.confirmed > 0 && account.lost === 0 && !account.unread && twins.found.size === 0
    const told = JSON.stringify({ ...account, twins: [...twins.found] })
    process.stdout.write(`${isGood ? 'ok  ' : 'FAIL'} ${told}\n`)
    return isGood
  } finally {
    twins.stop()
    await cluster.stop()
  }
}

async function systemJobsOf(name: string): Promise<string[]> {
  const { jobs } = render(await findPackage(name), name, {})
  return jobs.filter(({ type }) => type === 'system').map(({ id }) => String(id))
}

/**
 * Finds two instances of one slot that have processes at the same moment. They would write into the same files, and
 * Kafka loses its log then. A system job has the same slot on each node.
 */
function watchTwins({ agents }: LocalCluster, systemJobs: readonly string[]) {
  const found = new Set<string>()
  const qualified = (id: string, { name }: LocalAgent): string =>
    systemJobs.some((job) => id.startsWith(`${job}.`)) ? `${name}/${id}` : id
  const look = () => {
    const present = agents
      .flatMap((agent) => agent.taskAllocations().map((id) => qualified(id, agent)))
      .sort()
    const slotOf = (allocation: string) => allocation.slice(0, allocation.lastIndexOf('.'))
    for (const [i, each] of present.entries())
      if (i > 0 && slotOf(each) === slotOf(present[i - 1]!)) found.add(`${present[i - 1]} ${each}`)
  }
  const timer = setInterval(look, 250)
  return { found, stop: () => clearInterval(timer) }
}

async function undergo(name: string, cluster: LocalCluster): Promise<Account> {
  const { options, upgrade, library, hasPrimary, secret, further = {} } = trials[name]!
  const first = cluster.agents[0]!
  // With a password, the client authenticates.
  const password = secret === undefined ? '' : randomUUID()
  if (secret !== undefined) await said(first, `secret set ${secret}`, password)
  await timed(`install ${name}`, () => said(first, `install ${name} ${options} ${patience}`))
  const apis = cluster.agents.map(({ api }) => api)
  const client = new Client(cluster.directory, { name, library, password, apis })
  try {
    await until(() => client.confirmed > 0, 'the client writes', 120_000)
    client.takePause()
    const slots = (await runningOf(first, name)).map(({ slot }) => slot).sort()
    const step = (what: string, body: () => Promise<unknown>) => timed(what, body, client)
    for (const each of hasPrimary ? ['primary' as const] : slots)
      for (const [what, fault] of Object.entries(faults)) {
        const slot = each === 'primary' ? (await findPrimary(first, name)).slot : each
        await step(`${what} ${each === 'primary' ? `the primary, ${slot}` : slot}`, () =>
          fault({ name, slot, cluster }),
        )
      }
    await step('upgrade', () =>
      said(first, `install ${name} --upgrade --yes ${upgrade} ${patience}`),
    )
    await step('stop and start', async () => {
      await said(first, `stop ${name} --wait ${patience}`)
      await said(first, `start ${name}`)
      await isWhole(first, name, slots.length)
    })
    for (const [what, act] of Object.entries(further)) {
      await step(`${what} ${name}`, () => act({ name, cluster, client }))
      await isWhole(first, name, slots.length)
    }
    return await client.finish()
  } finally {
    client.kill()
  }
}

interface Target {
  readonly name: string
  readonly slot: number
  readonly cluster: LocalCluster
}

const faults: { readonly [what: string]: (target: Target) => Promise<void> } = {
  'kill the machine of': async (target) => {
    const { agent, other, count } = await find(target)
    await agent.killMachine()
    const isMissed = async () => (await runningOf(other, target.name)).length < count
    await until(isMissed, 'the others miss it', patienceMs)
    agent.start()
    await target.cluster.whole()
    await isWhole(other, target.name, count)
  },
  'drain the node of': async (target) => {
    const { agent, other, count } = await find(target)
    await said(other, `drain ${agent.name} --deadline 1s --wait ${patience}`)
    await said(other, `drain ${agent.name} --off`)
    await isWhole(other, target.name, count)
  },
  'move the volume of': async (target) => {
    const { agent, other, count } = await find(target)
    await said(other, `drain ${agent.name} --move-volumes --wait ${patience}`)
    await said(other, `drain ${agent.name} --off`)
    await isWhole(other, target.name, count)
  },
}

/** Returns where the slot runs, an agent that goes on, and how many instances there are. */
async function find({ name, slot, cluster }: Target) {
  const running = await runningOf(cluster.agents[0]!, name)
  const { node } = running.find((each) => each.slot === slot)!
  const agent = cluster.agents.find((each) => each.name === node)!
  const other = cluster.agents.find((each) => each !== agent)!
  return { agent, other, count: running.length }
}

/** Each slot has an instance that has been healthy for as long as the package asks. */
async function isWhole(agent: LocalAgent, name: string, count: number): Promise<void> {
  const isProven = async () =>
    (await agent.get<{ proven: number }>(`/v1/jobs/${name}`)).proven === count
  await until(isProven, `${name} is whole`, patienceMs, 500)
}

async function timed(what: string, body: () => Promise<unknown>, client?: Client): Promise<void> {
  const begunAt = performance.now()
  await body()
  const took = `${((performance.now() - begunAt) / 1000).toFixed(0)} s`
  // A write that waits since the last moment belongs to this step, too.
  await sleep(client === undefined ? 0 : 1000)
  const pause = client && `, without a write for up to ${client.takePause().toFixed(1)} s`
  process.stdout.write(`ok   ${what}  ${took}${pause ?? ''}\n`)
}
