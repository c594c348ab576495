/** Real programs elect leaders through the Kubernetes API during ten partitions. There must never be two at once. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { root } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { whyNoNetBed } from '../../testbed/netbed.ts'
import { LeaderBed, patienceMs } from './bed.ts'
import { ControllerManagers } from './controller-managers.ts'
import { Patronis } from './patronis.ts'
import type { Pair } from './terms.ts'

/** Who is cut off. The roles are those of the first pair. After one partition both leaders are on one machine. */
type Cut = 'leader' | 'follower' | 'everyone'

const cuts: readonly Cut[] = [
  'leader',
  'leader',
  'follower',
  'leader',
  'leader',
  'everyone',
  'leader',
  'follower',
  'leader',
  'leader',
]
/** A partition outlasts the longest lease by this, so that a candidate without a quorum tries to take over. */
const beyondLeaseMs = 5000

function say(line: string): void {
  process.stdout.write(`${new Date().toISOString().slice(11, 19)}  ${line}\n`)
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`
}

export async function tryLeaders(): Promise<boolean> {
  const obstacle = whyNoNetBed()
  if (obstacle !== undefined) throw new Error(obstacle)
  const bed = new LeaderBed(join(root, '.starling/leaders'))
  const pairs: Pair[] = [new Patronis(bed), new ControllerManagers(bed)]
  let isComplete = false
  try {
    await bed.start()
    // Patroni makes the cluster's first quorum write. If that times out, it never initializes a database.
    for (const pair of pairs) {
      await pair.start()
      await settle([pair])
    }
    for (const [i, cut] of cuts.entries()) {
      say(`partition ${i + 1} of ${cuts.length} cuts off: ${cut}`)
      await partition(bed, pairs, cut)
      await bed.cluster.whole()
      await settle(pairs)
    }
    isComplete = true
  } catch (error) {
    say(`FAILED: ${(error as Error).message}`)
  } finally {
    await Promise.all(pairs.map((pair) => pair.stop()))
    await bed.stop()
  }
  const results = pairs.map(judge)
  say(`The logs are in ${bed.logs}`)
  return isComplete && results.every(Boolean)
}

async function settle(pairs: readonly Pair[]): Promise<void> {
  for (const pair of pairs)
    await until(() => pair.isSettled(), `${pair.name} has a leader and a follower`, patienceMs, 500)
}

async function partition(bed: LeaderBed, pairs: readonly Pair[], cut: Cut): Promise<void> {
  const leader = pairs[0]!.terms.leaders[0] ?? 0
  const alone = cut === 'follower' ? 1 - leader : leader
  const other = 1 - alone
  bed.network.part(alone + 1)
  if (cut === 'everyone') bed.network.part(other + 1)
  await sleep(Math.max(...pairs.map(({ leaseMs }) => leaseMs)) + beyondLeaseMs)
  for (const { name, terms } of pairs) {
    // Refusing all writes would also prevent two leaders, so the side with the majority must have one.
    if (cut !== 'everyone')
      await until(() => terms.leaders.includes(other), `${name} leads on n${other + 1}`, 60_000)
    const leaders = terms.leaders.map((index) => `n${index + 1}`)
    say(`  ${name} leads on ${leaders.join(' and ') || 'no machine'}`)
  }
  bed.network.heal()
}

function judge({ name, terms }: Pair): boolean {
  const gaps = terms.gaps()
  const overlaps = gaps.filter((gap) => gap < 0)
  const total = -overlaps.reduce((sum, gap) => sum + gap, 0)
  say(`${name}: ${gaps.length} changes of the leader, after ${gaps.map(seconds).join(', ')}`)
  say(`${name}: two leaders ${overlaps.length} times, for ${seconds(total)} (allowed: 0 s)`)
  return overlaps.length === 0
}
