/**
 * Makes this member's records. Each has a dot that was never used before and, unless the caller knows better, a stamp
 * that is greater than that of every record this member has seen.
 *
 * The counters of a key only grow. Status records have a sequence of their own, so that all other writes have
 * consecutive counters and form few ranges in the causal context. A counter that was used twice there would make a
 * live write look superseded. So that sequence moves to a fresh place whenever the node may run from a copy.
 */

import type { ClusterTime } from '../base/cluster-time.ts'
import { hashText } from '../base/hash.ts'
import { epochOf, type MemberId, type Millis, numbersPerEpoch, type Stamp } from '../base/id.ts'
import { internedIfShared } from '../base/interned.ts'
import { invariant } from '../base/invariant.ts'
import type { Seal } from '../base/seal.ts'
import type { Value } from '../base/value.ts'
import { isNodeStatus } from '../records/kinds.ts'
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

/** Counters that this life has used: those after `base`, up to `last`. */
interface Sequence {
  readonly base: number
  last: number
}

const statusOffset = numbersPerEpoch / 4
const sequencesKept = 64

export class RecordWriter {
  /** The first stamp that this life has given. */
  firstStamp: Stamp | undefined
  readonly #author: MemberId
  readonly #seal: Seal
  readonly #time: ClusterTime
  #clock = new HybridClock()
  #status: Sequence
  #main: Sequence
  /** The next write begins a new main sequence in this epoch. */
  #nextEpoch: number | undefined
  #ended: readonly Sequence[] = []

  constructor(init: RecordWriterInit) {
    this.#time = init.time
    this.#author = init.self
    this.#seal = init.seal
    const base = init.epoch * numbersPerEpoch + (init.salt ?? 0)
    this.#main = { base, last: base }
    this.#status = { base: base + statusOffset, last: base + statusOffset }
    if (init.epoch > 1) this.#nextEpoch = init.epoch
  }

  write(
    key: string,
    body: Value,
    replaces: Dot | null,
    now: Millis,
    shard?: number,
  ): ReplicaRecord {
    return this.writeAt(this.stamp(now), { key, body, replaces, shard })
  }

  writeAt(
    stamp: Stamp,
    { key, body, replaces, shard }: Pick<ReplicaRecord, 'key' | 'body' | 'replaces' | 'shard'>,
  ): ReplicaRecord {
    const sequence = isNodeStatus(key) ? this.#status : this.#mainSequence(stamp)
    const counter = sequence.last + 1
    invariant(
      Number.isSafeInteger(counter),
      `the number of the next record of this member, ${counter}, is too large to be different from the last`,
    )
    sequence.last = counter
    const fields = {
      author: this.#author,
      counter,
      key: internedIfShared(key),
      stamp,
      replaces,
      body,
      ...(shard !== undefined && { shard }),
    }
    return signRecord(inReadForm(fields), this.#seal)
  }

  /** To be called for each record that this member takes in, whoever wrote it. */
  observe(record: ReplicaRecord): void {
    this.#clock.observe(record.stamp)
    if (record.author !== this.#author) return
    const { key, counter } = record
    if (isNodeStatus(key)) {
      if (counter > this.#status.last) this.#status = this.#follow(this.#status, counter)
    } else if (this.#nextEpoch !== undefined || counter > this.#main.last)
      this.#nextEpoch = Math.max(this.#nextEpoch ?? 0, epochOf(counter) + 1)
  }

  /** The machine may have resumed from a snapshot of its memory, so the next counters may have been used. */
  renumber(): void {
    this.#nextEpoch ??= epochOf(this.#main.last) + 1
  }

  /** Whether this life has made the record, which must be one of this member. */
  hasWritten({ counter }: Dot): boolean {
    const sequences = [this.#main, this.#status, ...this.#ended]
    return sequences.some(({ base, last }) => base < counter && counter <= last)
  }

  #mainSequence(stamp: Stamp): Sequence {
    if (this.#nextEpoch === undefined) return this.#main
    const place = hashText(`${this.#main.last} ${stamp} ${this.lastStamp}`) % statusOffset
    this.#main = this.#follow(this.#main, this.#nextEpoch * numbersPerEpoch + place)
    this.#nextEpoch = undefined
    return this.#main
  }

  #follow(ended: Sequence, base: number): Sequence {
    if (ended.last > ended.base) this.#ended = [...this.#ended, ended].slice(-sequencesKept)
    return { base, last: base }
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
    const stamp = this.#clock.tick(this.#time.at(now))
    this.firstStamp ??= stamp
    return stamp
  }
}
