/** What a simulated machine is made with. */

import type { MemberId } from '../../protocol/base/id.ts'
import { interned } from '../../protocol/base/interned.ts'
import type { Random } from '../../protocol/base/random.ts'
import { type Resources, withDevices } from '../../protocol/records/job/resources.ts'
import type { NodeBody } from '../../protocol/records/node.ts'

export interface MachineInit {
  readonly index: number
  readonly random: Random
  /** How far the wall clock is off at first, and how much both clocks drift. */
  readonly skewMs: number
  readonly driftPpm: number
  readonly capacity: Resources
  readonly hasDocker?: boolean | undefined
  readonly labels: { readonly [key: string]: string }
  /** The identity of a member that has run before. Left out, the machine is new and named after its index. */
  readonly identity?: MachineIdentity | undefined
}

export interface MachineIdentity {
  readonly id: MemberId
  /** What its node record says. */
  readonly node: NodeBody
  /** How often its agent has started. The next life uses higher incarnations and record numbers. */
  readonly starts: number
}

export function idOf({ index, identity }: Pick<MachineInit, 'index' | 'identity'>): MemberId {
  return interned(identity?.id ?? `member-${String(index).padStart(6, '0')}`)
}

/** The node record of a simulated machine. */
export function simulatedNode({
  name,
  labels,
  capacity,
  hasDocker,
}: Pick<NodeBody, 'name' | 'labels' | 'capacity'> & Pick<MachineInit, 'hasDocker'>): NodeBody {
  const knows = {
    canRebalance: true,
    hasInstanceControls: true,
    hasQuotas: true,
    hasFrameworks: true,
    hasReasonCodes: true,
    aggregates: true,
    mergesAggregates: true,
    forwards: true,
    holdsShards: true,
    hasNeighbours: true,
    coordinates: true,
    trims: true,
    hasCausalContext: true,
    ranksRevivals: true,
    batchesWrites: true,
  }
  const said = { addresses: [], host: name, version: 'sim', awayUntil: null, ...knows }
  const { devices } = capacity
  const offered = { capacity: withDevices(capacity, undefined), ...(devices && { devices }) }
  return {
    ...said,
    name,
    labels,
    ...offered,
    runtimes: hasDocker ? ['process', 'docker'] : ['process'],
  }
}

/** Returns the same machine with an agent that was started with `--join`. */
export function joining(init: MachineInit, name = `n${init.index}`): MachineInit {
  const { labels, capacity, identity } = init
  const node =
    identity?.node ?? simulatedNode({ name, labels, capacity, hasDocker: init.hasDocker })
  const starts = identity?.starts ?? 0
  return { ...init, identity: { id: idOf(init), node: { ...node, joins: true }, starts } }
}
