/**
 * Knows which authors hold much of a replica. Values and deletions are counted apart, so that an author who has written
 * all that it may can still delete it.
 *
 * A count for each author would take too much memory in a simulation of thousands of members. So all records are
 * counted anew, but only when enough has changed for an author to have come near its limit.
 */
import type { MemberId } from '../../base/id.ts'
import type { ReplicaRecord } from './record.ts'

/** What some records take of a replica. */
export interface Use {
  records: number
  weight: number
}

/**
 * A member stops writing for its clients at the first of these parts of a replica, and the others refuse its records at
 * the second. The gap has room for the records of its tasks, and for the error of a count.
 */
export const shareMax = { written: 0.24, taken: 0.28 } as const
/** Each job and task of a framework leaves deletions for a day. So a member may write more of those, 108,000. */
const deletionCounts = 2 / 3
/** A count may be out of date by this part of a replica. That is 3,000 changes for 300,000 records to look at. */
const countedEvery = 0.01

export interface SharesInit {
  held(): Iterable<ReplicaRecord>
  weightOf(record: ReplicaRecord): number
  partOf(use: Use): number
}

export class Shares {
  readonly #init: SharesInit
  #large: ReadonlyMap<string, number> = none
  #untilCount: number = shareMax.written

  constructor(init: SharesInit) {
    this.#init = init
  }

  adopt(other: Shares): void {
    this.#large = other.#large
    this.#untilCount = other.#untilCount
  }

  noteChange(weight: number): void {
    this.#untilCount -= this.#init.partOf({ records: 1, weight })
  }

  /** Returns the part of the replica that the author's values or deletions take, or 0 if that is not much. */
  of(author: MemberId, isDeletion: boolean): number {
    if (this.#untilCount <= 0) this.#count()
    return this.#large.size === 0 ? 0 : (this.#large.get(nameOf(author, isDeletion)) ?? 0)
  }

  #count(): void {
    const { held, weightOf, partOf } = this.#init
    const uses = new Map<string, Use>()
    for (const record of held()) {
      const name = nameOf(record.author, record.body === null)
      const use = uses.get(name) ?? { records: 0, weight: 0 }
      const counts = record.body === null ? deletionCounts : 1
      use.records += counts
      use.weight += counts * weightOf(record)
      uses.set(name, use)
    }
    const parts = [...uses].map(([name, use]) => [name, partOf(use)] as const)
    const largest = parts.reduce((most, [, part]) => Math.max(most, part), 0)
    this.#large = new Map(parts.filter(([, part]) => part >= shareMax.written))
    this.#untilCount = Math.max(countedEvery, shareMax.written - largest)
  }
}

const none: ReadonlyMap<string, number> = new Map()

function nameOf(author: MemberId, isDeletion: boolean): string {
  return isDeletion ? `${author} deletions` : author
}
