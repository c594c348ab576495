/**
 * Decides what becomes of the allocations of a member that is not simply here. A suspect is waited for, since most
 * suspicions are refuted. A member that left on purpose has said until when it is away. A member of which nothing is
 * known yet, because this one has just started, is waited for a little. After that the allocation is lost, and its slot
 * is placed again.
 *
 * A member that comes back tells it twice, by its record and by its new incarnation. If the record arrives first, it no
 * longer says that the member is away, while the membership does not say yet that the member is here. So a record that
 * was written after the member went missing is a reason to wait. Otherwise each restart of an agent would start its
 * allocations elsewhere, too. For the same reason, a record of a later incarnation than the one that died is waited
 * for. A death is noticed about a second late, when the next agent may have started already.
 */

import type { Config } from '../../base/config.ts'
import { earliest } from '../../base/deadline.ts'
import { epochOf, type MemberId, type Millis, millisOf } from '../../base/id.ts'
import { isPresent, type MemberState } from '../../base/member-state.ts'
import { SparseMap } from '../../base/sparse.ts'
import { durationMs } from '../../records/job/duration.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { kinds } from '../../records/kinds.ts'
import { isStrict } from '../job/strict.ts'
import type { PlacementContext } from './context.ts'
import type { Inventory } from './inventory.ts'

export type MemberStatus =
  | { readonly type: 'here' }
  | { readonly type: 'suspect' }
  /** The member is not here, and it is not given up before `until`. */
  | { readonly type: 'away'; readonly until: Millis }
  | { readonly type: 'lost' }

/** When the first of these hosts that are away is given up. Undefined if none is away. */
export function awayUntilOf(
  hosted: readonly { readonly member: MemberId }[],
  statusOf: (member: MemberId) => MemberStatus,
): Millis | undefined {
  const statuses = hosted.map(({ member }) => statusOf(member))
  return earliest(...statuses.map((each) => (each.type === 'away' ? each.until : undefined)))
}

export interface MemberStatusFacts {
  readonly state: MemberState | undefined
  /** Since when the member has been neither alive nor suspect. */
  readonly missingSince: Millis
  readonly awayUntil: Millis | null
  /** When the member wrote its node record, by its own clock. null if there is none. */
  readonly writtenAt: Millis | null
  /** True if the record was written by a later incarnation than the one that is known to have ended. */
  readonly isOfLaterLife: boolean
  /** How long the job, and the cluster, wait for a member that is down. */
  readonly lostAfterMs: Millis
  /** How long the job waits for one that has left. */
  readonly leftAfterMs: Millis
  readonly unknownMemberMs: Millis
  readonly now: Millis
}

/** Since when the members that have allocations have been missing. */
export class Absences {
  readonly #since = new SparseMap<MemberId, Millis>()

  note(member: MemberId, state: MemberState | undefined, now: Millis): void {
    this.sinceOf(member, state, now)
  }

  /** Returns `now` for a member that is here. */
  sinceOf(member: MemberId, state: MemberState | undefined, now: Millis): Millis {
    if (isPresent(state)) {
      this.#since.delete(member)
      return now
    }
    const since = this.#since.get(member) ?? now
    this.#since.set(member, since)
    return since
  }
}

const here: MemberStatus = { type: 'here' }
const suspect: MemberStatus = { type: 'suspect' }
const lost: MemberStatus = { type: 'lost' }

export function statusOf(facts: MemberStatusFacts): MemberStatus {
  if (facts.state === 'alive') return here
  if (facts.state === 'suspect') return suspect
  const until = Math.max(
    facts.missingSince + patienceMs(facts),
    facts.awayUntil ?? 0,
    returningUntil(facts),
  )
  return facts.now < until ? { type: 'away', until } : lost
}

function patienceMs(facts: MemberStatusFacts): Millis {
  const { state, lostAfterMs, leftAfterMs, unknownMemberMs } = facts
  if (state === 'left') return leftAfterMs
  return state === 'down' ? lostAfterMs : Math.max(lostAfterMs, unknownMemberMs)
}

/** If the member's clock is ahead, the wait is longer by as much. */
function returningUntil(facts: MemberStatusFacts): Millis {
  const { writtenAt, isOfLaterLife, missingSince, unknownMemberMs } = facts
  if (writtenAt === null || (writtenAt <= missingSince && !isOfLaterLife)) return 0
  return writtenAt + unknownMemberMs
}

export interface MemberStatusSources {
  readonly context: Pick<PlacementContext, 'stateOf' | 'incarnationOf' | 'read'>
  readonly inventory: Pick<Inventory, 'node'>
  readonly config: Pick<
    Config,
    'lostGraceMs' | 'lostForGoodMs' | 'unknownMemberMs' | 'leaseMs' | 'awayMs'
  >
  readonly absences: Absences
  readonly now: Millis
}

/**
 * Returns a function that tells the status of members for one job. It remembers them, so it looks at each absent member
 * once.
 */
export function statusesFor(
  spec: Pick<JobSpec, 'type' | 'restart' | 'lostAfter' | 'singleton' | 'volumes'>,
  { context, inventory, config, absences, now }: MemberStatusSources,
): (member: MemberId) => MemberStatus {
  const { type, restart, lostAfter } = spec
  const isOnce = type === 'batch' && restart.attempts === 0
  const leastMs = isStrict(spec) ? 3 * config.leaseMs : isOnce ? config.lostForGoodMs : 0
  const lostAfterMs = Math.max(durationMs(lostAfter) + config.lostGraceMs, leastMs)
  // A member that left has stopped its tasks, unless it said that it is away. If a copy would lack what it has written
  // last, the job waits whether it comes back.
  const leftAfterMs = spec.volumes?.some(({ onLost }) => onLost === 'copy') ? lostAfterMs : 0
  const { unknownMemberMs } = config
  const found = new Map<MemberId, MemberStatus>()
  return (member) => {
    const held = found.get(member)
    if (held !== undefined) return held
    const state = context.stateOf(member)
    const missingSince = absences.sinceOf(member, state, now)
    if (state === 'alive') return here
    const node = inventory.node(member)
    // An agent that is tried may crash without a word. The one before it comes back then, and finds the tasks.
    const isTried = node?.installation?.attempt?.state === 'trying'
    const awayUntil = isTried ? missingSince + config.awayMs : (node?.awayUntil ?? null)
    const record = isPresent(state) ? undefined : context.read(kinds.node.key(member))
    const writtenAt = record === undefined ? null : millisOf(record.stamp)
    const life = record === undefined ? 0 : epochOf(record.counter)
    const isOfLaterLife = life > (context.incarnationOf(member) ?? life)
    const times = { missingSince, awayUntil, writtenAt }
    const memberStatus = statusOf({
      state,
      ...times,
      isOfLaterLife,
      lostAfterMs,
      leftAfterMs,
      unknownMemberMs,
      now,
    })
    found.set(member, memberStatus)
    return memberStatus
  }
}
