/**
 * Records from the future: a clock was far ahead when they were written, that of this member alone or those of
 * several members alike. Nobody else would take them for as long as the clock was ahead. Once the right time is
 * known, this member writes its own ones again, each with a stamp just behind that of the version it replaced. So a
 * record wins against what its author saw and loses to whatever was written since, and a job that others have deleted
 * meanwhile does not come back. Corrections (corrections.ts) make the originals on other nodes lose.
 */

import type { ClusterTime } from '../base/cluster-time.ts'
import { type MemberId, type Millis, type Stamp, stampAt, stampsPerMs } from '../base/id.ts'
import type { Value } from '../base/value.ts'
import type { Correction } from '../records/corrections.ts'
import { kindOf, kinds, ownerOf } from '../records/kinds.ts'
import { standInKeyOf } from '../records/volume-stand-in.ts'
import type { RecentWrites } from './conflicts/recent-writes.ts'
import type { Corrections } from './corrections.ts'
import type { RecordApplier } from './record-applier.ts'
import type { RecordStorage } from './record-storage.ts'
import type { RecordWriter } from './record-writer.ts'
import {
  compareRecords,
  type Dot,
  dotName,
  dotOf,
  isSameDot,
  type ReplicaRecord,
  type Stamped,
} from './store/record.ts'
import type { RecordMap } from './store/record-map.ts'
import { weightOfWrites } from './store/room.ts'
import type { Tombstones } from './tombstones.ts'

export interface FutureRecordsInit {
  readonly self: MemberId
  readonly maxClockDriftMs: Millis
  readonly time: ClusterTime
  readonly map: RecordMap
  readonly writer: RecordWriter
  readonly storage: RecordStorage
  readonly tombstones: Tombstones
  readonly applier: RecordApplier
  readonly corrections: Corrections
  readonly recent: RecentWrites
  readonly isPresent: (member: MemberId) => boolean
}

export class FutureRecords {
  readonly #init: FutureRecordsInit
  /** The time of the last rewrite. */
  #rewrittenAt: Stamp | undefined

  constructor(init: FutureRecordsInit) {
    this.#init = init
  }

  /** False if there are surely none. */
  mayExist(now: Millis): boolean {
    return this.#init.writer.lastStamp > this.#latestPossible(now)
  }

  /**
   * Drops all records from the future, writes again those that this member may write, and returns the new ones. The
   * owners of the others write theirs again themselves, and their volumes get stand-ins. If not all fit into this
   * member's share, the authors that are present write theirs, too.
   */
  rewrite(now: Millis): ReplicaRecord[] {
    const { self, map, writer, applier, time, isPresent } = this.#init
    const latest = this.#latestPossible(now)
    const dropped = applier.dropWhere(({ stamp }) => stamp > latest, now)
    this.#init.recent.forgetWhere(({ stamp }) => stamp > latest)
    let last: Stamp = 0
    for (const { stamp } of map.records()) last = Math.max(last, stamp)
    writer.returnTo(last)
    this.#rewrittenAt = stampAt(time.at(now))
    const copies = new Map<string, ReplicaRecord>()
    const writable = dropped.flatMap((record) =>
      (ownerOf(record.key) ?? self) === self ? record : standInFor(record),
    )
    const allFit = map.room.refusalOf(self, 'value', weightOfWrites(writable)) === undefined
    const written = writable
      .filter(({ author }) => allFit || author === self || !isPresent(author))
      .sort(standInsFirst)
      .flatMap((record) => this.#rewriteOne(record, copies, now))
    return [...this.#correct(dropped, copies, now), ...written]
  }

  /** An owner overrules its own originals when it sees them (record-applier.ts), so only shared keys need this. */
  #correct(
    dropped: readonly ReplicaRecord[],
    copies: ReadonlyMap<string, ReplicaRecord>,
    now: Millis,
  ): ReplicaRecord[] {
    const { writer, applier, storage, corrections } = this.#init
    const all = dropped.flatMap((old): Correction[] => {
      const copy = ownerOf(old.key) === undefined ? copies.get(dotName(old)) : undefined
      return copy ? [{ key: old.key, original: stampedOf(old), copy: stampedOf(copy) }] : []
    })
    return corrections.writesFor(all, dropped, this.#latestPossible(now)).map(({ key, body }) => {
      const record = writer.write(key, body, null, now)
      applier.apply(record, now, true)
      storage.put(record)
      return record
    })
  }

