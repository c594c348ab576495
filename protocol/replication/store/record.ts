/**
 * A record is one write of the replicated state. It never changes once it is made, and its dot names it.
 *
 * A key keeps its newest `versionsKept(key)` records, in the order of (stamp, author, counter), and the newest one is
 * the key's value. To keep the k greatest of a union is associative, commutative and idempotent: members that have
 * seen the same writes hold the same bytes, in whatever order the writes came. A shared key keeps several versions,
 * so that a concurrent write that lost can still be shown. An owned key has one author, whose writes are never
 * concurrent, and keeps one. The rejected alternative, a version vector for each key, costs a vector on every record
 * and says no more.
 *
 * Where the versions of a key are joined, the newest one of each author comes before all others. This keeps the laws: a
 * record can lose this place to a newer one, and never gets it back.
 *
 * Which keys there are, and who may write them, is in records/kinds.ts.
 */
import { compareText, type MemberId, type Stamp } from '../../base/id.ts'
import { areRecordsShared } from '../../base/sharing.ts'
import type { Value } from '../../base/value.ts'
import { kindOf } from '../../records/kinds.ts'

export interface Dot {
  readonly author: MemberId
  /**
   * epoch × 2^32 + salt + a count (record-writer.ts). No two writes have the same one, not even after a crash that
   * lost some of them.
   */
  readonly counter: number
}

export interface ReplicaRecord extends Dot {
  readonly key: string
  readonly stamp: Stamp
  /** The write that was the key's value for the author; null where the key had none, and on owned keys. */
  readonly replaces: Dot | null
  /** null for a tombstone, which says that the key was deleted. */
  readonly body: Value
  /** The hash of its job, if the record is sharded (protocol/shards/). Then it is not gossiped or compared. */
  readonly shard?: number | undefined
  /** Made by the author, over the canonical bytes of all other fields. */
  readonly signature: Uint8Array
}

export type Stamped = Dot & Pick<ReplicaRecord, 'stamp'>

export function dotOf({ author, counter }: Dot): Dot {
  return { author, counter }
}

export function dotName(dot: Dot): string {
  return `${dot.author}:${dot.counter}`
}

export function isSameDot(a: Dot, b: Dot): boolean {
  return a.counter === b.counter && a.author === b.author
}

/** A total order of the writes of one key, the same on every member. The greatest write wins. */
export function compareRecords(a: Stamped, b: Stamped): number {
  return a.stamp - b.stamp || compareText(a.author, b.author) || a.counter - b.counter
}

/** The record with its body in the form in which placement reads it, so that nobody holds two of them. */
export function inReadForm<R extends Pick<ReplicaRecord, 'key' | 'body'>>(record: R): R {
  // Simulated members share the records as they are.
  if (areRecordsShared()) return record
  const body = kindOf(record.key)?.inReadForm(record.body) ?? record.body
  return body === record.body ? record : { ...record, body }
}
