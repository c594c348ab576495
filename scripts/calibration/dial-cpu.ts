/**
 * Records the CPU time of a connection at one end: the handshake, identify, the streams, a ping and the close. The ends
 * run in two threads. A target that has lost its only link may dial back, so the result is the mean of both roles.
 */
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { type MessagePort, parentPort, Worker } from 'node:worker_threads'
import { member, type TestMember } from '../testbed/network-members.ts'

/** Each round dials every target once. The first round warms up the code. */
const targets = 30
const rounds = 2
/** Longer than identify and the opening of streams take. */
const settleMs = 2000

export interface DialCpu {
  readonly connections: number
  readonly eachEndUs: number
}

export async function recordDialCpu(): Promise<DialCpu> {
  const worker = new Worker(new URL(import.meta.url))
  const [book] = (await once(worker, 'message')) as [TestMember['book']]
  const dialler = await member(1)
  dialler.book = book
  const dialAll = async (times: number): Promise<void> => {
    for (let round = 0; round < times; round++) {
      for (const id of book.keys()) await dialler.network.measurePath(id)
      await sleep(settleMs)
      for (const id of book.keys()) dialler.network.cut(id)
      await sleep(settleMs)
    }
  }
  await dialAll(1)
  dialler.opened.length = 0
  const busy = await cpuDuring(worker, () => dialAll(rounds))
  const idle = await cpuDuring(worker, () => sleep(busy.ms))
  await dialler.network.stop()
  await worker.terminate()
  const connections = dialler.opened.length
  return { connections, eachEndUs: Math.round((busy.us - idle.us) / (2 * connections)) }
}

async function cpuDuring(
  worker: Worker,
  work: () => Promise<void>,
): Promise<{ ms: number; us: number }> {
  const before = { worker: await worker.cpuUsage(), own: process.threadCpuUsage() }
  const startedAt = performance.now()
  await work()
  const total = ({ user, system }: NodeJS.CpuUsage): number => user + system
  return {
    ms: performance.now() - startedAt,
    us: total(process.threadCpuUsage(before.own)) + total(await worker.cpuUsage(before.worker)),
  }
}

async function serveTargets(parent: MessagePort): Promise<void> {
  const book: TestMember['book'] = new Map()
  for (let i = 0; i < targets; i++) {
    const { id, network } = await member(2 + i)
    book.set(id, network.addresses())
  }
  parent.postMessage(book)
}

if (parentPort !== null) await serveTargets(parentPort)
