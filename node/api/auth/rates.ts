/** Limits how often clients may do something. All times are milliseconds of a monotonic clock. */

import { LruMap } from 'toad-cache'
import { accessLimits } from '../../base/limits.ts'
import { digestOf } from './access-tokens.ts'

export interface Rate {
  readonly perSecond: number
  /** So many may come at once after a pause. */
  readonly burst: number
}

/** Has a token bucket for each key. */
export class Buckets {
  readonly #rate: Rate
  /** When each bucket will be full again. */
  readonly #fullAt = new LruMap<number>(accessLimits.clientsRemembered)

  constructor(rate: Rate) {
    this.#rate = rate
  }

  isEmpty(key: string, now: number): boolean {
    const { perSecond, burst } = this.#rate
    return (this.#fullAt.get(key) ?? 0) - now > ((burst - 1) * 1000) / perSecond
  }

  /** Returns false, and takes nothing, if the bucket is empty. */
  take(key: string, now: number): boolean {
    if (this.isEmpty(key, now)) return false
    const from = Math.max(now, this.#fullAt.get(key) ?? 0)
    this.#fullAt.set(key, from + 1000 / this.#rate.perSecond)
    return true
  }
}

/**
 * Limits the guesses of each address. A guess is a token that the address has not sent before. So a guesser locks out
 * nobody who shares his address and is at work already, and a client that repeats one wrong token does not, either.
 */
export class Guesses {
  readonly #failures = new Buckets(accessLimits.guesses)
  readonly #tried = new LruMap<true>(accessLimits.clientsRemembered)

  /** Whether the token has to be refused without a look at it, so that the answer tells nothing. */
  isOneTooMany(address: string, token: string, now: number): boolean {
    return this.#failures.isEmpty(address, now) && !this.#tried.get(keyOf(address, token))
  }

  /** Returns whether this was a failed guess. */
  note(address: string, token: string, isRight: boolean, now: number): boolean {
    const key = keyOf(address, token)
    const isFailure = !isRight && !this.#tried.get(key)
    if (isFailure) this.#failures.take(address, now)
    this.#tried.set(key, true)
    return isFailure
  }
}

function keyOf(address: string, token: string): string {
  return digestOf(`${address} ${token}`)
}
