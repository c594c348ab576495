/**
 * Which absent members still belong to the cluster. With `starling nodes forget`, an operator says that one is gone for
 * good. That holds until the member is back.
 */
import type { MemberId, Stamp } from '../../base/id.ts'
import { isPresent } from '../../base/member-state.ts'
import { kinds } from '../../records/kinds.ts'
import { wholeCluster } from '../../records/trust.ts'
import { votersOf } from '../../records/voters.ts'
import type { PlacementContext } from './context.ts'

/** Whether an operator has said, after that time, that the member is gone for good. */
function isForgotten(
  context: Pick<PlacementContext, 'read'>,
  member: MemberId,
  after: Stamp,
): boolean {
  return (context.read(kinds.forgotten.key(member))?.stamp ?? 0) > after
}

/** Whether the member is absent, and was forgotten after it had last described its node. */
export function isGoneForGood(
  context: Pick<PlacementContext, 'read' | 'stateOf'>,
  member: MemberId,
): boolean {
  if (context.stateOf(member) === 'alive') return false
  return isForgotten(context, member, context.read(kinds.node.key(member))?.stamp ?? 0)
}

type Facts = Pick<PlacementContext, 'read' | 'stateOf'>

/** Whether the member was shut down cleanly. Its record tells that if the member table does not have it. */
export function hasLeft(context: Facts, member: MemberId): boolean {
  const state = context.stateOf(member)
  return state === undefined ? recordsLeaving(context, member) : state === 'left'
}

/** Whether the member has a node record and is absent, but has neither left nor been forgotten or revoked. */
export function isMissing(context: Facts, member: MemberId): boolean {
  if (isPresent(context.stateOf(member))) return false
  return isRecorded(context, member) && !hasLeft(context, member)
}

/** Whether the member was drained and then shut down, so that it starts nothing if it returns. */
export function isDecommissioned(context: Facts, member: MemberId): boolean {
  const drain = kinds.drain.read(context.read(kinds.drain.key(member))?.body ?? null)
  return drain?.draining === true && hasLeft(context, member)
}

/** Whether the member is absent, and may come back and run what it knew: it is missing, or was only shut down. */
export function mayReturn(context: Facts, member: MemberId): boolean {
  if (isPresent(context.stateOf(member))) return false
  return isRecorded(context, member) && !isDecommissioned(context, member)
}

/**
 * Whether the member table has to keep a dead member. It does if the record is wrong about how the member went, and
 * until the first election of voters, which depends on who has met whom (strict/founders.ts).
 */
export function needsClaim(context: Facts, member: MemberId): boolean {
  if (!isRecorded(context, member)) return false
  if (hasLeft(context, member)) return !recordsLeaving(context, member)
  return recordsLeaving(context, member) || context.read(kinds.voters.key(votersOf)) === undefined
}

function recordsLeaving({ read }: Facts, member: MemberId): boolean {
  return kinds.node.read(read(kinds.node.key(member))?.body ?? null)?.isLeaving === true
}

function isRecorded(context: Facts, member: MemberId): boolean {
  if (!context.read(kinds.node.key(member))?.body || isGoneForGood(context, member)) return false
  const rotation = kinds.rotation.read(context.read(kinds.rotation.key(wholeCluster))?.body ?? null)
  return !rotation?.revoked.some((each) => each.member === member)
}

/**
 * The members that should be there: this one, and all nodes but those that have left or are gone for good. Of those
 * that the member table has dropped, only voters count. So a minority stays one, while a quorum outgrows its losses.
 */
export function expectedMembers(
  context: Pick<PlacementContext, 'self' | 'read' | 'stateOf'>,
  nodes: readonly MemberId[],
): MemberId[] {
  const voters = kinds.voters.read(context.read(kinds.voters.key(votersOf))?.body ?? null)?.members
  const isExpected = (member: MemberId): boolean => {
    if (member === context.self) return false
    const state = context.stateOf(member)
    if (state === undefined) return voters?.includes(member) === true && isMissing(context, member)
    if (state === 'left') return false
    return state !== 'down' || !isGoneForGood(context, member)
  }
  return [context.self, ...nodes.filter(isExpected)]
}
