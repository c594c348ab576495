/** Limits how often clients may do something. All times are milliseconds of a monotonic clock. */

import { LruMap } from 'toad-cache'
import { Allowance, type Rate } from '../../base/allowance.ts'
import { accessLimits } from '../../base/limits.ts'
import { digestOf } from './access-tokens.ts'

/** Has a token bucket for each key. */
export class Buckets {
  readonly #rate: Rate
  readonly #buckets = new LruMap<Allowance>(accessLimits.clientsRemembered)

  constructor(rate: Rate) {
    this.#rate = rate
  }

  isEmpty(key: string, now: number): boolean {
    return this.#buckets.get(key)?.has(1, now) === false
  }

  /** Returns false, and takes nothing, if the bucket is empty. */
  take(key: string, now: number): boolean {
    const bucket = this.#buckets.get(key) ?? new Allowance(this.#rate)
    this.#buckets.set(key, bucket)
    return bucket.take(1, now)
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
