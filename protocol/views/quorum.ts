/** Shows how many voters this member reaches, and whether it is on the minority side of a network partition. */

import type { MemberId } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { isMinority, majorityOf } from '../base/majority.ts'
import { isPresent } from '../base/member-state.ts'
import type { ClusterView, QuorumView } from '../contract/view.ts'
import type { Membership } from '../membership/membership.ts'
import type { Placement } from '../placement/placement.ts'
import type { Joining } from '../placement/state/joining.ts'

interface Sources {
  readonly self: MemberId
  readonly membership: Membership
  readonly placement: Placement
  readonly joining: Joining
}

export function viewQuorum({ membership, placement, joining }: Sources): QuorumView {
  const { voters, founders } = placement.strictSlots
  const recorded = voters.recorded() ?? []
  const members = recorded.length > 0 ? recorded : founders.candidates().slice(0, limits.voters)
  const reached = members.filter((member) => isPresent(membership.stateOf(member))).length
  const needed = majorityOf(members.length)
  const waitsFor = placement.strictSlots.namesAwaitedByRecovery() ?? []
  return {
    // A cluster of one node needs no election.
    elected:
      recorded.length > 0 || (members.length === 1 && !joining.isActive && waitsFor.length === 0),
    voters: members.length,
    reached,
    needed,
    failureTolerance: Math.max(0, reached - needed),
    ...(waitsFor.length > 0 && { waitsFor }),
    ...(joining.isActive && { joining: true }),
  }
}

/** The voters decide, because their list loses replaced machines, and never shrinks in a minority. */
export function viewMinority(sources: Sources): ReturnType<ClusterView['minority']> {
  const { self, membership, placement } = sources
  const { census } = membership
  const reached = census.reachedCount
  const voters = placement.strictSlots.voters.recorded() ?? []
  const isReached = (member: MemberId): boolean =>
    member === self || (reached > 1 && census.stateOf(member) === 'alive')
  const votes = voters.filter(isReached).length
  if (votes >= majorityOf(voters.length)) return undefined
  const dropped = voters.filter((member) => census.stateOf(member) === undefined)
  const missing = census.dead().filter((member) => membership.parts.recorded.isMissing(member))
  const total = census.presentCount + missing.length + dropped.length
  if (isMinority(reached, total)) return { reached, total }
  return voters.length > 0 ? { reached: votes, total: voters.length } : undefined
}
