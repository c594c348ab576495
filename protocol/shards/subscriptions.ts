/** The jobs that this node's readers want, and the nodes that have subscribed to this steward's jobs. Both expire. */
import type { JobId, MemberId, Millis } from '../base/id.ts'
import { SparseMap } from '../base/sparse.ts'

const wantedMs = 300_000
const renewMs = 60_000
const retryMs = 1000
const subscribedMs = 150_000

interface Wanted {
  until: Millis
  askedAt: Millis
  /** The current steward had all records, and the same as this node. */
  isConfirmed: boolean
  wasConfirmed: boolean
}

export class Subscriptions {
  readonly #wanted = new SparseMap<JobId, Wanted>()
  readonly #subscribers = new SparseMap<JobId, Map<MemberId, Millis>>()

  want(job: JobId, now: Millis): void {
    const known = this.#wanted.get(job) ?? {
      askedAt: Number.NEGATIVE_INFINITY,
      isConfirmed: false,
      wasConfirmed: false,
    }
    this.#wanted.set(job, { ...known, until: now + wantedMs })
  }

  isWanted(job: JobId): boolean {
    return this.#wanted.has(job)
  }

  isConfirmed(job: JobId): boolean {
    return this.#wanted.get(job)?.isConfirmed ?? false
  }

  wasConfirmed(job: JobId): boolean {
    return this.#wanted.get(job)?.wasConfirmed ?? false
  }

  /** A holder had the same records, but will send no changes. Returns true if that is news. */
  noteCopied(job: JobId): boolean {
    const wanted = this.#wanted.get(job)
    if (wanted === undefined || wanted.wasConfirmed) return false
    wanted.wasConfirmed = true
    return true
  }

  /** Returns true if that is a change. */
  setConfirmed(job: JobId, isConfirmed: boolean): boolean {
    const wanted = this.#wanted.get(job)
    if (wanted === undefined || wanted.isConfirmed === isConfirmed) return false
    wanted.isConfirmed = isConfirmed
    wanted.wasConfirmed = true
    return true
  }

  /** Calls `subscribe` if that is due. Returns when it is due next, or undefined if the job is not wanted. */
  renew(job: JobId, now: Millis, subscribe: () => void): Millis | undefined {
    const wanted = this.#wanted.get(job)
    if (wanted === undefined || now >= wanted.until) return void this.#wanted.delete(job)
    const intervalMs = wanted.isConfirmed ? renewMs : retryMs
    if (now >= wanted.askedAt + intervalMs) {
      wanted.askedAt = now
      subscribe()
    }
    return wanted.askedAt + intervalMs
  }

  addSubscriber(job: JobId, member: MemberId, now: Millis): void {
    const subscribers = this.#subscribers.get(job) ?? new Map<MemberId, Millis>()
    this.#subscribers.set(job, subscribers.set(member, now + subscribedMs))
  }

  subscribersOf(job: JobId, now: Millis): MemberId[] {
    const subscribers = this.#subscribers.get(job)
    if (subscribers === undefined) return []
    for (const [member, until] of subscribers) if (now >= until) subscribers.delete(member)
    if (subscribers.size === 0) this.#subscribers.delete(job)
    return [...subscribers.keys()]
  }
}
