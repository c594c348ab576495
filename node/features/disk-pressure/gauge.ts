/** Follows how much space, or how many inodes, a file system has left. */
export type Resource = 'space' | 'inodes'

const reserveShare = 0.1
const reserveBytesMax = 2 * 2 ** 30
/** What a fast task takes in a millisecond. */
const fastRates = { space: 2 * 2 ** 20, inodes: 100 }
/** It takes this long to find a task and to kill it. */
const reactionMs = 2000
const warningMs = 10_000

export const pollMs = { falling: 100, min: 250, max: 5000 }

export class Gauge {
  readonly resource: Resource
  total = 0
  free = 0
  #at: number | undefined
  /** The loss per millisecond. It fades slowly, because tasks write in bursts. */
  #rate = 0

  constructor(resource: Resource) {
    this.resource = resource
  }

  note(total: number, free: number, now: number): void {
    if (this.#at !== undefined) {
      const passedMs = Math.max(pollMs.falling, now - this.#at)
      const faded = this.#rate * 0.5 ** (passedMs / 1000)
      this.#rate = Math.max(faded, (this.free - free) / passedMs)
    }
    this.total = total
    this.free = free
    this.#at = now
  }

  /** This much is kept for the other tasks. It is 0 where inodes are not limited. */
  get reserve(): number {
    return Math.min(
      this.total * reserveShare,
      this.resource === 'space' ? reserveBytesMax : Infinity,
    )
  }

  /** Whether it is time to measure the tasks. */
  get isTight(): boolean {
    return this.free - this.#rate * warningMs < 2 * this.reserve
  }

  /** A fast writer is stopped earlier, but not while its burst may well fit. */
  get isShort(): boolean {
    return this.free - Math.min(this.#rate * reactionMs, 2 * this.reserve) < this.reserve
  }

  get nextPollMs(): number {
    if (this.total === 0) return pollMs.max
    if (this.#rate * warningMs > Math.max(this.free, this.reserve)) return pollMs.falling
    const safeMs = (this.free - this.reserve) / fastRates[this.resource]
    return Math.min(pollMs.max, Math.max(pollMs.min, safeMs))
  }
}
