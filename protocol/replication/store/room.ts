/**
 * Decides for which records a replica has room, so that one author cannot take it all.
 *
 * Each author has a share of it (shares.ts), which is enough to submit 10,000 jobs to one node. Records
 * that this version cannot read have much less room: only a later version writes them, and only until all are upgraded.
 */
import type { MemberId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { weightOf } from '../../base/memory.ts'
import { factOfRecord } from '../../base/sharing.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { Value } from '../../base/value.ts'
import { kindOf, kinds } from '../../records/kinds.ts'
import type { ReplicaRecord } from './record.ts'
import { Shares, shareFullAt } from './shares.ts'

export type RoomLimits = {
  readonly [name in 'records' | 'replicaWeight' | 'shareWeight' | 'unreadableWeight']: number
}

/** A `control` is a small write by which people steer the cluster, such as a drain. */
export type WriteClass = 'value' | 'control' | 'deletion'

/** At 1, a member refuses values from its clients. */
export interface Used {
  /** Of the share of one author. */
  readonly share: number
  /** Of the whole replica. */
  readonly all: number
}

export type Full = 'replica-full' | 'share-full'

/** How full a replica may be. Members can go on when clients cannot, and records can be deleted even then. */
const fullAt = {
  value: { written: 1, taken: 1.1 },
  control: { written: 1.05, taken: 1.1 },
  deletion: { written: 1.15, taken: 1.2 },
} as const

const measure = factOfRecord((record: ReplicaRecord) => {
  const kind = kindOf(record.key)
  const isReadable = kind !== undefined && (record.body === null || !!kind.read(record.body))
  return { weight: weightOf(record as unknown as Value), isReadable }
})

export class Room {
  readonly #shares: Shares
  readonly #max: RoomLimits
  #all = { records: 0, weight: 0 }
  #unreadable = 0
  readonly #unreadableBy = new SparseMap<MemberId, number>()

  constructor(held: () => Iterable<ReplicaRecord>, max: RoomLimits = limits) {
    this.#shares = new Shares({
      size: max.shareWeight,
      held,
      weightOf: (record) => measure(record).weight,
    })
    this.#max = max
  }

  adopt(other: Room): void {
    this.#all = { ...other.#all }
    this.#unreadable = other.#unreadable
    this.#unreadableBy.clear()
    for (const [author, weight] of other.#unreadableBy) this.#unreadableBy.set(author, weight)
    this.#shares.adopt(other.#shares)
  }

  /** Notes that the record has come, or with -1 that it has gone. */
  note(record: ReplicaRecord, sign: 1 | -1): void {
    const { weight, isReadable } = measure(record)
    this.#all.records += sign
    this.#all.weight += sign * weight
    this.#shares.note(record.author, weight, sign)
    if (isReadable) return
    this.#unreadable += sign * weight
    const own = (this.#unreadableBy.get(record.author) ?? 0) + sign * weight
    if (own > 0) this.#unreadableBy.set(record.author, own)
    else this.#unreadableBy.delete(record.author)
  }

  get hasUnreadable(): boolean {
    return this.#unreadable > 0
  }

  admits(record: ReplicaRecord): boolean {
    // These free room, and each member has one of each.
    if (isOwnTrim(record) || isOwnKeptList(record)) return true
    const full = this.#fullFor('taken', record.author, record.body === null ? 'deletion' : 'value')
    return full === undefined && this.#admitsUnreadable(record)
  }

  /** Says why a member may not write this for a client. It has to stop before the others refuse its records. */
  refusalOf(self: MemberId, kind: WriteClass): Full | undefined {
    return this.#fullFor('written', self, kind)
  }

  usedBy(author: MemberId): Used {
    return { share: this.#shares.of(author) / shareFullAt.value.written, all: this.#usedPart() }
  }

  #fullFor(use: 'written' | 'taken', author: MemberId, kind: WriteClass): Full | undefined {
    if (this.#usedPart() >= fullAt[kind][use]) return 'replica-full'
    return this.#shares.of(author) >= shareFullAt[kind][use] ? 'share-full' : undefined
  }

  #admitsUnreadable(record: ReplicaRecord): boolean {
    const { unreadableWeight: max } = this.#max
    if (this.#unreadable < max) return true
    const own = this.#unreadableBy.get(record.author) ?? 0
    return (own < max && this.#unreadable < 2 * max) || measure(record).isReadable
  }

  #usedPart(): number {
    const { records, weight } = this.#all
    return Math.max(records / this.#max.records, weight / this.#max.replicaWeight)
  }
}

/** Its body is one number, so a large one is not what it claims to be. */
const trimWeightMax = 2048

function isOwnTrim(record: ReplicaRecord): boolean {
  if (!kinds.trim.isKindOf(record.key) || record.key !== kinds.trim.key(record.author)) return false
  return measure(record).weight <= trimWeightMax
}

function isOwnKeptList(record: ReplicaRecord): boolean {
  if (!kinds.kept.isKindOf(record.key) || record.key !== kinds.kept.key(record.author)) return false
  return measure(record).isReadable
}
