/**
 * A base names the versions of some keys on which a decision rests. Keys that are decided together form a scope: all
 * records that users write of one job, or else a single key.
 */
import { canonicalLength } from '../base/bytes.ts'
import type { MemberId, Millis, Stamp } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import type { Value } from '../base/value.ts'
import type { Batch, Version } from '../contract/coordination.ts'
import { belongsToJob } from '../records/document.ts'
import { kindOf, kinds } from '../records/kinds.ts'
import type { Replica } from '../replication/replica.ts'
import {
  compareRecords,
  type Dot,
  isSameDot,
  type ReplicaRecord,
} from '../replication/store/record.ts'

export type Base = readonly Version[]

export interface Scope {
  /** It chooses the arbiters. That of a job is its id, so its steward is one of them. */
  readonly name: string
  readonly keys: readonly string[]
}

const kindsOfJob = [kinds.spec, kinds.count, kinds.pause, kinds.promotion, kinds.cancellation]

export function scopeOf(key: string): Scope {
  const job = jobOf(key)
  if (job === undefined) return { name: `/${key}`, keys: [key] }
  return { name: job, keys: [...kindsOfJob.map((kind) => kind.key(job)), kinds.document.key(job)] }
}

function jobOf(key: string): string | undefined {
  if (kindOf(key) !== kinds.document)
    return kindsOfJob.find((kind) => kind.isKindOf(key))?.idsOf(key)[0]
  const [name] = kinds.document.idsOf(key)
  return belongsToJob(name) ? name : undefined
}

/** Both are of one scope. */
export function isSameBase(a: Base, b: Base): boolean {
  return a.every(({ newest }, i) => {
    const other = b[i]?.newest
    return newest && other ? isSameDot(newest, other) : newest === other
  })
}

/** Compares bases with a replica. */
export class Bases {
  readonly #replica: Replica
  readonly #oldUpTo: () => Stamp

  /** Other nodes may have removed the tombstones up to `oldUpTo`, so those count as no record. */
  constructor(replica: Replica, oldUpTo: () => Stamp) {
    this.#replica = replica
    this.#oldUpTo = oldUpTo
  }

  of(keys: readonly string[]): Base {
    return keys.map((key) => {
      const record = this.#replica.get(key)
      if (record === undefined) return { key }
      return {
        key,
        newest: { stamp: record.stamp, author: record.author, counter: record.counter },
        ...(record.body !== null && { hasValue: true }),
      }
    })
  }

  recordsOf(base: Base): ReplicaRecord[] {
    return base.map(({ key }) => this.#replica.get(key)).filter((record) => record !== undefined)
  }

  /** Returns the records of the replica that are newer than the base. */
  newerThan(base: Base): ReplicaRecord[] {
    return this.recordsOf(base.filter((version) => this.#hasNewer(version)))
  }

  isSuperseded(base: Base): boolean {
    return base.some((version) => this.#hasNewer(version) || this.#isDeleted(version))
  }

  /** Tells the member which values of its base were deleted long ago. Returns true if there are any. */
  reportDeleted(to: MemberId, base: Base, now: Millis): boolean {
    const deleted = base.filter((version) => !this.#hasNewer(version) && this.#isDeleted(version))
    for (const { key, newest } of deleted) this.#replica.reportSuperseded(to, key, newest!, now)
    return deleted.length > 0
  }

  /** Whether the replica lacks a record of the base. */
  lacks(base: Base): boolean {
    return base.some(({ key, newest, hasValue }) => {
      if (newest === undefined) return false
      const record = this.#replica.get(key)
      if (record === undefined) return hasValue === true || newest.stamp > this.#oldUpTo()
      return compareRecords(record, newest) < 0
    })
  }

  /** Whether all the records are new to the replica, and it would have exactly the base with them. */
  wouldLeadTo(records: readonly ReplicaRecord[], base: Base): boolean {
    let named = 0
    for (const { key, newest } of base) {
      const held = this.#replica.get(key)
      const added = records.find((record) => record.key === key)
      if (added && held && compareRecords(added, held) <= 0) return false
      const next = added ?? held
      if (next && newest ? !isSameDot(next, newest) : next !== newest) return false
      if (added) named++
    }
    return named === records.length
  }

  /** Whether one of the records is newer than the replica's. That happens if the replica has rejected it. */
  lacksAnyOf(records: readonly ReplicaRecord[]): boolean {
    return records.some((record) => this.#isNewer(record, this.of([record.key])[0]!))
  }

  /** Whether the write is the newest of its key or was replaced, and no other write has replaced the same version. */
  isInHistory(write: Dot & { readonly key: string }): boolean {
    const versions = this.#replica.versions(write.key)
    const replacing = (dot: Dot | null): number =>
      versions.filter(({ replaces }) =>
        replaces && dot ? isSameDot(replaces, dot) : replaces === dot,
      ).length
    const own = versions.find((each) => isSameDot(each, write))
    if (own !== undefined && replacing(own.replaces) > 1) return false
    return (own !== undefined && own === versions[0]) || replacing(write) > 0
  }

  /** Whether the replica has, or had, one of the records. Nobody publishes them before they are chosen. */
  hasSeenAnyOf(records: readonly ReplicaRecord[]): boolean {
    return records.some((record) =>
      this.#replica
        .versions(record.key)
        .some(
          (held) =>
            isSameDot(held, record) || (held.replaces !== null && isSameDot(held.replaces, record)),
        ),
    )
  }

  /**
   * Whether a deletion has followed the batch although nothing supersedes its base: the tombstone is old, or only the
   * causal context remembers it.
   */
  isObsolete({ base, records }: Batch): boolean {
    if (!this.areOld(records)) return false
    return records.some((record) => {
      if (this.#replica.isSuperseded(record.key, record)) return true
      const held = base.some(({ key }) => key === record.key) && this.#replica.get(record.key)
      return held && held.body === null && compareRecords(held, record) > 0
    })
  }

  /** Whether a tombstone of their age would count as no record. */
  areOld(records: readonly ReplicaRecord[]): boolean {
    return records.every(({ stamp }) => stamp <= this.#oldUpTo())
  }

  #isDeleted({ key, newest, hasValue }: Version): boolean {
    return hasValue === true && newest !== undefined && this.#replica.isSuperseded(key, newest)
  }

  #hasNewer(version: Version): boolean {
    const record = this.#replica.get(version.key)
    return record !== undefined && this.#isNewer(record, version)
  }

  #isNewer(record: ReplicaRecord, { newest }: Version): boolean {
    if (newest !== undefined) return compareRecords(record, newest) > 0
    return record.body !== null || record.stamp > this.#oldUpTo()
  }
}

/** The other fields of a message take less than this: a base, a voter list and a ballot. */
const envelopeBytes = 16 * 1024

export function fitInOneMessage(records: readonly ReplicaRecord[]): boolean {
  const bytes = records.reduce((sum, each) => sum + canonicalLength(each as unknown as Value), 0)
  return bytes <= limits.messageBytes - envelopeBytes
}

/** Returns as many of the records as fit in one message. Gossip brings the others. */
export function fitting(records: readonly ReplicaRecord[]): ReplicaRecord[] {
  const first = [...records]
  while (!fitInOneMessage(first)) first.length = Math.floor(first.length / 2)
  return first
}
