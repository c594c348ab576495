/** Where the instances of one job run, and how they are: the map outlines these nodes. */

import type { Allocation } from '../../api/allocations.ts'
import { counted } from '../../client/units.ts'
import { list } from '../data/client.ts'
import { type Live, live } from '../data/live.ts'
import { compareStates, type State } from '../parts/states.ts'

const events = ['allocation-changed', 'job-changed', 'member-changed']

export function liveInstances(job: string): Live<Allocation[]> {
  const path = `/v1/allocations?job=${encodeURIComponent(job)}`
  return live(() => list<Allocation>(path), { on: events, everyMs: 5000 })
}

export interface Marked {
  /** The worst instance of each node, by the id of the node. */
  readonly states: ReadonlyMap<string, State>
  readonly instances: number
  readonly failing: number
}

export function markedNodes(instances: readonly Allocation[]): Marked {
  const states = new Map<string, State>()
  const there = instances.filter(({ state }) => !isEnded(state))
  let failing = 0
  for (const instance of there) {
    const now = stateOfInstance(instance)
    const { nodeId } = instance
    if (now === 'failing') failing += 1
    const held = states.get(nodeId)
    if (held === undefined || compareStates(now, held) < 0) states.set(nodeId, now)
  }
  return { states, instances: there.length, failing }
}

/** What has a trouble fails, even if it has just been started again and runs. A slow start is no trouble. */
export function stateOfInstance({ state, healthy, comingUp, trouble }: Allocation): State {
  if (isEnded(state)) return state === 'complete' ? 'healthy' : 'gone'
  if (trouble !== undefined && !comingUp) return 'failing'
  return state === 'running' && healthy ? 'healthy' : 'working'
}

export function isEnded(state: Allocation['state']): boolean {
  return state === 'complete' || state === 'failed' || state === 'lost'
}

/** `14 instances on 12 nodes`. */
export function markedInWords({ instances, states }: Marked): string {
  if (instances === 0) return 'no instances'
  return `${counted(instances, 'instance')} on ${counted(states.size, 'node')}`
}