  /** Corrects the times in a body that this member's clock told while it was ahead. */
  withRightTimes(key: string, body: Value, now: Millis): Value {
    const wasAlwaysRight = this.#rewrittenAt === undefined && this.#init.time.offsetMs === 0
    if (wasAlwaysRight) return body
    return kindOf(key)?.moveTimes(body, (stamp) => this.#rightStamp(stamp, now)) ?? body
  }

  /** `copies`: each record that was written again, by its old dot. */
  #rewriteOne(
    old: ReplicaRecord,
    copies: Map<string, ReplicaRecord>,
    now: Millis,
  ): ReplicaRecord[] {
    const { map, writer, storage, tombstones, applier } = this.#init
    const { key, shard } = old
    const replaces = old.replaces && dotOf(copies.get(dotName(old.replaces)) ?? old.replaces)
    const body = this.withRightTimes(key, old.body, now)
    const record = writer.writeAt(this.#newStamp(old, replaces, now), {
      key,
      body,
      replaces,
      shard,
    })
    copies.set(dotName(old), record)
    if (map.covers(record, tombstones.expiredUpTo(now))) return []
    applier.apply(record, now, true)
    storage.put(record)
    return [record]
  }

  /** The time at which the record was really written, but after what it replaced. If neither is known, it is now. */
  #newStamp({ key, stamp }: ReplicaRecord, replaces: Dot | null, now: Millis): Stamp {
    const { map, writer } = this.#init
    if (ownerOf(key) !== undefined) return writer.stamp(now)
    const versions = map.get(key)?.versions ?? []
    const isReplaced = (held: ReplicaRecord) => replaces !== null && isSameDot(held, replaces)
    const before = versions.find(isReplaced) ?? versions[0]
    if (before === undefined) return this.#rightStamp(stamp, now)
    return Math.max(before.stamp + 1, this.#movedBack(stamp, now) ?? 0)
  }

  #rightStamp(stamp: Stamp, now: Millis): Stamp {
    if (stamp <= this.#latestPossible(now)) return stamp
    return this.#movedBack(stamp, now) ?? this.#rewrittenAt ?? stampAt(this.#init.time.at(now))
  }

  /**
   * The stamp less what our clock is ahead. Undefined if it is from an earlier life: nobody knows how far the clock was
   * ahead then.
   */
  #movedBack(stamp: Stamp, now: Millis): Stamp | undefined {
    const moved = stamp + this.#init.time.offsetMs * stampsPerMs
    return moved <= this.#latestPossible(now) ? moved : undefined
  }

  /** No clock that is right gives a greater stamp. */
  #latestPossible(now: Millis): Stamp {
    return stampAt(this.#init.time.at(now) + this.#init.maxClockDriftMs)
  }
}

function stampedOf({ author, counter, stamp }: ReplicaRecord): Stamped {
  return { author, counter, stamp }
}

function standInFor(record: ReplicaRecord): ReplicaRecord[] {
  const key = standInKeyOf(record.key, record.body)
  return key === undefined ? [] : [{ ...record, key, replaces: null }]
}

/** Other nodes must learn of a volume no later than of its job. */
function standInsFirst(a: ReplicaRecord, b: ReplicaRecord): number {
  const rank = ({ key }: ReplicaRecord): number => (kinds.volumeStandIn.isKindOf(key) ? 0 : 1)
  return rank(a) - rank(b) || compareRecords(a, b)
}
