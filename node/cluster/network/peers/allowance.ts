/** A token bucket: what one member may use of something. Times are milliseconds of a monotonic clock. */
export interface Rate {
  readonly perSecond: number
  /** So much may come at once after a pause. */
  readonly burst: number
}

export class Allowance {
  readonly #rate: Rate
  /** When the bucket will be full again. */
  #fullAt = 0

  constructor(rate: Rate) {
    this.#rate = rate
  }

  /** Takes the amount even if it is not there. Returns the time until the debt is paid, or 0 without a debt. */
  charge(amount: number, now: number): number {
    this.#fullAt = this.#fullAfter(amount, now)
    return Math.max(0, this.#fullAt - now - this.#msOf(this.#rate.burst))
  }

  /** Returns false, and takes nothing, if the amount is not there. */
  take(amount: number, now: number): boolean {
    const fullAt = this.#fullAfter(amount, now)
    if (fullAt - now > this.#msOf(this.#rate.burst)) return false
    this.#fullAt = fullAt
    return true
  }

  #fullAfter(amount: number, now: number): number {
    return Math.max(this.#fullAt, now) + this.#msOf(amount)
  }

  #msOf(amount: number): number {
    return (amount * 1000) / this.#rate.perSecond
  }
}
