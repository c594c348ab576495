/**
 * Knows which authors hold much of a replica. Each has one share for its values and its deletions, and a record takes
 * as much of it as it takes of an agent's memory.
 *
 * An agent has a count for each author. That would take too much memory in a simulation of thousands of members, so
 * there only large authors have one. All records are counted anew when the others have written so much that one of them
 * may be near its limit. That has to be rare, because it takes half a second for 80,000 records.
 */

import type { MemberId } from '../../base/id.ts'
import { areRecordsShared } from '../../base/sharing.ts'
import type { ReplicaRecord } from './record.ts'

/** From this part of a share on, the count of an author is exact. Nothing is decided by less. */
const exactFrom = 0.65
/**
 * The indexes of the replica and of the journal were measured at 770 to 880 bytes for each record. The rest is for
 * garbage: a collection takes longer with more records, and a flood goes on meanwhile.
 */
export const indexWeight = 1200
/** An author is large from this part of a share on. The fullest replica has room for fewer than 300 of them. */
const largeFrom = 0.05

/** If a count finds at most so many authors, each keeps its count, and no other is needed. */
const fewAuthors = 1024

export interface SharesInit {
  /** One share holds so many bytes. */
  readonly size: number
  held(): Iterable<ReplicaRecord>
  weightOf(record: ReplicaRecord): number
}

export class Shares {
  readonly #init: SharesInit
  /** This has the bytes of each large author. */
  #large: Map<MemberId, number> | undefined
  /** None of the other authors has more bytes than this. */
  #othersMax = 0
  #countsAll: boolean

  constructor(init: SharesInit) {
    this.#init = init
    this.#countsAll = !areRecordsShared()
    if (this.#countsAll) this.#large = new Map()
  }

  adopt(other: Shares): void {
    this.#large = other.#large && new Map(other.#large)
    this.#othersMax = other.#othersMax
    this.#countsAll = other.#countsAll
  }

  /** Notes that a record has come, or with -1 that it has gone. */
  note(author: MemberId, weight: number, sign: 1 | -1): void {
    const change = sign * (weight + indexWeight)
    const held = this.#large?.get(author) ?? (this.#countsAll ? 0 : undefined)
    if (held === undefined) this.#othersMax += Math.max(0, change)
    else if (held + change === 0) this.#large!.delete(author)
    else this.#large!.set(author, held + change)
  }

  /** Returns the part of its share that the author's records take, or perhaps 0 if that is not much. */
  of(author: MemberId): number {
    const { size } = this.#init
    if (this.#othersMax >= exactFrom * size) this.#count()
    return (this.#large?.get(author) ?? 0) / size
  }

  #count(): void {
    const { held, weightOf, size } = this.#init
    const all = new Map<MemberId, number>()
    for (const record of held())
      all.set(record.author, (all.get(record.author) ?? 0) + weightOf(record) + indexWeight)
    this.#countsAll = all.size <= fewAuthors
    const least = this.#countsAll ? 0 : largeFrom * size
    this.#large = new Map([...all].filter(([, bytes]) => bytes >= least))
    this.#othersMax = least
  }
}
