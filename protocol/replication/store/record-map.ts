/**
 * What a replica holds: the newest versions of each key, with a Merkle tree over them. What it holds follows from the
 * set of records that were ever offered to it, not from their order.
 *
 * Deletions expire by rule and not by message. `expiredUpTo` is a stamp: tombstones up to it have expired, and so has
 * every version behind one. What has expired is in no hash and is not sent, so replicas whose clocks agree leave it out
 * at the same moment. It stays here until tombstones.ts removes it.
 * The versions that a tombstone deleted expire sooner than the tombstone, so that a day of deletions costs a day of
 * small tombstones.
 *
 * A `trim` record drops old versions of its author. They may already have pushed out a version of another author, so
 * after a trim two replicas can differ until they have compared their records.
 */

import { type BigMap, type BigMaps, plainMaps } from '../../base/big-map.ts'
import { compareText, type MemberId, type Stamp } from '../../base/id.ts'
import { inserted } from '../../base/list.ts'
import { isKept } from '../../records/kept.ts'
import { kindOf, kinds, versionsKept } from '../../records/kinds.ts'
import { type Entry, hasValue, isExpired, isInTree, makeEntry, unexpiredVersions } from './entry.ts'
import { KeyIndex } from './key-index.ts'
import { isListed, ListedKeys } from './listed-keys.ts'
import { MerkleTree } from './merkle-tree.ts'
import { compareRecords, type Dot, isSameDot, type ReplicaRecord } from './record.ts'
import { Room, type RoomLimits } from './room.ts'

export interface Joined {
  /** Versions of the same key that newer ones have pushed out. */
  readonly superseded: readonly ReplicaRecord[]
  /** Records that are gone because the new record is their author's list of what it keeps, and they are not on it. */
  readonly unlisted: readonly ReplicaRecord[]
  /** Old versions of other keys that are gone because the new record is a `trim`. */
  readonly trimmed: readonly ReplicaRecord[]
}

/** A stamp before all others. */
export const nothingExpired: Stamp = -1
const nothing: readonly ReplicaRecord[] = []
/** A trim leaves so many versions of each key: enough for one rollback, and to start a stopped job again. */
const untrimmed = 2

export class RecordMap {
  readonly room: Room
  readonly #maps: BigMaps
  #tree = new MerkleTree<Entry>()
  #entries: BigMap<Entry>
  #index: KeyIndex
  #records = 0
  #tombstones = 0
  readonly #listed: ListedKeys
  /** The key that `hasOther` found last. It is nearly always there still. */
  #other = ''
  /** By how much sooner than a tombstone expires what it deleted. */
  readonly #deletedExpireSooner: Stamp

