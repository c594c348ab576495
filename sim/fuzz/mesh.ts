/** The mesh in drawn scenarios. Its range is small and nodes join on both sides of partitions, so claims collide. */
import { Random } from '../../protocol/base/random.ts'
import type { Part } from './features.ts'

const ownPort = { ports: '100%', ownAddress: true, cpu: '50..200' }
const restrictions = {
  load: 'commands',
  at: '20s',
  mean: '8s',
  acts: ['isolate', 'network-policy'],
}

/** It has its own random numbers, because it goes with any faults and features. */
export function drawMesh(seed: number): Required<Pick<Part, 'workload' | 'faults'>> {
  const random = new Random(seed ^ 0x6d657368)
  const seconds = (least: number, most: number) => least + random.below(most - least + 1)
  const cutAt = seconds(5, 25)
  const joinsAt = `${cutAt + seconds(1, 4)}s`
  const services = [
    { name: 'meshed', port: 'http' },
    { name: 'direct', port: 'undeclared', meshPort: { number: 8080 } },
  ]
  const fields = { services, update: { minHealthyTime: '2s' } }
  const jobs = { ...ownPort, group: 'meshed', count: '2..6', fields }
  const acts = random.pick([['revoke'], ['mesh', 'revoke'], ['mesh', 'forget', 'revoke']])
  const isRestricting = new Random(seed ^ 0x706f6c69).chance(1, 2)
  return {
    workload: [
      {
        load: 'mesh',
        at: `${seconds(1, 15)}s`,
        cidr: `10.200.0.0/${random.pick([20, 21, 21])}`,
        unable: random.pick(['0%', '0%', '0%', '15%']),
      },
      { load: 'jobs', at: '1s', jobs: 1, ...jobs },
      { load: 'arrivals', at: `${cutAt + 5}s`, mean: '6s', until: `${cutAt + 25}s`, ...jobs },
      { load: 'commands', at: '20s', mean: '15s', acts },
      ...(isRestricting ? [restrictions] : []),
    ],
    faults: [
      { fault: 'cut', at: `${cutAt}s`, target: { share: '50%' }, for: '15s..30s' },
      { fault: 'add-members', at: joinsAt, count: '2..4', besideSeed: true },
    ],
  }
}

export function hasMesh(seed: number): boolean {
  return new Random(seed ^ 0x68617368).chance(1, 4)
}
