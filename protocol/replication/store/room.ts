/**
 * Decides for which records a replica has room, so that one author cannot take it all.
 *
 * Each author has a share of it (shares.ts), which is enough to submit 10,000 jobs to one node. Records
 * that this version cannot read have much less room: only a later version writes them, and only until all are upgraded.
 *
 * Replicas stay different while one refuses a record. So an author stops adding records before its peers refuse them.
 */
import type { MemberId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { weightOf } from '../../base/memory.ts'
import { factOfRecord } from '../../base/sharing.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { Value } from '../../base/value.ts'
import { kindOf, kinds } from '../../records/kinds.ts'
import { reservedWeight } from '../../records/reserved-weight.ts'
import type { WriteClass } from '../../records/write-class.ts'
import type { ReplicaRecord } from './record.ts'
import { indexWeight, Shares } from './shares.ts'

export type RoomLimits = {
  readonly [name in 'records' | 'replicaWeight' | 'shareWeight' | 'unreadableWeight']: number
}

/**
 * At these parts of its share, and of the whole replica, a member stops each class of writes. The rest of the share is
 * for the keys that exist once per member or cluster. The rest of the replica is also for concurrent writes.
 */
const writtenUpTo = {
  value: { share: 0.875, all: 1 },
  instance: { share: 0.92, all: 1.03 },
  finding: { share: 0.95, all: 1.05 },
  replacement: { share: 0.96, all: 1.06 },
  control: { share: 0.97, all: 1.07 },
  deletion: { share: 0.98, all: 1.15 },
} as const

/** At these parts of the whole replica, or at a whole share, a member refuses records that add to it. */
const takenUpTo = { value: 1.1, deletion: 1.2 } as const

/** At 1, a member refuses values from its clients. */
export interface Used {
  /** Of the share of one author. */
  readonly share: number
  /** Of the whole replica. */
  readonly all: number
}

export type Full = 'replica-full' | 'share-full'

/** A record without its key and body: two dots, a stamp and a signature. */
const envelopeWeight = 700

/** Estimates how much of a share the writes will take. */
export function weightOfWrites(writes: readonly Pick<ReplicaRecord, 'key' | 'body'>[]): number {
  let weight = 0
  for (const { key, body } of writes)
    weight += indexWeight + envelopeWeight + key.length + weightOf(body)
  return weight
}

const measure = factOfRecord((record: ReplicaRecord) => {
  const kind = kindOf(record.key)
  const isReadable = kind !== undefined && (record.body === null || !!kind.read(record.body))
  const weight = weightOf(record as unknown as Value)
  const inShare = Math.max(weight, reservedWeight(record.key, record.body))
  return { weight, inShare, isReadable }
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
      weightOf: (record) => measure(record).inShare,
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
    const { weight, inShare, isReadable } = measure(record)
    this.#all.records += sign
    this.#all.weight += sign * weight
    this.#shares.note(record.author, inShare, sign)
    if (isReadable) return
    this.#unreadable += sign * weight
    const own = (this.#unreadableBy.get(record.author) ?? 0) + sign * weight
    if (own > 0) this.#unreadableBy.set(record.author, own)
    else this.#unreadableBy.delete(record.author)
  }

  get hasUnreadable(): boolean {
    return this.#unreadable > 0
  }

  /** `displaced` is the version that the record would push out. A limit refuses only what grows beyond it. */
  admits(record: ReplicaRecord, displaced?: ReplicaRecord): boolean {
    // These free room, and each member has one of each.
    if (isOwnTrim(record) || isOwnKeptList(record)) return true
    return (
      this.#fitsReplica(record, displaced) &&
      this.#fitsShare(record, displaced) &&
      this.#admitsUnreadable(record)
    )
  }

  /** Says why a member may not make such a write. `weight` is that of its records which are not held yet. */
  refusalOf(self: MemberId, kind: WriteClass, weight = 0): Full | undefined {
    const { share, all } = writtenUpTo[kind]
    if (this.#usedPart() >= all) return 'replica-full'
    const used = this.#shares.of(self) + weight / this.#max.shareWeight
    return used >= share ? 'share-full' : undefined
  }

  usedBy(author: MemberId): Used {
    return { share: this.#shares.of(author) / writtenUpTo.value.share, all: this.#usedPart() }
  }

  #fitsReplica(record: ReplicaRecord, displaced: ReplicaRecord | undefined): boolean {
    const upTo = takenUpTo[record.body === null ? 'deletion' : 'value']
    if (displaced === undefined) return this.#usedPart() < upTo
    if (this.#all.weight / this.#max.replicaWeight < upTo) return true
    return measure(record).weight <= measure(displaced).weight
  }

  #fitsShare(record: ReplicaRecord, displaced: ReplicaRecord | undefined): boolean {
    if (this.#shares.of(record.author) < 1) return true
    if (displaced?.author !== record.author) return false
    return measure(record).inShare <= measure(displaced).inShare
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
