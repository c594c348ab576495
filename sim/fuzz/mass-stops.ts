/** Adds mass stops to a drawn scenario. Each wave has one instance, so that a small cluster has to queue its stops. */
import { Random } from '../../protocol/base/random.ts'
import type { SeededScenario } from '../scenario/draw.ts'
import { checkedScenario } from './mixed.ts'

export function hasMassStops(seed: number): boolean {
  return new Random(seed ^ 0x73746f70).chance(1, 8)
}

/** The stops come in a burst of two seconds, which also scales some of the jobs up again. */
export function withMassStops({ seed, ...scenario }: SeededScenario): SeededScenario {
  const at = 10 + new Random(seed ^ 0x77617665).below(45)
  const jobs = { group: 'stopped', count: '1..8', cpu: 10, memory: 16, ports: '0%' }
  const acts = { submit: 1, scale: 4, edit: 1, delete: 3 }
  const workload = [
    ...scenario.workload,
    { load: 'jobs', at: '2s', jobs: 5, ...jobs },
    { load: 'arrivals', at: `${at}s`, until: `${at + 2}s`, mean: '200ms', acts, ...jobs },
  ]
  const protocol = { ...scenario.protocol, stopWaveInstances: 1 }
  const about = `${scenario.about}, mass stops`
  return checkedScenario(seed, { ...scenario, about, protocol, workload })
}
