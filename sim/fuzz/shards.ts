/** Adds shards with two holders to a drawn scenario. This has its own random numbers. */
import { Random } from '../../protocol/base/random.ts'
import type { SeededScenario } from '../scenario/draw.ts'
import { checkedScenario } from './mixed.ts'

/** A steward keeps the plan of such a job between evaluations. */
const largeJob = {
  load: 'jobs',
  at: '6s',
  jobs: 1,
  group: 'large',
  count: '64..80',
  cpu: 10,
  memory: 16,
  ports: '0%',
  // Turning the mesh on replaces all instances. One at a time would take 13 minutes.
  fields: { update: { parallel: 16 } },
}

export function hasShards(seed: number): boolean {
  return new Random(seed ^ 0x73686473).chance(1, 4)
}

/** Many features have no sharded jobs, so services are added. Half of the runs switch back and forth. */
export function withShards({ seed, ...scenario }: SeededScenario): SeededScenario {
  const random = new Random(seed ^ 0x686c6472)
  const jobs = { group: 'sharded', count: '1..4', cpu: '20..80', services: '100%' }
  const acts = { submit: 1, scale: 2, edit: 3, delete: 1 }
  const switches = {
    load: 'commands',
    at: '5s',
    mean: random.pick(['6s', '30s']),
    acts: ['shards'],
  }
  const workload = [
    ...scenario.workload,
    { load: 'jobs', at: '1s', jobs: 2, ...jobs },
    { load: 'arrivals', at: '5s', mean: '20s', acts, ...jobs },
    { load: 'lookups', at: '5s', mean: '30s' },
    ...(random.chance(1, 2) ? [switches] : []),
    ...(random.chance(1, 16) ? [largeJob] : []),
  ]
  const about = `${scenario.about}, shards`
  return checkedScenario(seed, { ...scenario, about, shardHolders: 2, workload, idleKnobs: 'tell' })
}
