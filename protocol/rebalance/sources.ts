/** What the parts of a rebalance know of the cluster. */

import type { MemberId } from '../base/id.ts'
import type { MemberState } from '../base/member-state.ts'
import type { Job } from '../placement/job/job.ts'
import type { Inventory } from '../placement/state/inventory.ts'
import type { WhyFacts } from '../placement/steward/why.ts'
import type { NodeBody } from '../records/node.ts'

export type JobFacts = Pick<WhyFacts, 'job' | 'plan' | 'allocations' | 'slotSearch'>

export interface Sources {
  readonly inventory: Inventory
  /** Returns the members that are alive or suspect, sorted. */
  present(): readonly MemberId[]
  stateOf(member: MemberId): MemberState | undefined
  /** Returns what the job's steward sees: which slots are in order, and which nodes could take one. */
  factsOf(job: Job): JobFacts
  /** Whether the job no longer waits for the member to come back. */
  isLost(job: Job, member: MemberId): boolean
}

/** Whether the node takes part. One that is cordoned keeps what it has, and one that is drained is emptied anyway. */
export function isOpen(member: MemberId, { inventory, stateOf }: Sources): boolean {
  const isHere = stateOf(member) === 'alive' && inventory.node(member)?.awayUntil === null
  return isHere && !inventory.isDraining(member) && !inventory.isCordoned(member)
}

export function nameOf(member: MemberId, { inventory }: Pick<Sources, 'inventory'>): string {
  return inventory.node(member)?.name ?? member
}

/** An agent of an earlier release would take the new instance of a move for a duplicate, and stop it. */
export function whyTooOld(
  members: readonly MemberId[],
  nodeOf: (member: MemberId) => NodeBody | undefined,
): string | undefined {
  const old = members.map(nodeOf).find((node) => node !== undefined && !node.canRebalance)
  return old && `the agent of ${old.name} is too old to support rebalancing: upgrade it first`
}
