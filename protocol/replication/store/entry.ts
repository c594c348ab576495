/**
 * All that a replica holds of one key, as an item of the Merkle tree. An entry never changes; another one takes its
 * place.
 */
import { hashName, hashText } from '../../base/hash.ts'
import type { Stamp } from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { isSameList } from '../../base/list.ts'
import { areRecordsShared, areStepsShared } from '../../base/sharing.ts'
import { DeletedEntry } from './deleted-entry.ts'
import type { TreeItem } from './merkle-node.ts'
import { dotName, type ReplicaRecord } from './record.ts'

export interface Entry extends TreeItem {
  /** Newest first, and at least one. */
  readonly versions: readonly ReplicaRecord[]
  /**
   * How many of the versions have not expired; they are the first ones. Only these are in the entry's hash and are sent
   * to others.
   */
  readonly unexpired: number
}

const placeSeed = 0x51ab3c1d
const highSeed = 0x2545f491
const lowSeed = 0x5bd1e995

/** Where in the Merkle tree the key belongs. */
export function placeOf(key: string): number {
  return hashText(key, placeSeed)
}

/** Whether the record is a tombstone, and expired where those with stamps up to `expiredUpTo` are. */
export function isExpired(record: ReplicaRecord, expiredUpTo: Stamp): boolean {
  return record.body === null && record.stamp <= expiredUpTo
}

/** Whether the key has a value, and was not deleted. */
export function hasValue(entry: Entry): boolean {
  return !(entry instanceof DeletedEntry) && entry.versions[0]!.body !== null
}

/** Whether all replicas have to agree on the entry. */
export function isInTree(entry: Entry): boolean {
  if (entry.unexpired === 0) return false
  return entry instanceof DeletedEntry || entry.versions[0]!.shard === undefined
}

/** The entry's hash as text. */
export function entryHash({ high, low }: Entry): string {
  return hashName(high, low)
}

export function unexpiredVersions({ versions, unexpired }: Entry): readonly ReplicaRecord[] {
  return versions.slice(0, unexpired)
}

/**
 * The last entry that was made with each record as its newest version. Thousands of simulated replicas that hold the
 * same records share the entry, and hash it once.
 */
const byNewest = new WeakMap<ReplicaRecord, Entry>()

export function makeEntry(versions: readonly ReplicaRecord[], unexpired: number): Entry {
  const newest = versions[0]
  invariant(newest !== undefined, 'an entry was made without any version of its key')
  if (newest.body === null && !areStepsShared())
    return new DeletedEntry(hashedEntry(newest.key, versions, unexpired))
  // An entry with older versions keeps their entries alive, and so all that ever were.
  const isShared = versions.length > 1 ? areStepsShared() : areRecordsShared()
  if (!isShared) return hashedEntry(newest.key, versions, unexpired)
  const known = byNewest.get(newest)
  const isAlike = known?.unexpired === unexpired && known.versions.length === versions.length
  if (isAlike && isSameList(known.versions, versions)) return known
  const entry = hashedEntry(newest.key, versions, unexpired)
  byNewest.set(newest, entry)
  return entry
}

/** The hash is over the key and the dots of all versions that have not expired. */
function hashedEntry(key: string, versions: readonly ReplicaRecord[], unexpired: number): Entry {
  let high = hashText(key, highSeed)
  let low = hashText(key, lowSeed)
  for (let i = 0; i < unexpired; i++) {
    const name = dotName(versions[i]!)
    high = hashText(name, high)
    low = hashText(name, low)
  }
  // Signed integers take less memory than unsigned ones, which may need an object of their own.
  return { key, place: placeOf(key), high: high | 0, low: low | 0, versions, unexpired }
}
