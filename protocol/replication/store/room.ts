/**
 * Decides for which records of others a replica has room, so that one author cannot take it all.
 *
 * No author has a limit while there is room, because all jobs of a cluster may be submitted to one node. A replica
 * that is full refuses those who hold a good part of it, and has a reserve for all others. Records that this version
 * cannot read have much less room: only a later version writes them, and only until all are upgraded.
 */
import type { MemberId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { weightOf } from '../../base/memory.ts'
import { sharedOfRecord } from '../../base/sharing.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { Value } from '../../base/value.ts'
import { kindOf } from '../../records/kinds.ts'
import type { ReplicaRecord } from './record.ts'

export type RoomLimits = {
  readonly [name in 'records' | 'replicaWeight' | 'unreadableWeight']: number
}

/** A full replica takes a tenth more, from authors who hold less than a quarter of it. */
const reserve = 0.1
const largePart = 0.25

const measure = sharedOfRecord((record: ReplicaRecord) => {
  const kind = kindOf(record.key)
  const isReadable = kind !== undefined && (record.body === null || !!kind.read(record.body))
  return { weight: weightOf(record as unknown as Value), isReadable }
})

interface Use {
  records: number
  weight: number
}

export class Room {
  readonly #held: () => Iterable<ReplicaRecord>
  readonly #max: RoomLimits
  #all: Use = { records: 0, weight: 0 }
  #unreadable = 0
  readonly #unreadableBy = new SparseMap<MemberId, number>()
  /** Only a replica that has been full counts by author. A simulation could not afford that for each member. */
  #byAuthor: Map<MemberId, Use> | undefined

  constructor(held: () => Iterable<ReplicaRecord>, max: RoomLimits = limits) {
    this.#held = held
    this.#max = max
  }

  adopt(other: Room): void {
    this.#all = { ...other.#all }
    this.#unreadable = other.#unreadable
    this.#unreadableBy.clear()
    for (const [author, weight] of other.#unreadableBy) this.#unreadableBy.set(author, weight)
    this.#byAuthor = undefined
  }

  /** Notes that the record has come, or with -1 that it has gone. */
  note(record: ReplicaRecord, sign: 1 | -1): void {
    const { weight, isReadable } = measure(record)
    add(this.#all, weight, sign)
    if (this.#byAuthor !== undefined) addTo(this.#byAuthor, record.author, weight, sign)
    if (isReadable) return
    this.#unreadable += sign * weight
    const own = (this.#unreadableBy.get(record.author) ?? 0) + sign * weight
    if (own > 0) this.#unreadableBy.set(record.author, own)
    else this.#unreadableBy.delete(record.author)
  }

  admits(record: ReplicaRecord): boolean {
    if (!this.#admitsUnreadable(record)) return false
    const used = this.#partOf(this.#all)
    if (used < 1) return true
    if (used >= 1 + reserve) return false
    this.#byAuthor ??= this.#countByAuthor()
    const own = this.#byAuthor.get(record.author)
    return own === undefined || this.#partOf(own) < largePart
  }

  #admitsUnreadable(record: ReplicaRecord): boolean {
    const { unreadableWeight: max } = this.#max
    if (this.#unreadable < max) return true
    const own = this.#unreadableBy.get(record.author) ?? 0
    return (own < max && this.#unreadable < 2 * max) || measure(record).isReadable
  }

  #partOf({ records, weight }: Use): number {
    return Math.max(records / this.#max.records, weight / this.#max.replicaWeight)
  }

  #countByAuthor(): Map<MemberId, Use> {
    const uses = new Map<MemberId, Use>()
    for (const record of this.#held()) addTo(uses, record.author, measure(record).weight, 1)
    return uses
  }
}

function add(use: Use, weight: number, sign: number): void {
  use.records += sign
  use.weight += sign * weight
}

function addTo(uses: Map<MemberId, Use>, author: MemberId, weight: number, sign: number): void {
  const use = uses.get(author) ?? { records: 0, weight: 0 }
  add(use, weight, sign)
  if (use.records > 0) uses.set(author, use)
  else uses.delete(author)
}
