/** Counts events in consecutive windows of time. */
import type { Millis } from './id.ts'

export class WindowCount {
  readonly #windowMs: Millis
  #startedAt: Millis = 0
  #count = 0
  #before = 0

  constructor(windowMs: Millis) {
    this.#windowMs = windowMs
  }

  add(count: number, now: Millis): void {
    this.#startWindow(now)
    this.#count += count
  }

  /** The count of the current window, or that of the one before if it is greater. */
  at(now: Millis): number {
    this.#startWindow(now)
    return Math.max(this.#count, this.#before)
  }

  #startWindow(now: Millis): void {
    const windows = Math.floor((now - this.#startedAt) / this.#windowMs)
    if (windows === 0) return
    this.#before = windows === 1 ? this.#count : 0
    this.#count = 0
    this.#startedAt += windows * this.#windowMs
  }
}
