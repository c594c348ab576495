/**
 * Group commit for conditional writes. The writes of a round request their locks together, and are decided together
 * when all have an answer. So they share one journal write, and one message to each node in each phase. Writes that
 * arrive meanwhile form the next round: a single write never waits, and rounds grow with the load.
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

export class Rounds<Write> {
  readonly #queue: Write[] = []
  /** The operations of the current round. */
  readonly #current = new SparseSet<number>()
  /** Those of them whose arbiters have not answered yet. */
  readonly #unanswered = new SparseSet<number>()
  /** The same for earlier rounds. */
  readonly #overdue = new SparseSet<number>()
  readonly #wake: (id: number) => void
  #startedAt: Millis | undefined
  #limitMs: Millis = limitMinMs

  /** `wake` is called for each operation that no longer has to wait for its round. */
  constructor(wake: (id: number) => void) {
    this.#wake = wake
  }

  get queued(): readonly Write[] {
    return this.#queue
  }

  get deadline(): Millis | undefined {
    return this.#current.size > 0 ? this.#startedAt! + this.#limitMs : undefined
  }

  add(write: Write): void {
    this.#queue.push(write)
  }

  /** Does nothing during a round. `start` returns the ID of the write's operation. */
  startNext(now: Millis, start: (write: Write) => number): void {
    if (this.#current.size > 0) return
    if (this.#startedAt !== undefined && now - this.#startedAt < this.#limitMs / 4)
      this.#limitMs = Math.max(limitMinMs, this.#limitMs / 2)
    const room = Math.min(limits.writesPerRound, limits.unansweredLocks - this.#overdue.size)
    for (const id of this.#queue.splice(0, room).map(start)) {
      this.#current.add(id)
      this.#unanswered.add(id)
    }
    this.#startedAt = this.#current.size > 0 ? now : undefined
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
    if (!isDue(this.deadline, now)) return
    for (const id of this.#current) this.#wake(id)
    for (const id of this.#unanswered) this.#overdue.add(id)
    this.#unanswered.clear()
    this.#current.clear()
    this.#limitMs = Math.min(limitMaxMs, 2 * this.#limitMs)
  }
}
