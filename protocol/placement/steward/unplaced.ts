/**
 * Why a slot could not be placed: either all members refuse it, or some are avoided because they have lately declined
 * it, or a quota holds it back.
 */
import type { JobId, MemberId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { Refusal } from '../fit/feasibility.ts'
import { nameOfRule } from '../fit/policy/rules.ts'
import type { SlotSearch } from '../search/slot-search.ts'
import type { PendingPlacements } from './pending-placements.ts'

export interface Unplaced {
  readonly because: string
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
  #reason: string | undefined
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

  outcome(slotSearch: SlotSearch): Unplaced {
    if (this.#retryAt === undefined) return refused(summaryOf(slotSearch.refusals()))
    const because = `declined: ${this.#reason}`
    const hasNoRoom = !this.#isAnySilent
    return { because, isRefused: false, hasNoRoom, retryAt: this.#retryAt }
  }
}

export function refused(because: string): Unplaced {
  return { because, isRefused: true, hasNoRoom: true, retryAt: undefined }
}

/** The slot waits for something else than room. */
export function heldBack(because: string, retryAt?: Millis): Unplaced {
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
function summaryOf(refusals: ReadonlySet<Refusal>): string {
  if (refusals.size === 0) return 'no node is known'
  return `no node fits: ${[...new Set([...refusals].map(nameOf))].sort().join(', ')}`
}

function nameOf(refusal: Refusal): string {
  if (typeof refusal === 'string') return refusal
  if ('rule' in refusal) return nameOfRule(refusal)
  const { attribute, operator, value } = refusal
  return value === undefined ? `${attribute} ${operator}` : `${attribute} ${operator} ${value}`
}

export interface WaitingSlot {
  readonly slot: number
  readonly because: string
  readonly isYielding?: true
}

/** Tells people why a job waits, once for each reason, although a waiting job is evaluated again and again. */
export class WaitingNotifications {
  readonly #told = new SparseMap<JobId, string>()

  tell(job: JobId, { slot, because: reason, isYielding }: WaitingSlot, out: EffectSink): void {
    if (isYielding || this.#told.get(job) === reason) return
    this.#told.set(job, reason)
    out.push({ type: 'notify', notification: { type: 'slot-waiting', job, slot, reason } })
  }

  /** The job no longer waits. If it has to wait again, that is told again. */
  forget(job: JobId): void {
    this.#told.delete(job)
  }
}
