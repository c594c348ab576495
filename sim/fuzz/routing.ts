/** Written services and labels of instances in drawn scenarios. Two folders have services of the same names. */
import { Random } from '../../protocol/base/random.ts'
import { routedNames } from '../workload/routing.ts'

/** One run in four has them, by its own random numbers. */
export function drawRouting(seed: number): object[] {
  const random = new Random(seed ^ 0x726f7574)
  if (!random.chance(1, 4)) return []
  const fields = { services: [{ name: routedNames[0], port: 'http' }] }
  const jobs = { load: 'jobs', at: '1s', jobs: 1, count: '2..3', cpu: 50, ports: '100%', fields }
  const acts = ['write-service', 'relabel', 'relabel']
  return [
    ...['front', 'back'].map((folder) => ({ ...jobs, folder })),
    { load: 'commands', at: '5s', mean: `${1 + random.below(4)}s`, acts },
  ]
}
