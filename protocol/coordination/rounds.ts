/**
 * Group commit for conditional writes. The writes of a round request their locks together, and are decided together
 * when all have an answer. So they share one journal write, and one message to each node in each phase. Writes that
 * arrive meanwhile form the next round: a single client never waits, and rounds grow with the load.
 *
 * A queued write sends nothing, so overload causes no further messages.
 */
import { isDue } from '../base/deadline.ts'
import type { Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { SparseSet } from '../base/sparse.ts'

/**
 * The time limit of a round. It doubles after each round that exceeds it, because busy nodes would otherwise get many
 * small rounds. It halves after each round that takes less than a quarter of it.
 */
const limitMinMs = 100
const limitMaxMs = 800
/** With fewer concurrent writes, the next round starts at once. */
const gatherFrom = 8

export class Rounds<Write> {
  readonly #queue: Write[] = []
  /** The operations of the current round. */
  readonly #current = new SparseSet<number>()
  /** Those of them whose arbiters have not answered yet. */
  readonly #unanswered = new SparseSet<number>()
  /** The same for earlier rounds. */
  readonly #overdue = new SparseSet<number>()
  readonly #wake: (id: number) => void
  #round: { readonly startedAt: Millis; readonly size: number } | undefined
  /** The next round waits for this many writes, or until this time. */
  #gathering: { readonly size: number; readonly until: Millis } | undefined
  #limitMs: Millis = limitMinMs

  /** `wake` is called for each operation that no longer has to wait for its round. */
  constructor(wake: (id: number) => void) {
    this.#wake = wake
  }

  get queued(): readonly Write[] {
    return this.#queue
  }

  get deadline(): Millis | undefined {
    if (this.#current.size > 0) return this.#round!.startedAt + this.#limitMs
    return this.#queue.length > 0 ? this.#gathering?.until : undefined
  }

  add(write: Write): void {
    this.#queue.push(write)
  }

  /** Does nothing during a round. `start` returns the ID of the write's operation. */
  startNext(now: Millis, start: (write: Write) => number): void {
    if (this.#current.size > 0) return
    this.#endRound(now)
    const gathering = this.#gathering
    if (gathering && this.#queue.length < gathering.size && now < gathering.until) return
    this.#gathering = undefined
    const room = Math.min(limits.writesPerRound, limits.unansweredLocks - this.#overdue.size)
    for (const id of this.#queue.splice(0, room).map(start)) {
      this.#current.add(id)
      this.#unanswered.add(id)
    }
    if (this.#current.size > 0) this.#round = { startedAt: now, size: this.#current.size }
  }

  /** Whether the operation has to wait for the answers of others. */
  holds(id: number): boolean {
    return this.#unanswered.size > 0 && this.#current.has(id)
  }

  onAnswered(id: number): void {
    this.#overdue.delete(id)
    if (!this.#unanswered.delete(id) || this.#unanswered.size > 0) return
    for (const each of this.#current) this.#wake(each)
  }

  /** The operation has ended, or waits for a quorum or for another holder of its lock. */
  remove(id: number): void {
    this.#current.delete(id)
    this.onAnswered(id)
  }

  onDeadline(now: Millis): void {
    if (isDue(this.#gathering?.until, now)) this.#gathering = undefined
    if (this.#current.size === 0 || !isDue(this.deadline, now)) return
    for (const id of this.#current) this.#wake(id)
    for (const id of this.#unanswered) this.#overdue.add(id)
    this.#unanswered.clear()
    this.#current.clear()
    this.#limitMs = Math.min(limitMaxMs, 2 * this.#limitMs)
    this.#round = undefined
  }

  /** The clients of a large round will probably write again soon. The next round waits for them. */
  #endRound(now: Millis): void {
    if (this.#round === undefined) return
    const tookMs = now - this.#round.startedAt
    const size = Math.min(limits.writesPerRound, this.#round.size + this.#queue.length)
    this.#round = undefined
    if (tookMs < this.#limitMs / 4) this.#limitMs = Math.max(limitMinMs, this.#limitMs / 2)
    // After a pause, the end of the round is noticed late.
    if (size >= gatherFrom && tookMs < this.#limitMs)
      this.#gathering = { size, until: now + 2 * tookMs }
  }
}
