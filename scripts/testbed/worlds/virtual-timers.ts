/** Virtual time for code that awaits: promises settle between one timer and the next. */
import { setImmediate as settle } from 'node:timers/promises'
import type { Timers } from '../../../node/base/controller/timers.ts'

export class VirtualTimers implements Timers {
  readonly #pending = new Set<{ readonly at: number; run(): void }>()
  #now = 0

  get pending(): number {
    return this.#pending.size
  }

  now(): number {
    return this.#now
  }

  after(delayMs: number, run: () => void): () => void {
    const timer = { at: this.#now + delayMs, run }
    this.#pending.add(timer)
    return () => this.#pending.delete(timer)
  }

  /** Time passes, and no timer fires. */
  freeze(ms: number): void {
    this.#now += ms
  }

  async advance(ms: number): Promise<void> {
    const end = this.#now + ms
    for (;;) {
      await settle()
      const [next] = [...this.#pending].sort((a, b) => a.at - b.at)
      if (next === undefined || next.at > end) break
      this.#pending.delete(next)
      this.#now = Math.max(this.#now, next.at)
      next.run()
    }
    this.#now = Math.max(this.#now, end)
  }
}
