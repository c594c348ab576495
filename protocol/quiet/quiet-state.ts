/** Whether the membership of a member is quiet, and what the member's row has to know of it then. */
import { earliest } from '../base/deadline.ts'
import type { Millis } from '../base/id.ts'
import type { Membership } from '../membership/membership.ts'

export interface QuietState {
  readonly incarnation: number
  /** Of the member table. */
  readonly digest: { readonly high: number; readonly low: number }
  /** Before this time, member tables are not compared. */
  readonly compareFrom: Millis
  /** How many members are known that are dead or have left. */
  readonly deadMembers: number
  /** When the member next tries to reach a dead one. */
  readonly seekAt: Millis
  /** When anything else is due but the next probe. */
  readonly otherDeadline: Millis
}

const never = Number.POSITIVE_INFINITY

/** Undefined while a member is suspected or does not answer, or while there is something to tell or to decide. */
export function quietStateOf(membership: Membership): QuietState | undefined {
  const { self, updates, unconfirmedDeaths, timeout, watch, probes } = membership.parts
  if (self.hasLeft || membership.hasNews || !updates.isEmpty || !unconfirmedDeaths.isEmpty)
    return undefined
  if (membership.returns.deadline() !== undefined) return undefined
  const { around, census, tables, deadMembers, unlisted } = membership.parts
  if (!timeout.isUsual || !watch.hasNoDoubts || !probes.isOnlyLast(around.neighbours()))
    return undefined
  return {
    incarnation: self.incarnation,
    digest: census.digestWords,
    compareFrom: tables.greetsFrom,
    deadMembers: census.size - census.presentCount,
    seekAt: deadMembers.seekAt ?? never,
    otherDeadline: earliest(tables.deadline(), deadMembers.forgetAt, unlisted.deadline) ?? never,
  }
}
