/**
 * Records what the records of others cost a real agent. One agent takes jobs without instances, and the CPU time of the
 * others' main threads is read from the kernel. Slow submits have one record in each broadcast, and a burst has many.
 * The two results give the cost of a broadcast and that of a record.
 */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { type LocalAgent, LocalCluster } from '../cluster/cluster.ts'
import { machine } from './recording.ts'

const agents = 3
const paceMs = 150
const broadcasts = 100
const records = 2000
const atOnce = 32
const idleMs = 5000
/** The last batch waits for up to 2 s. */
const settleMs = 2500

export async function recordCpu() {
  const on = machine()
  const cluster = new LocalCluster({ agents })
  try {
    for (let i = 0; i < agents; i++) await cluster.add()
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
    return {
      machine: on,
      agents,
      slow: { records: broadcasts, broadcasts: slow.heard, us: Math.round(beyondIdle(slow)) },
      fast: { records, broadcasts: fast.heard, us: Math.round(beyondIdle(fast)) },
      broadcastUs: Math.round((beyondIdle(slow) - broadcasts * recordUs) / slow.heard),
      recordUs: Math.round(recordUs),
    }
  } finally {
    await cluster.stop()
  }
}

/** The mean CPU time of some agents, the time that passed meanwhile, and the broadcasts that one has heard. */
interface Spent {
  readonly us: number
  readonly ms: number
  readonly heard: number
}

async function spentBy(readers: readonly LocalAgent[], work: () => Promise<void>): Promise<Spent> {
  const meanUs = () => readers.reduce((sum, each) => sum + cpuUsOf(each), 0) / readers.length
  const heardBefore = await heardBy(readers[0]!)
  const [beforeUs, beforeMs] = [meanUs(), performance.now()]
  await work()
  const spent = { us: meanUs() - beforeUs, ms: performance.now() - beforeMs }
  return { ...spent, heard: (await heardBy(readers[0]!)) - heardBefore }
}

async function heardBy(agent: LocalAgent): Promise<number> {
  const metrics = await (await agent.request('GET', '/metrics')).text()
  const count = /^starling_gossip_received\S* (\d+)$/m.exec(metrics)?.[1]
  if (count === undefined) throw new Error(`${agent.name} has no count of its broadcasts`)
  return Number(count)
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

/** With one copy, the others only hear of the job by gossip. */
async function submit(writer: LocalAgent, id: string): Promise<void> {
  const job = { id, count: 0, tasks: [{ name: 'main', process: { command: ['sleep', '60'] } }] }
  const answer = await writer.request('POST', '/v1/jobs?w=1', job)
  const text = await answer.text()
  if (answer.status !== 201) throw new Error(`${answer.status}: ${text}`)
}
