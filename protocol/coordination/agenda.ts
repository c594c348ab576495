/** Knows which operations have news, so that a step does not visit the others. */
import { Deadlines } from '../base/deadline.ts'
import type { Millis } from '../base/id.ts'
import { SparseSet } from '../base/sparse.ts'

export class Agenda {
  readonly #woken = new SparseSet<number>()
  readonly #awaitingDisk = new SparseSet<number>()
  readonly #deadlines = new Deadlines()

  get deadline(): Millis | undefined {
    return this.#deadlines.next()
  }

  wake(id: number): void {
    this.#woken.add(id)
  }

  wakeAt(id: number, at: Millis | undefined): void {
    if (at === undefined) this.#deadlines.clear(String(id))
    else this.#deadlines.set(String(id), at)
  }

  wakeAfterWrite(id: number): void {
    this.#awaitingDisk.add(id)
  }

  onWritten(): void {
    if (this.#awaitingDisk.size === 0) return
    for (const id of this.#awaitingDisk) this.wake(id)
    this.#awaitingDisk.clear()
  }

  onDeadline(now: Millis): void {
    for (const key of this.#deadlines.due(now)) this.wake(Number(key))
  }

  /** Returns the operation that was woken first. */
  take(): number | undefined {
    const [id] = this.#woken
    if (id !== undefined) this.#woken.delete(id)
    return id
  }

  remove(id: number): void {
    this.#woken.delete(id)
    this.#awaitingDisk.delete(id)
    this.wakeAt(id, undefined)
  }
}
