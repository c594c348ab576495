/** What a running backup works on, and for how long no data has moved. */
import type { Timers } from '../../../base/controller/timers.ts'

export class Progress {
  readonly #timers: Timers
  #step = 'its start'
  #movedAt: number

  constructor(timers: Timers) {
    this.#timers = timers
    this.#movedAt = timers.now()
  }

  get step(): string {
    return this.#step
  }

  get idleMs(): number {
    return this.#timers.now() - this.#movedAt
  }

  begin(step: string): void {
    this.#step = step
    this.#movedAt = this.#timers.now()
  }

  /** Passes on the content, and notes whether the backup waits for its source or for the bucket. */
  async *follow(
    content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    const source = this.#step
    for await (const bytes of content) {
      this.begin('the bucket')
      yield bytes
      this.begin(source)
    }
    this.begin('the bucket')
  }
}
