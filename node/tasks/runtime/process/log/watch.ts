/**
 * Notices when a task writes, and to which of its files. The system tells of each write, which costs the agent 20 µs.
 * A task that writes all the time would cost too much, so its files are only looked at every 50 ms, until it is quiet
 * for a while.
 */
import { type FSWatcher, watch } from 'node:fs'
import type { Stream } from './moments.ts'

/** So many writes are heard at once, and in the long run so many in each second. */
const burstMax = 500
const toldPerSecond = 50
const lookEveryMs = 50
const quietLooks = 10

export interface Watched {
  readonly paths: { readonly [stream in Stream]: string }
  onWrite(stream: Stream): void
  /** Returns whether something was written since the last look. */
  look(): boolean
}

export class WriteWatch {
  readonly #watched: Watched
  #watchers: FSWatcher[] = []
  #timer: NodeJS.Timeout | undefined
  /** What may be heard now. */
  #budget = burstMax
  #heardAt = 0

  constructor(watched: Watched) {
    this.#watched = watched
  }

  start(): void {
    this.close()
    try {
      for (const stream of ['stdout', 'stderr'] as const) {
        const path = this.#watched.paths[stream]
        const watcher = watch(path, { persistent: false }, () => this.#hear(stream))
        this.#watchers.push(watcher)
        watcher.on('error', () => watcher.close())
      }
    } catch {
      // The system may have no watches left.
      this.#lookUntilQuiet()
    }
  }

  #hear(stream: Stream): void {
    const now = performance.now()
    const earned = ((now - this.#heardAt) * toldPerSecond) / 1000
    this.#heardAt = now
    this.#budget = Math.min(burstMax, this.#budget + earned) - 1
    this.#watched.onWrite(stream)
    if (this.#budget < 0) this.#lookUntilQuiet()
  }

  #lookUntilQuiet(): void {
    this.close()
    let quiet = 0
    this.#timer = setInterval(() => {
      quiet = this.#watched.look() ? 0 : quiet + 1
      if (quiet >= quietLooks) this.start()
    }, lookEveryMs).unref()
  }

  close(): void {
    clearInterval(this.#timer)
    for (const watcher of this.#watchers) watcher.close()
    this.#watchers = []
  }
}
