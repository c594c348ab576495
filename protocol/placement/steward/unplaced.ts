/**
 * Why a slot could not be placed: either all members refuse it, or some are avoided because they have lately declined
 * it, or a quota holds it back.
 */
import type { JobId, MemberId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { Reason } from '../../records/reasons.ts'
import type { Refusal } from '../fit/feasibility.ts'
import { nameOfRule } from '../fit/policy/rules.ts'
import type { SlotSearch } from '../search/slot-search.ts'
import type { PendingPlacements } from './pending-placements.ts'

export interface Unplaced {
  readonly because: Reason
  readonly isRefused: boolean
  /** True if no member has room for the slot. A member that has not answered may have room after all. */
  readonly hasNoRoom: boolean
  readonly retryAt: Millis | undefined
  /** True if the slot lets another job go first. That is over in a moment, and is no news. */
  readonly isYielding?: true
}

/** The members that are avoided for a slot. It notes them as the search passes over them. */
export class PassedOver {
  readonly #pending: PendingPlacements
  readonly #slot: { readonly job: JobId; readonly slot: number; readonly now: Millis }
  #retryAt: Millis | undefined
  #reason: Reason | undefined
  #isAnySilent = false

  constructor(pending: PendingPlacements, slot: { job: JobId; slot: number; now: Millis }) {
    this.#pending = pending
    this.#slot = slot
  }

  has(member: MemberId): boolean {
    const { job, slot, now } = this.#slot
    const avoided = this.#pending.avoided(job, slot, member, now)
    if (avoided === undefined) return false
    if (this.#retryAt === undefined || avoided.until < this.#retryAt) this.#retryAt = avoided.until
    this.#reason ??= avoided.reason
    this.#isAnySilent ||= avoided.isSilent
    return true
  }

  /** The member has declined only because it has not heard yet that a restore has ended. */
  isRestoring(member: MemberId): boolean {
    const { job, slot, now } = this.#slot
    const avoided = this.#pending.avoided(job, slot, member, now)
    return avoided?.reason.code === 'volume-restoring' && this.has(member)
  }

  outcome(slotSearch: SlotSearch): Unplaced {
    if (this.#retryAt === undefined) return refused(summaryOf(slotSearch.refusals()))
    const because = declinedFor(this.#reason!)
    const hasNoRoom = !this.#isAnySilent
    return { because, isRefused: false, hasNoRoom, retryAt: this.#retryAt }
  }
}

export function declinedFor({ code, message }: Reason): Reason {
  return { code: 'declined', error: code, detail: message, message: `declined: ${message}` }
}

export function refused(because: Reason): Unplaced {
  return { because, isRefused: true, hasNoRoom: true, retryAt: undefined }
}

/** The slot waits for something else than room. */
export function heldBack(because: Reason, retryAt?: Millis): Unplaced {
  return { because, isRefused: false, hasNoRoom: false, retryAt }
}

/** The slot waits for the one node that has its volume. Other slots of the same job may fit elsewhere. */
export function withoutVolume(slotSearch: SlotSearch, slot: number): Unplaced | undefined {
  const because = slotSearch.volumeProblem(slot)
  if (because === undefined) return undefined
  const retryAt = slotSearch.volumeLostAt(slot)
  return { because, isRefused: false, hasNoRoom: true, retryAt }
}

/** There are no counts in the reason, so it stays the same while nodes come and go. */
function summaryOf(refusals: ReadonlySet<Refusal>): Reason {
  if (refusals.size === 0) return { code: 'no-node-fits', message: 'no node is known' }
  const names = [...new Set([...refusals].map(nameOf))].sort().join(', ')
  return { code: 'no-node-fits', message: `no node fits: ${names}` }
}

function nameOf(refusal: Refusal): string {
  if (refusal === 'unknown') return 'not known yet'
  if (typeof refusal === 'string') return refusal
  if ('code' in refusal) return refusal.message
  if ('rule' in refusal) return nameOfRule(refusal)
  const { attribute, operator, value } = refusal
  return value === undefined ? `${attribute} ${operator}` : `${attribute} ${operator} ${value}`
}

export interface WaitingSlot {
  readonly slot: number
  readonly because: Reason
  readonly isYielding?: true
}

/** Tells people why a job waits, once for each reason, although a waiting job is evaluated again and again. */
export class WaitingNotifications {
  readonly #told = new SparseMap<JobId, string>()

  tell(job: JobId, { slot, because: cause, isYielding }: WaitingSlot, out: EffectSink): void {
    const reason = cause.message
    if (isYielding || this.#told.get(job) === reason) return
    this.#told.set(job, reason)
    out.push({ type: 'notify', notification: { type: 'slot-waiting', job, slot, reason, cause } })
  }

  /** The job no longer waits. If it has to wait again, that is told again. */
  forget(job: JobId): void {
    this.#told.delete(job)
  }
}