  constructor(maps: BigMaps = plainMaps, deletedExpireSooner: Stamp = 0, max?: RoomLimits) {
    this.room = new Room(() => this.#held(), max)
    this.#maps = maps
    this.#deletedExpireSooner = deletedExpireSooner
    this.#entries = maps.create<Entry>('records')
    this.#index = new KeyIndex(this.#entries)
    this.#listed = new ListedKeys(maps)
  }

  get tree(): MerkleTree<Entry> {
    return this.#tree
  }

  /** Takes over all that another map holds. */
  adopt(other: RecordMap): void {
    this.#tree = other.#tree.copy()
    this.#entries = this.#maps.copy(other.#entries)
    this.#index = new KeyIndex(this.#entries)
    this.#listed.adopt(other.#listed)
    this.room.adopt(other.room)
    this.#records = other.#records
    this.#tombstones = other.#tombstones
  }

  get(key: string): Entry | undefined {
    return this.#entries.get(key)
  }

  /** Keys that have a value, sorted. */
  keys(prefix: string): readonly string[] {
    return this.#index.list(prefix, true)
  }

  /** The same without an index. It looks at all keys, and is meant for the start of a life. */
  scanKeys(prefix: string): string[] {
    return [...this.#index.scan(prefix, true)].sort(compareText)
  }

  /** Keys whose newest version is a tombstone, while it still has others behind it. They are sorted. */
  deletedKeys(prefix: string): string[] {
    return this.#index.list(prefix, false).filter((key) => this.#entries.get(key)!.unexpired > 1)
  }

  /** All versions that have not expired, by key, then newest first. The map may change between two of them. */
  *records(): Generator<ReplicaRecord> {
    for (const key of [...this.#entries.keys()].sort()) {
      const entry = this.#entries.get(key)
      if (entry !== undefined) yield* unexpiredVersions(entry)
    }
  }

  /** Whether any key with this prefix has a value, besides this one. */
  hasOther(prefix: string, key: string): boolean {
    const last = this.#entries.get(this.#other)
    if (this.#other.startsWith(prefix) && this.#other !== key && last && hasValue(last)) return true
    for (const other of this.#index.scan(prefix, true)) {
      if (other === key) continue
      this.#other = other
      return true
    }
    return false
  }

  /** All versions of all keys, and the keys whose newest version is a tombstone. */
  size(): { records: number; tombstones: number } {
    return { records: this.#records, tombstones: this.#tombstones }
  }

  /** Whether joining the record would change nothing. */
  covers(record: ReplicaRecord, expiredUpTo: Stamp): boolean {
    const versions = this.#entries.get(record.key)?.versions
    if (versions === undefined) return isExpired(record, expiredUpTo) || this.#isUnlisted(record)
    const last = versions[versions.length - 1]!
    if (last.shard !== record.shard && this.#isUnlisted(record)) return true
    if (versions.length >= versionsKept(record.key) && isPushedOut(record, versions)) return true
    const isOld =
      versions.length >= untrimmed && compareRecords(record, versions[untrimmed - 1]!) < 0
    if (isOld && this.#isTrimmed(record)) return true
    for (const held of versions) {
      if (isSameDot(held, record)) return true
      if (this.#hidesOlder(held, expiredUpTo) && compareRecords(record, held) < 0) return true
    }
    return isExpired(record, expiredUpTo) && compareRecords(record, last) < 0
  }

  /** Whether there is room for a record that is not covered. */
  admits(record: ReplicaRecord): boolean {
    return this.room.admits(record) || this.admitsTogether([record], nothingExpired)
  }

  /**
   * Whether versions of one key, which are not covered, free as much room as they take. The caller will drop the
   * `obsolete` writes.
   */
  admitsTogether(
    records: readonly ReplicaRecord[],
    expiredUpTo: Stamp,
    obsolete: readonly Dot[] = nothing,
  ): boolean {
    const entry = this.#entries.get(records[0]!.key)
    if (entry === undefined) return false
    const held = unexpiredVersions(entry)
    const kept = held
      .filter((each) => each.body === null || !obsolete.some((dot) => isSameDot(dot, each)))
      .concat(records)
      .sort((a, b) => compareRecords(b, a))
      .filter((each, i) => i < untrimmed || !this.#isTrimmed(each))
    while (kept.length > versionsKept(entry.key)) removeLeast(kept)
    kept.length = this.#countUnexpired(kept, expiredUpTo)
    const displaced = held.filter((each) => !kept.includes(each))
    return this.room.admitsInPlaceOf(records, displaced)
  }

  /** Takes in a record that is not covered. */
  join(record: ReplicaRecord, expiredUpTo: Stamp): Joined {
    const entry = this.#entries.get(record.key)
    this.room.note(record, 1)
    if (entry === undefined) {
      this.#insert(record, expiredUpTo)
      return this.#joined(record, nothing, expiredUpTo)
    }
    const { versions } = entry
    const kept = insertedByAge(record, versions)
    // Only this version can have lost its place among the newest.
    const isTrimmed = kept.length > untrimmed && this.#isTrimmed(kept[untrimmed]!)
    const trimmed = isTrimmed ? kept.splice(untrimmed, 1) : nothing
    const superseded = kept.length > versionsKept(record.key) ? [removeLeast(kept)] : trimmed
    this.#records += 1 - superseded.length
    for (const gone of superseded) this.room.note(gone, -1)
    this.#replace(entry, this.#entryOf(kept, expiredUpTo))
    if (kept[0] !== record) return { superseded, unlisted: nothing, trimmed: nothing }
    return this.#joined(record, superseded, expiredUpTo)
  }

  /** The record is now the newest of its key, and may end records of other keys. */
  #joined(record: ReplicaRecord, superseded: readonly ReplicaRecord[], expiredUpTo: Stamp): Joined {
    const trimmed = kinds.trim.isKindOf(record.key) ? this.#trim(expiredUpTo) : nothing
    return { superseded, unlisted: this.#removeUnlisted(record), trimmed }
  }

  /** Returns the stamps of the author's versions that a trim can drop, the oldest first. It looks at all keys. */
  trimmableStamps(author: MemberId): Stamp[] {
    const stamps: Stamp[] = []
    for (const { versions } of this.#entries.values())
      for (let i = untrimmed; i < versions.length; i++)
        if (versions[i]!.author === author && isTrimmable(versions[i]!))
          stamps.push(versions[i]!.stamp)
    return stamps.sort((a, b) => a - b)
  }

  #trim(expiredUpTo: Stamp): readonly ReplicaRecord[] {
    const long = [...this.#entries.values()].filter(({ versions }) => versions.length > untrimmed)
    const trimmed: ReplicaRecord[] = []
    for (const entry of long.sort((a, b) => compareText(a.key, b.key))) {
      const gone = entry.versions.slice(untrimmed).filter((each) => this.#isTrimmed(each))
      if (gone.length === 0) continue
      trimmed.push(...gone)
      const kept = entry.versions.filter((each) => !gone.includes(each))
      this.#keepOnly(entry, kept, expiredUpTo)
    }
    return trimmed
  }

  /** Whether the version has to go once its key has enough newer ones. */
  #isTrimmed(record: ReplicaRecord): boolean {
    const trim = this.#entries.get(kinds.trim.key(record.author))?.versions[0]
    if (trim === undefined || !isTrimmable(record)) return false
    return record.stamp <= (kinds.trim.read(trim.body)?.upTo ?? 0)
  }

  /** Whether its author has since written a list of what it keeps, and the record is not on it. */
  #isUnlisted(record: ReplicaRecord): boolean {
    if (!isListed(record.key)) return false
    const list = this.#entries.get(kinds.kept.key(record.author))?.versions[0]
    return list !== undefined && isOffList(record, list)
  }

  /** If the record is a list of what its author keeps, removes the author's records that are not on it. */
  #removeUnlisted(list: ReplicaRecord): readonly ReplicaRecord[] {
    if (!kinds.kept.isKindOf(list.key)) return nothing
    const unlisted: ReplicaRecord[] = []
    for (const key of this.#listed.of(list.author)) {
      const entry = this.#entries.get(key)!
      if (!isOffList(entry.versions[0]!, list)) continue
      unlisted.push(...entry.versions)
      this.#keepOnly(entry, nothing, nothingExpired)
    }
    return unlisted
  }

  /** Finds again which versions of the key have expired, after time has passed. */
  expire(key: string, expiredUpTo: Stamp): Entry | undefined {
    const entry = this.#entries.get(key)
    if (
      entry === undefined ||
      this.#countUnexpired(entry.versions, expiredUpTo) === entry.unexpired
    )
      return entry
    const after = this.#entryOf(entry.versions, expiredUpTo)
    this.#replace(entry, after)
    return after
  }

  removeExpired(entry: Entry): readonly ReplicaRecord[] {
    this.#keepOnly(entry, unexpiredVersions(entry), nothingExpired)
    return entry.versions.slice(entry.unexpired)
  }

  /** Looks at every record that is held, so it is only for rare cases. */
  removeWhere(
    isRemoved: (record: ReplicaRecord) => boolean,
    expiredUpTo: Stamp,
  ): readonly ReplicaRecord[] {
    const keys = [...this.#entries.keys()].sort(compareText)
    return keys.flatMap((key) => this.removeFrom(key, isRemoved, expiredUpTo))
  }

  removeFrom(
    key: string,
    isRemoved: (record: ReplicaRecord) => boolean,
    expiredUpTo: Stamp,
  ): readonly ReplicaRecord[] {
    const entry = this.#entries.get(key)
    const removed = entry?.versions.filter(isRemoved) ?? nothing
    if (entry === undefined || removed.length === 0) return nothing
    const kept = entry.versions.filter((record) => !isRemoved(record))
    this.#keepOnly(entry, kept, expiredUpTo)
    return removed
  }

  /** The member's records for which `isNodeStatus` is true. */
  statusOf(member: MemberId): ReplicaRecord[] {
    const keys = [kinds.node.key(member), ...this.#listed.of(member), kinds.kept.key(member)]
    return keys.flatMap((key) => this.#entries.get(key)?.versions ?? nothing)
  }

  #keepOnly(entry: Entry, kept: readonly ReplicaRecord[], expiredUpTo: Stamp): void {
    this.#records -= entry.versions.length - kept.length
    for (const held of entry.versions) if (!kept.includes(held)) this.room.note(held, -1)
    if (kept.length > 0) return this.#replace(entry, this.#entryOf(kept, expiredUpTo))
    if (isInTree(entry)) this.#tree.remove(entry)
    if (!hasValue(entry)) this.#tombstones -= 1
    this.#entries.delete(entry.key)
    this.#index.touch(entry.key)
    this.#listed.remove(entry.key)
  }

  #insert(record: ReplicaRecord, expiredUpTo: Stamp): void {
    const entry = this.#entryOf([record], expiredUpTo)
    this.#entries.set(entry.key, entry)
    this.#index.touch(entry.key)
    this.#listed.add(entry.key)
    this.#records += 1
    if (isInTree(entry)) this.#tree.add(entry)
    if (!hasValue(entry)) this.#tombstones += 1
  }

  #replace(old: Entry, entry: Entry): void {
    if (isInTree(old)) this.#tree.remove(old)
    if (isInTree(entry)) this.#tree.add(entry)
    this.#entries.set(entry.key, entry)
    if (hasValue(old) === hasValue(entry)) return
    this.#tombstones += hasValue(entry) ? -1 : 1
    this.#index.touch(entry.key)
  }

  #entryOf(versions: readonly ReplicaRecord[], expiredUpTo: Stamp): Entry {
    return makeEntry(versions, this.#countUnexpired(versions, expiredUpTo))
  }

  /** A tombstone that has not expired counts, but the versions behind it do only while it is young. */
  #countUnexpired(versions: readonly ReplicaRecord[], expiredUpTo: Stamp): number {
    const first = versions.findIndex((record) => this.#hidesOlder(record, expiredUpTo))
    if (first < 0) return versions.length
    return isExpired(versions[first]!, expiredUpTo) ? first : first + 1
  }

  /** Whether the record is a tombstone so old that what it deleted has expired. */
  #hidesOlder(record: ReplicaRecord, expiredUpTo: Stamp): boolean {
    if (expiredUpTo === nothingExpired) return false
    return isExpired(record, expiredUpTo + this.#deletedExpireSooner)
  }

  *#held(): Iterable<ReplicaRecord> {
    for (const key of this.#entries.keys()) yield* this.#entries.get(key)!.versions
  }
}

/** Whether the record would be the first to go if it were added to the versions of its key. */
function isPushedOut(record: ReplicaRecord, versions: readonly ReplicaRecord[]): boolean {
  if (isJoined(record.key)) return removeLeast(insertedByAge(record, versions)) === record
  return compareRecords(record, versions[versions.length - 1]!) < 0
}

function insertedByAge(record: ReplicaRecord, versions: readonly ReplicaRecord[]): ReplicaRecord[] {
  let at = versions.length
  while (at > 0 && compareRecords(record, versions[at - 1]!) > 0) at -= 1
  return inserted(versions, at, record)
}

/** Removes and returns the oldest version. Where bodies are joined, those that their author has replaced go first. */
function removeLeast(versions: ReplicaRecord[]): ReplicaRecord {
  const isReplaced = ({ author }: ReplicaRecord, i: number) =>
    versions.findIndex((other) => other.author === author) < i
  const at = isJoined(versions[0]!.key) ? versions.findLastIndex(isReplaced) : -1
  return versions.splice(at, 1)[0]!
}

const trimmable: ReadonlySet<unknown> = new Set([
  kinds.spec,
  kinds.count,
  kinds.proven,
  kinds.variable,
  kinds.document,
])

/** A tombstone stays, because it separates a job from an earlier one with its name. */
function isTrimmable({ key, body }: ReplicaRecord): boolean {
  return body !== null && trimmable.has(kindOf(key))
}

function isJoined(key: string): boolean {
  return kindOf(key)?.isJoined ?? false
}

/** Whether the list is newer than the record and does not name its key. */
function isOffList(record: ReplicaRecord, list: ReplicaRecord): boolean {
  const body = record.stamp < list.stamp ? kinds.kept.read(list.body) : undefined
  return body !== undefined && !isKept(body, record.key, record.shard)
}
