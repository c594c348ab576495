/**
 * Records what the records of others cost a real agent. One agent takes jobs without instances, and the CPU time of the
 * others' main threads is read from the kernel. Slow submits have one record in each broadcast, and a burst has many.
 * The two results give the cost of a broadcast and that of a job's record. Then that agent starts thousands of
 * instances without processes, which gives the cost of an allocation's record.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type LocalAgent, LocalCluster, until } from '../cluster/cluster.ts'
import { machine } from './recording.ts'

const agents = 3
const paceMs = 150
const broadcasts = 100
const records = 2000
const atOnce = 32
const idleMs = 5000
const instancesPerJob = 200
const warmUpJobs = 10
const measuredJobs = 25
/** The last batch waits for up to 2 s. */
const settleMs = 2500

export async function recordCpu() {
  const on = machine()
  const wrap = (index: number) => (index === 0 ? [process.execPath, '--no-warnings'] : [])
  const cluster = new LocalCluster({ agents, cpu: 1_000_000, memory: 4_000_000, wrap })
  try {
    await cluster.add(
      ['--labels', 'role=writer'],
      {},
      join(import.meta.dirname, 'instant-agent.ts'),
    )
    for (let i = 1; i < agents; i++) await cluster.add()
    await cluster.whole()
    const [writer, ...readers] = cluster.agents as [LocalAgent, ...LocalAgent[]]
    // The first records also pay for compiling the code.
    await burst(writer, 'first')
    const idle = await spentBy(readers, () => sleep(idleMs))
    const beyondIdle = ({ us, ms }: Spent) => us - (idle.us * ms) / idle.ms
    const slow = await spentBy(readers, async () => {
      for (let i = 0; i < broadcasts; i++)
        await Promise.all([submit(writer, `slow-${i}`), sleep(paceMs)])
    })
    const fast = await spentBy(readers, () => burst(writer, 'fast'))
    const recordUs =
      (beyondIdle(fast) - (beyondIdle(slow) * fast.heard) / slow.heard) /
      (records - (broadcasts * fast.heard) / slow.heard)
    const broadcastUs = (beyondIdle(slow) - broadcasts * recordUs) / slow.heard
    const jobs = await jobsStewardedBy(writer, warmUpJobs + measuredJobs)
    await start(writer, jobs.slice(0, warmUpJobs))
    const starts = await spentBy(readers, () => start(writer, jobs.slice(warmUpJobs)))
    // All but the first record of an instance also delete the one before them.
    const allocations = Math.round((starts.writes + measuredJobs * instancesPerJob) / 2)
    return {
      machine: on,
      agents,
      slow: { records: broadcasts, broadcasts: slow.heard, us: Math.round(beyondIdle(slow)) },
      fast: { records, broadcasts: fast.heard, us: Math.round(beyondIdle(fast)) },
      starts: {
        records: allocations,
        broadcasts: starts.heard,
        us: Math.round(beyondIdle(starts)),
      },
      broadcastUs: Math.round(broadcastUs),
      recordUs: Math.round(recordUs),
      allocationUs: Math.round((beyondIdle(starts) - starts.heard * broadcastUs) / allocations),
    }
  } finally {
    await cluster.stop()
  }
}

/** The mean CPU time of some agents, the time that passed meanwhile, and the broadcasts and journal writes of one. */
interface Spent {
  readonly us: number
  readonly ms: number
  readonly heard: number
  readonly writes: number
}

async function spentBy(readers: readonly LocalAgent[], work: () => Promise<void>): Promise<Spent> {
  const meanUs = () => readers.reduce((sum, each) => sum + cpuUsOf(each), 0) / readers.length
  const before = await countsOf(readers[0]!)
  const [beforeUs, beforeMs] = [meanUs(), performance.now()]
  await work()
  const spent = { us: meanUs() - beforeUs, ms: performance.now() - beforeMs }
  const { heard, writes } = await countsOf(readers[0]!)
  return { ...spent, heard: heard - before.heard, writes: writes - before.writes }
}

async function countsOf(agent: LocalAgent): Promise<Pick<Spent, 'heard' | 'writes'>> {
  const metrics = await (await agent.request('GET', '/metrics')).text()
  const total = (name: string): number => {
    const count = new RegExp(`^starling_${name}\\S* (\\d+)$`, 'm').exec(metrics)?.[1]
    if (count === undefined) throw new Error(`${agent.name} has no metric ${name}`)
    return Number(count)
  }
  return { heard: total('gossip_received'), writes: total('persist_writes') }
}

/** The first number of `schedstat` is the nanoseconds for which the main thread has run. */
function cpuUsOf({ pid }: LocalAgent): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8'), 10) / 1000
}

async function burst(writer: LocalAgent, name: string): Promise<void> {
  let next = 0
  const client = async () => {
    while (next < records) await submit(writer, `${name}-${next++}`)
  }
  await Promise.all(Array.from({ length: atOnce }, client))
  await sleep(settleMs)
}

/** Submits jobs without instances. A reader that was their steward would do more than apply records. */
async function jobsStewardedBy(writer: LocalAgent, count: number): Promise<string[]> {
  const ids: string[] = []
  for (let i = 0; ids.length < count; i++) {
    await submit(writer, `many-${i}`)
    const why = await writer.get<{ steward: { node: string } }>(`/v1/jobs/many-${i}/why`)
    if (why.steward.node === writer.name) ids.push(`many-${i}`)
  }
  return ids
}

/** Starts the instances of the jobs on the writer, and waits until they are stable. */
async function start(writer: LocalAgent, ids: readonly string[]): Promise<void> {
  const constraints = [{ attribute: 'label.role', operator: '=', value: 'writer' }]
  for (const id of ids) await submit(writer, id, { count: instancesPerJob, constraints })
  for (const id of ids) {
    const job = () => writer.get<{ deployment: { state: string } }>(`/v1/jobs/${id}`)
    const isStable = async () => (await job()).deployment.state === 'successful'
    await until(isStable, `${id} is stable`, 120_000, 500)
  }
  await sleep(settleMs)
}

/** With one copy, the others only hear of the job by gossip. */
async function submit(writer: LocalAgent, id: string, fields: object = {}): Promise<void> {
  const tasks = [{ name: 'main', process: { command: ['sleep', '60'] } }]
  const job = { id, count: 0, tasks, ...fields }
  const answer = await writer.request('POST', '/v1/jobs?w=1&upsert=true', job)
  const text = await answer.text()
  if (!answer.ok) throw new Error(`${answer.status}: ${text}`)
}
