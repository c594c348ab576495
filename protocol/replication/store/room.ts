/**
 * Decides for which records a replica has room, so that one author cannot take it all.
 *
 * Each author has a share of it (shares.ts), which is enough to submit 10,000 jobs to one node. Records
 * that this version cannot read have much less room: only a later version writes them, and only until all are upgraded.
 *
 * Replicas stay different while one refuses a record. So peers enforce only the share, which an author can keep by
 * itself. The limit of the whole replica only stops new writes, because nobody sees all sides of a network partition.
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

/** Tests and simulations lower some limits, so that they are soon reached. */
export function roomLimitsOf(lowered: {
  readonly shareWeight?: number | undefined
  readonly recordsMax?: number | undefined
}): RoomLimits {
  const { replicaWeight, unreadableWeight } = limits
  const { shareWeight = limits.shareWeight, recordsMax = limits.records } = lowered
  return { records: recordsMax, replicaWeight, shareWeight, unreadableWeight }
}

/**
 * At these parts of its share, and of the whole replica, a member stops each class of writes. The rest of the share is
 * for the keys that exist once per member or cluster. Deletions must go on in a replica of any size, or it stays full.
 */
const writtenUpTo = {
  value: { share: 0.875, all: 1 },
  instance: { share: 0.92, all: 1.03 },
  finding: { share: 0.95, all: 1.05 },
  replacement: { share: 0.96, all: 1.06 },
  control: { share: 0.97, all: 1.07 },
  deletion: { share: 0.98, all: Number.POSITIVE_INFINITY },
} as const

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

function weightInShares(records: readonly ReplicaRecord[]): number {
  return records.reduce((sum, record) => sum + indexWeight + measure(record).inShare, 0)
}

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

  admits(record: ReplicaRecord): boolean {
    // These free room, and each member has one of each.
    if (isOwnTrim(record) || isOwnKeptList(record)) return true
    return this.#shares.of(record.author) < 1 && this.#admitsUnreadable(record)
  }

  /**
   * Whether the records take no more room than those that they displace. Shares do not matter then: two authors may
   * each have replaced the records that fill the other's share here.
   */
  admitsInPlaceOf(records: readonly ReplicaRecord[], displaced: readonly ReplicaRecord[]): boolean {
    if (weightInShares(records) > weightInShares(displaced)) return false
    return records.every((record) => this.#admitsUnreadable(record))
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
