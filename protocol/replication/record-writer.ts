/**
 * Makes this member's records. Each has a dot that was never used before and, unless the caller knows better, a stamp
 * that is greater than that of every record this member has seen.
 *
 * The counter of the dots only grows. After a disk was lost, others may still hold records of an earlier life; the
 * counter goes on behind those as soon as one of them comes back.
 */

import type { ClusterTime } from '../base/cluster-time.ts'
import { type MemberId, type Millis, numbersPerEpoch, type Stamp } from '../base/id.ts'
import { internedIfShared } from '../base/interned.ts'
import { invariant } from '../base/invariant.ts'
import type { Seal } from '../base/seal.ts'
import type { Value } from '../base/value.ts'
import { HybridClock } from './store/hybrid-clock.ts'
import { type Dot, inReadForm, type ReplicaRecord } from './store/record.ts'
import { signRecord } from './store/signature.ts'

export interface RecordWriterInit {
  readonly self: MemberId
  readonly epoch: number
  readonly salt?: number
  readonly seal: Seal
  readonly time: ClusterTime
}

export class RecordWriter {
  readonly #author: MemberId
  readonly #seal: Seal
  readonly #time: ClusterTime
  #clock = new HybridClock()
  #counter: number

  constructor(init: RecordWriterInit) {
    this.#time = init.time
    this.#author = init.self
    this.#seal = init.seal
    this.#counter = init.epoch * numbersPerEpoch + (init.salt ?? 0)
  }

  write(key: string, body: Value, replaces: Dot | null, now: Millis): ReplicaRecord {
    return this.writeAt(this.stamp(now), { key, body, replaces })
  }

  writeAt(
    stamp: Stamp,
    { key, body, replaces }: Pick<ReplicaRecord, 'key' | 'body' | 'replaces'>,
  ): ReplicaRecord {
    const counter = this.#counter + 1
    invariant(
      Number.isSafeInteger(counter),
      `the number of the next record of this member, ${counter}, is too large to be different from the last`,
    )
    this.#counter = counter
    const fields = {
      author: this.#author,
      counter,
      key: internedIfShared(key),
      stamp,
      replaces,
      body,
    }
    return signRecord(inReadForm(fields), this.#seal)
  }

  /** To be called for each record that this member takes in, whoever wrote it. */
  observe(record: ReplicaRecord): void {
    this.#clock.observe(record.stamp)
    if (record.author === this.#author) this.#counter = Math.max(this.#counter, record.counter)
  }

  /** Has seen the time that another writer has seen. */
  adopt(other: RecordWriter): void {
    this.#clock.observe(other.lastStamp)
  }

  /** The greatest stamp that was used or seen. */
  get lastStamp(): Stamp {
    return this.#clock.last
  }

  /** Forgets that greater stamps than this were seen. They came from a clock that was wrong. */
  returnTo(stamp: Stamp): void {
    this.#clock = new HybridClock()
    this.#clock.observe(stamp)
  }

  /** A stamp that is greater than all that this member has seen. */
  stamp(now: Millis): Stamp {
    return this.#clock.tick(this.#time.at(now))
  }
}
