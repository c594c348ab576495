/**
 * After a quorum write, this node keeps the scope's lock and its ballot for a moment. A further write then needs only
 * the accept phase, which is one round trip. The tenure ends at once when another claim waits for the lock.
 */
import type { Millis } from '../base/id.ts'
import { SparseMap } from '../base/sparse.ts'
import type { Lock } from './lock.ts'
import type { Mandate } from './proposer.ts'

/** It is short, because a write that meets a network partition during a tenure has an unknown outcome. */
const tenureMs = 100

export interface Tenure {
  readonly lock: Lock
  readonly mandate: Mandate
}

export class Tenures {
  /** By scope, in the order in which they end. */
  readonly #held = new SparseMap<string, Tenure & { readonly endsAt: Millis }>()

  get deadline(): Millis | undefined {
    for (const { endsAt } of this.#held.values()) return endsAt
    return undefined
  }

  keep(scope: string, { lock, mandate }: Tenure, now: Millis): void {
    this.end(scope)
    this.#held.set(scope, { lock, mandate, endsAt: now + tenureMs })
  }

  lockOf(scope: string): Lock | undefined {
    return this.#held.get(scope)?.lock
  }

  /** The caller has to release the lock. */
  take(scope: string): Tenure | undefined {
    const tenure = this.#held.get(scope)
    this.#held.delete(scope)
    return tenure
  }

  end(scope: string): void {
    this.take(scope)?.lock.release()
  }

  endExpired(now: Millis): void {
    for (const [scope, { endsAt }] of this.#held) {
      if (now < endsAt) return
      this.end(scope)
    }
  }
}
