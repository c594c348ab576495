/** Measures what a node costs while nobody sends requests. Each figure is the mean of the nodes. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from './cluster.ts'
import { type Readings, reading } from './reading.ts'
import { stopwatch } from './timing.ts'
import { memoryOf, sum } from './usage.ts'

export async function* atRest(cluster: Cluster, title: string, seconds: number): Readings {
  const mean = (values: number[]) => sum(values) / values.length
  const cpuBefore = cluster.cpuSeconds()
  const elapsed = stopwatch()
  await sleep(seconds * 1000)
  const cores = (cluster.cpuSeconds() - cpuBefore) / elapsed() / cluster.machines.length
  yield reading(`${title}: CPU of a node at rest`, 100 * cores, '% of a core')
  const memory = cluster.machines.map(({ proc }) => memoryOf(proc))
  yield reading(`${title}: PSS of a node`, mean(memory.map((each) => each.pssMiB)), 'MiB')
  const anonymous = mean(memory.map((each) => each.anonymousMiB))
  yield reading(`${title}: anonymous PSS of a node`, anonymous, 'MiB')
}
