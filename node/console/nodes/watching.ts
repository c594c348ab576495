/** Who watches a node, and whether it answers them, in words. */

import type { Watcher } from '../../api/cluster/watchers.ts'
import { counted, verb } from '../../client/units.ts'
import type { State } from '../parts/states.ts'

export function stateOfWatcher({ state }: Watcher): State {
  if (state === undefined) return 'gone'
  return state === 'answers' ? 'healthy' : 'waiting'
}

/** What a watcher finds: `heard it 0.4 s ago`. */
export function sayFinding({ state, silentMs = 0 }: Watcher): string {
  if (state === undefined) return 'no data'
  return state === 'answers'
    ? `heard it ${seconds(silentMs)} ago`
    : `no answer for ${seconds(silentMs)}`
}

/** What comes after the name of a node that is under suspicion: who misses it, and how long it has to object. */
export function sayDoubt(watchers: readonly Watcher[], instances: number): string {
  const then = sayMove(instances)
  const missing = watchers.filter(({ state }) => state === 'silent' || state === 'suspect')
  if (missing.length === 0) return `did not answer. Unless it responds, ${then}.`
  const all = `the ${counted(watchers.length, 'node')} that ${verb(watchers.length, 'probes', 'probe')} it`
  const whom = missing.length === watchers.length ? all : `${missing.length} of ${all}`
  const ends = watchers.flatMap(({ deadInMs }) => deadInMs ?? [])
  return ends.length === 0
    ? `does not answer ${whom}. The others are asked.`
    : `does not answer ${whom}. It has ${seconds(Math.min(...ends))} to respond; then ${then}.`
}

/** What becomes of the work of a node that is down: `its 14 instances move to other nodes`. */
export function sayMove(instances: number): string {
  if (instances === 0) return 'it counts as down'
  return `its ${counted(instances, 'instance')} ${verb(instances, 'moves', 'move')} to other nodes`
}

function seconds(ms: number): string {
  return ms < 9950 ? `${(ms / 1000).toFixed(1)} s` : `${Math.round(ms / 1000)} s`
}
