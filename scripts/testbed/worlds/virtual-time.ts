/** Virtual time: what was planned happens in order, whoever has a deadline is woken, and nothing takes any time. */

export interface Planned {
  readonly at: number
  readonly run: () => void
}

/** In one instant. Whoever always has something to do now would otherwise never end. */
const stepsMax = 100_000

export abstract class VirtualTime {
  now: number
  readonly #startedAt: number
  /** The next one is the last of the list. Of those of one instant, what was planned first happens first. */
  readonly #planned: Planned[] = []
  #log: string[] = []
  #isInterrupted = false

  constructor(startMs: number) {
    this.#startedAt = startMs
    this.now = startMs
  }

  after(delayMs: number, run: () => void): void {
    const at = this.now + delayMs
    let [from, to] = [0, this.#planned.length]
    while (from < to) {
      const middle = (from + to) >> 1
      if (this.#planned[middle]!.at > at) from = middle + 1
      else to = middle
    }
    this.#planned.splice(from, 0, { at, run })
  }

  /** Makes `advance` return after the current step, so that its caller can let promises settle. */
  interrupt(): void {
    this.#isInterrupted = true
  }

  advance(ms: number): void {
    this.#isInterrupted = false
    const end = this.now + ms
    let [instant, steps] = [this.now, 0]
    for (;;) {
      if (this.now !== instant) [instant, steps] = [this.now, 0]
      if (++steps > stepsMax) throw new Error(`time stands still at ${this.now - this.#startedAt}`)
      const planned = this.#planned.at(-1)
      const wake = this.nextWake()
      const next = wake && wake.at <= (planned?.at ?? wake.at) ? wake : planned
      if (next === undefined || next.at > end) break
      if (next === planned) this.#planned.pop()
      this.now = Math.max(this.now, next.at)
      next.run()
      if (this.#isInterrupted) return
    }
    this.now = end
  }

  /** Advances until the condition holds; false when it has not within that time. */
  until(condition: () => boolean, withinMs: number, everyMs = 10): boolean {
    const end = this.now + withinMs
    while (!condition()) {
      if (this.now >= end) return false
      this.advance(everyMs)
    }
    return true
  }

  /** One line of the log, with the time since the beginning. */
  print(line: string): void {
    this.#log.push(`${String(this.now - this.#startedAt).padStart(6)} ${line}`)
  }

  takeLog(): string[] {
    const log = this.#log
    this.#log = []
    return log
  }

  /** Who has the earliest deadline, and what happens then. */
  protected abstract nextWake(): Planned | undefined
}
