/** A token bucket: what one member or client may use of something. Times are milliseconds of a monotonic clock. */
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
    this.#fullAt = Math.max(this.#fullAt, now) + this.#msOf(amount)
    return Math.max(0, this.#fullAt - now - this.#msOf(this.#rate.burst))
  }

  has(amount: number, now: number): boolean {
    return this.#fullAt - now <= this.#msOf(this.#rate.burst - amount) && amount <= this.#rate.burst
  }

  /** Returns false, and takes nothing, if the amount is not there. */
  take(amount: number, now: number): boolean {
    if (!this.has(amount, now)) return false
    this.charge(amount, now)
    return true
  }

  #msOf(amount: number): number {
    return (amount * 1000) / this.#rate.perSecond
  }
}
