/** The faults of the trial. A round has one of the network and one of the agents, which overlap. */
import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { FaultBed } from './bed.ts'

/** Begins, lasts so long, and ends. It takes its victims from the front of `order`, which has all agents' indexes. */
export type Fault = (bed: FaultBed, order: readonly number[], lastsMs: number) => Promise<void>

const none: Fault = (_bed, _order, lastsMs) => sleep(lastsMs)

/** Cuts off groups of these sizes. */
function partition(...sizes: number[]): Fault {
  return async ({ network }, order, lastsMs) => {
    const hosts = order.map((index) => index + 1)
    for (const size of sizes) network.part(...hosts.splice(0, size))
    await sleep(lastsMs)
    network.heal()
  }
}

/** Drops what is sent along these links, which are pairs of positions in the order. */
function muted(...links: [from: number, to: number][]): Fault {
  return async ({ network }, order, lastsMs) => {
    for (const [from, to] of links) network.mute(order[from]! + 1, order[to]! + 1)
    await sleep(lastsMs)
    for (const [from, to] of links) network.unmute(order[from]! + 1, order[to]! + 1)
  }
}

function restart(count: number, how: 'kill' | 'terminate'): Fault {
  return async ({ cluster }, order, lastsMs) => {
    const victims = order.slice(0, count).map((index) => cluster.agents[index]!)
    await Promise.all(victims.map((agent) => agent[how]()))
    // They come back while the fault of the network may still last.
    await sleep(lastsMs / 2)
    for (const agent of victims) agent.start()
  }
}

function freeze(count: number): Fault {
  return async ({ cluster }, order, lastsMs) => {
    const victims = order.slice(0, count).map((index) => cluster.agents[index]!)
    for (const agent of victims) agent.child!.kill('SIGSTOP')
    await sleep(lastsMs)
    for (const agent of victims) agent.child!.kill('SIGCONT')
  }
}

/** One clock jumps ahead and another one back. */
function clockJump(ms: number): Fault {
  return async (bed, [ahead, behind], lastsMs) => {
    bed.setClock(ahead!, ms)
    bed.setClock(behind!, -ms)
    await sleep(lastsMs)
    bed.setClock(ahead!, 0)
    bed.setClock(behind!, 0)
  }
}

export const networkFaults: Record<string, Fault> = {
  'whole network': none,
  'partition 1:4': partition(1),
  'partition 2:3': partition(2),
  'partition 2:2:1': partition(2, 2),
  'one is not heard': muted([0, 1], [0, 2], [0, 3], [0, 4]),
  'two sides that share one': muted([0, 2], [0, 3], [1, 2], [1, 3], [2, 0], [3, 0], [2, 1], [3, 1]),
}

export const agentFaults: Record<string, Fault> = {
  'healthy agents': none,
  'SIGKILL of 1': restart(1, 'kill'),
  'SIGKILL of 2': restart(2, 'kill'),
  'SIGKILL of all': restart(5, 'kill'),
  'SIGSTOP of 1': freeze(1),
  'SIGSTOP of 2': freeze(2),
  'SIGTERM of 1': restart(1, 'terminate'),
  'SIGTERM of 2': restart(2, 'terminate'),
  'SIGTERM of 3': restart(3, 'terminate'),
  'clocks off by 5 s': clockJump(5000),
  'clocks off by 5 minutes': clockJump(300_000),
  'clocks off by 30 hours': clockJump(30 * 3_600_000),
}

export function shuffled<T>(items: readonly T[]): T[] {
  const left = [...items]
  return items.map(() => left.splice(randomInt(left.length), 1)[0]!)
}

/** Yields all faults in a random order, again and again, so that even a short run has each of them. */
export function* inTurn(faults: Record<string, Fault>): Generator<[string, Fault], never> {
  for (;;) yield* shuffled(Object.entries(faults))
}
