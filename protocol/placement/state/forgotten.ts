/** `starling nodes forget`: an operator says that a member is gone for good. That holds until the member is back. */
import type { MemberId, Stamp } from '../../base/id.ts'
import { remembered } from '../../base/remembered.ts'
import { kinds } from '../../records/kinds.ts'
import type { PlacementContext } from './context.ts'

/** Whether an operator has said, after that time, that the member is gone for good. */
export function isForgotten(
  context: Pick<PlacementContext, 'read'>,
  member: MemberId,
  after: Stamp,
): boolean {
  return (context.read(kinds.forgotten.key(member))?.stamp ?? 0) > after
}

/** A new key has to be hashed for its lookup, and each quorum write checks the voters many times. */
const keysOf = remembered((members: readonly MemberId[]): string[] =>
  members.map((member) => kinds.forgotten.key(member)),
)

/** Returns the members for which `isForgotten` is false. The list must never change. */
export function withoutForgotten(
  context: Pick<PlacementContext, 'read'>,
  members: readonly MemberId[],
  after: Stamp,
): MemberId[] {
  const keys = keysOf(members)
  return members.filter((_, i) => (context.read(keys[i]!)?.stamp ?? 0) <= after)
}

/** Whether the member is absent, and was forgotten after it had last described its node. */
export function isGoneForGood(
  context: Pick<PlacementContext, 'read' | 'stateOf'>,
  member: MemberId,
): boolean {
  if (context.stateOf(member) === 'alive') return false
  return isForgotten(context, member, context.read(kinds.node.key(member))?.stamp ?? 0)
}

/** The members that should be there: this one, and all nodes but those that have left or are gone for good. */
export function expectedMembers(
  context: Pick<PlacementContext, 'self' | 'read' | 'stateOf'>,
  nodes: readonly MemberId[],
): MemberId[] {
  const isExpected = (member: MemberId): boolean => {
    if (member === context.self) return false
    const state = context.stateOf(member)
    if (state === undefined || state === 'left') return false
    return state !== 'down' || !isGoneForGood(context, member)
  }
  return [context.self, ...nodes.filter(isExpected)]
}
