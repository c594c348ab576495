/** The probes under way: who is asked whether it is there, and until when its answer is waited for. */
import { Deadlines } from '../base/deadline.ts'
import type { MemberId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { SparseMap } from '../base/sparse.ts'

export interface Probe {
  readonly sequence: number
  readonly isRetry: boolean
  /** Whether we ask others when it fails: not when another observer has asked us. */
  readonly isOwn: boolean
  /** Observers that have asked for it, and get a report. */
  readonly waiting: readonly MemberId[]
}

/** The last probe that was sent: no `sentAt` once it is answered, and no subject once that was heard. */
export interface LastProbe {
  readonly sequence: number
  readonly sentAt: Millis | undefined
  readonly subject: MemberId | undefined
  readonly timeoutAt: Millis
}

export const ownProbe = { isRetry: false, isOwn: true, waiting: [] } as const

export class Probes {
  readonly #bySubject = new SparseMap<MemberId, Probe>()
  readonly #deadlines = new Deadlines()
  /** When the last probes were sent, by sequence: also of those that are given up, whose answers may still come. */
  readonly #sentAt = new SparseMap<number, Millis>()
  /** The subjects of those that were given up. */
  readonly #givenUp = new SparseMap<number, MemberId>()
  #sequence = 0

  get size(): number {
    return this.#bySubject.size
  }

  get(subject: MemberId): Probe | undefined {
    return this.#bySubject.get(subject)
  }

  /** Returns the probe's sequence. */
  add(subject: MemberId, how: Omit<Probe, 'sequence'>, now: Millis, timeoutMs: Millis): number {
    this.#sequence += 1
    this.#bySubject.set(subject, { ...how, sequence: this.#sequence })
    this.#sentAt.set(this.#sequence, now)
    this.#sentAt.delete(this.#sequence - limits.probesRemembered)
    this.#deadlines.set(subject, now + timeoutMs)
    return this.#sequence
  }

  /** Another observer wants to know what comes of it. */
  awaitToo(observer: MemberId, subject: MemberId): void {
    const probe = this.#bySubject.get(subject)
    if (probe === undefined || probe.waiting.includes(observer)) return
    this.#bySubject.set(subject, { ...probe, waiting: [...probe.waiting, observer] })
  }

  end(subject: MemberId): void {
    if (this.#bySubject.delete(subject)) this.#deadlines.clear(subject)
  }

  /** Ends a probe that has failed. Its answer may still come. */
  giveUp(subject: MemberId): void {
    for (const old of this.#givenUp.keys()) if (!this.#sentAt.has(old)) this.#givenUp.delete(old)
    this.#givenUp.set(this.#bySubject.get(subject)!.sequence, subject)
    this.end(subject)
  }

  /** The answers to the subject's failed probes are no longer timed. */
  ignoreLateAnswers(subject: MemberId): void {
    for (const [sequence, of] of this.#givenUp) if (of === subject) this.#sentAt.delete(sequence)
  }

  /** Returns when the probe was sent; undefined when that is not known any more. */
  onAnswered(sequence: number): Millis | undefined {
    const sentAt = this.#sentAt.get(sequence)
    if (sentAt !== undefined) this.#sentAt.delete(sequence)
    return sentAt
  }

  postpone(byMs: Millis): void {
    for (const subject of this.#bySubject.keys()) this.#deadlines.postpone(subject, byMs)
  }

  deadline(): Millis | undefined {
    return this.#deadlines.next()
  }

  /** Subjects whose answers have not come in time, one after the other. */
  due(now: Millis): Iterable<MemberId> {
    return this.#deadlines.due(now)
  }

  // A simulated member that is quiet has its only probe in a row of numbers (protocol/quiet/) and not here.

  /** True if at most the last probe is under way, for nobody but ourselves, and to a neighbour. */
  isOnlyLast(neighbours: readonly MemberId[]): boolean {
    if (this.#bySubject.size > 1) return false
    for (const [subject, { isOwn, isRetry, waiting, sequence }] of this.#bySubject) {
      if (!isOwn || isRetry || waiting.length > 0 || sequence !== this.#sequence) return false
      if (!neighbours.includes(subject)) return false
    }
    return true
  }

  takeLast(): LastProbe {
    const sequence = this.#sequence
    const sentAt = this.onAnswered(sequence)
    const [subject] = this.#bySubject.keys()
    const timeoutAt = this.#deadlines.next() ?? Number.POSITIVE_INFINITY
    if (subject !== undefined) this.end(subject)
    return { sequence, sentAt, subject, timeoutAt }
  }

  giveBackLast({ sequence, sentAt, subject, timeoutAt }: LastProbe): void {
    this.#sequence = sequence
    for (const old of this.#sentAt.keys())
      if (old <= sequence - limits.probesRemembered) this.#sentAt.delete(old)
    if (sentAt !== undefined) this.#sentAt.set(sequence, sentAt)
    if (subject === undefined) return
    this.#bySubject.set(subject, { ...ownProbe, sequence })
    this.#deadlines.set(subject, timeoutAt)
  }
}
