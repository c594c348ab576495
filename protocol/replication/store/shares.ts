/**
 * Knows which authors hold much of a replica. Each has one share for its values and its deletions, and a record takes
 * as much of it as it takes of an agent's memory.
 *
 * A count for each author would take too much memory in a simulation of thousands of members. So all records are
 * counted anew, but only when enough has changed for an author to have come near its limit.
 */
import type { MemberId } from '../../base/id.ts'
import type { ReplicaRecord } from './record.ts'

/**
 * At these parts of its share a member stops writing for its clients, and the others refuse its records. It can still
 * delete when it cannot write. The last gap has room for the records of its tasks, and for the error of a count.
 */
export const shareFullAt = {
  value: { written: 0.78, taken: 1 },
  deletion: { written: 0.9, taken: 1 },
} as const
const nearlyFull = shareFullAt.value.written
/** The indexes of the replica and of the journal were measured at 770 to 880 bytes for each record. */
const indexWeight = 850
/** A count may be out of date by this part of a share. That is 2,500 small changes for 300,000 records to look at. */
const countedEvery = 0.03

export interface SharesInit {
  /** One share holds so many bytes. */
  readonly size: number
  held(): Iterable<ReplicaRecord>
  weightOf(record: ReplicaRecord): number
}

export class Shares {
  readonly #init: SharesInit
  #large: ReadonlyMap<MemberId, number> = none
  #untilCount: number = nearlyFull

  constructor(init: SharesInit) {
    this.#init = init
  }

  adopt(other: Shares): void {
    this.#large = other.#large
    this.#untilCount = other.#untilCount
  }

  noteChange(weight: number): void {
    this.#untilCount -= this.#partOf(weight)
  }

  /** Returns the part of its share that the author's records take, or 0 if that is not much. */
  of(author: MemberId): number {
    if (this.#untilCount <= 0) this.#count()
    return this.#large.get(author) ?? 0
  }

  #count(): void {
    const { held, weightOf } = this.#init
    const parts = new Map<MemberId, number>()
    let largest = 0
    for (const record of held()) {
      const part = (parts.get(record.author) ?? 0) + this.#partOf(weightOf(record))
      parts.set(record.author, part)
      largest = Math.max(largest, part)
    }
    this.#large = new Map([...parts].filter(([, part]) => part >= nearlyFull))
    this.#untilCount = Math.max(countedEvery, nearlyFull - largest)
  }

  #partOf(weight: number): number {
    return (weight + indexWeight) / this.#init.size
  }
}

const none: ReadonlyMap<MemberId, number> = new Map()
