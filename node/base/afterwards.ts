/**
 * Postpones work that nobody waits for, until the answers and messages of this turn of the event loop have left. The
 * work is done in order, and before any further input is read.
 */
export class Afterwards {
  readonly #onError: (error: unknown) => void
  #waiting: (() => void)[] = []
  #isScheduled = false

  constructor(onError: (error: unknown) => void) {
    this.#onError = onError
  }

  add(work: () => void): void {
    this.#waiting.push(work)
    if (this.#isScheduled) return
    this.#isScheduled = true
    // A tick that a microtask asks for runs when all promises of this turn have been followed.
    queueMicrotask(() => process.nextTick(this.#onTurnEnd))
  }

  /** Does the waiting work now. */
  finish(): void {
    if (this.#waiting.length === 0) return
    const waiting = this.#waiting
    this.#waiting = []
    for (const work of waiting) work()
  }

  readonly #onTurnEnd = (): void => {
    this.#isScheduled = false
    try {
      this.finish()
    } catch (error) {
      this.#onError(error)
    }
  }
}
