/**
 * Starts one agent, and then all others at once. Counts the false deaths in their logs until all see each other, and
 * for a while after that.
 */
import { loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { LocalCluster } from '../cluster/cluster.ts'
import { atMost, type Figure } from './figure.ts'

/** Links still open for some time after all agents know each other. */
const afterMs = 20_000
const formingMaxMs = 600_000

export async function benchJoinAtOnce(agents: number): Promise<Figure[]> {
  const loadBefore = loadNow()
  const cluster = await LocalCluster.start({ agents: 1 })
  try {
    const startedAt = performance.now()
    for (let i = 1; i < agents; i++) await cluster.add()
    await cluster.whole(formingMaxMs)
    const seconds = (performance.now() - startedAt) / 1000
    const note = `load ${loadBefore} before, ${loadNow()} after`
    await sleep(afterMs)
    const deaths = cluster.agents.flatMap((agent) => agent.log().match(/ is down/g) ?? []).length
    const name = `${agents} agents join at once`
    return [
      { name: `${name}: all see each other`, value: seconds, unit: 's', note },
      atMost(0, { name: `${name}: log lines about a death`, value: deaths, unit: '' }),
    ]
  } finally {
    await cluster.stop()
  }
}

function loadNow(): string {
  return loadavg()[0]!.toFixed(1)
}
