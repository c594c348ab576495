/** Who watches a node, and whether it answers them, in words. */

import type { Watcher } from '../../api/cluster/watchers.ts'
import { counted } from '../../client/units.ts'
import type { State } from '../parts/states.ts'

export function stateOfWatcher({ state }: Watcher): State {
  if (state === undefined) return 'gone'
  return state === 'answers' ? 'healthy' : 'waiting'
}

/** What a watcher finds: `last seen 0.4 s ago`. */
export function sayFinding({ state, silentMs = 0 }: Watcher): string {
  if (state === undefined) return 'no data'
  return state === 'answers'
    ? `last seen ${seconds(silentMs)} ago`
    : `no response for ${seconds(silentMs)}`
}

/** What comes after the name of a node that is under suspicion: who misses it, and how long it has to object. */
export function sayDoubt(watchers: readonly Watcher[], instances: number): string {
  const then = sayMove(instances)
  const missing = watchers.filter(({ state }) => state === 'silent' || state === 'suspect')
  if (missing.length === 0) return `is not responding. Unless it responds, ${then}.`
  const failed = `is failing ${missing.length} of ${counted(watchers.length, 'probe')}.`
  const ends = watchers.flatMap(({ deadInMs }) => deadInMs ?? [])
  return ends.length === 0
    ? failed
    : `${failed} Unless it responds in ${seconds(Math.min(...ends))}, ${then}.`
}

/** What becomes of the work of a node that is down: `14 instances will be rescheduled`. */
export function sayMove(instances: number): string {
  if (instances === 0) return 'it is marked down'
  return `${counted(instances, 'instance')} will be rescheduled`
}

function seconds(ms: number): string {
  return ms < 9950 ? `${(ms / 1000).toFixed(1)} s` : `${Math.round(ms / 1000)} s`
}
