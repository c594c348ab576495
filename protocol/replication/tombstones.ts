/**
 * When tombstones are compacted. A tombstone expires `tombstoneTtlMs` after its stamp. At that moment all replicas
 * whose clocks agree leave it out of their hashes, so they stay equal. From then on the causal context (context/)
 * remembers the writes that it deleted.
 *
 * What a tombstone deleted is kept for a shorter time, `deletedTtlMs`, so that it can still be shown.
 */

import type { ClusterTime } from '../base/cluster-time.ts'
import { Deadlines } from '../base/deadline.ts'
import { type Millis, millisOf, type Stamp, stampAt } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { SparseSet } from '../base/sparse.ts'
import type { CausalContext } from './context/causal-context.ts'
import type { Entry } from './store/entry.ts'
import type { ReplicaRecord } from './store/record.ts'
import type { RecordMap } from './store/record-map.ts'

export interface TombstonesInit {
  readonly ttlMs: Millis
  readonly deletedTtlMs: Millis
  readonly map: RecordMap
  readonly time: ClusterTime
  readonly context: CausalContext
}

/** A tombstone that arrives expired stays for this part of its life, so that other modules see the deletion. */
const holdsPerLife = 16

export class Tombstones {
  /** The time is in doubt, so nothing is removed. */
  isPaused = false
  readonly #init: TombstonesInit
  /** When each key with a tombstone is to be looked at. */
  readonly #deadlines = new Deadlines()
  readonly #keys = new SparseSet<string>()

  constructor(init: TombstonesInit) {
    this.#init = init
  }

  /** Tombstones with stamps up to this one have expired. While our time and the cluster's differ, the earlier counts. */
  expiredUpTo(now: Millis): Stamp {
    return stampAt(Math.min(now, this.#init.time.at(now)) - this.#init.ttlMs)
  }

  /** To be called with each entry that has changed. `now` is 0 for those that come from the journal. */
  watch(entry: Entry, now: Millis): void {
    const at = this.#nextLookAt(entry, now)
    if (at === undefined) return this.forget(entry.key)
    this.#deadlines.set(entry.key, at)
    this.#keys.add(entry.key)
  }

  forget(key: string): void {
    this.#deadlines.clear(key)
    this.#keys.delete(key)
  }

  /** The time has become known, or has changed. A tombstone may have expired by that, or may not have after all. */
  lookAgain(now: Millis): void {
    this.isPaused = false
    for (const key of this.#keys) this.#deadlines.set(key, now)
  }

  deadline(): Millis | undefined {
    return this.isPaused ? undefined : this.#deadlines.next()
  }

  /** Removes what is due, and returns it. A tombstone comes after what it deleted, so it leaves the disk last. */
  onDeadlines(now: Millis): readonly ReplicaRecord[] {
    const { map } = this.#init
    const expiredUpTo = this.expiredUpTo(now)
    const removed: ReplicaRecord[] = []
    for (let looks = 0; looks < limits.tombstonesPerStep; looks++) {
      const key = this.#deadlines.takeDue(now)
      if (key === undefined) break
      const entry = map.expire(key, expiredUpTo)
      if (entry !== undefined && this.#mayRemoveExpired(entry))
        removed.push(...map.removeExpired(entry).toReversed())
      const left = map.get(key)
      if (left === undefined) this.forget(key)
      else this.watch(left, now)
    }
    return removed
  }

  /** While the context has a gap, only the tombstone keeps out the earlier writes that this replica has missed. */
  #mayRemoveExpired(entry: Entry): boolean {
    const { context } = this.#init
    const first = entry.versions[entry.unexpired]
    if (first === undefined) return false
    if (first.body !== null || !context.hasGap) return true
    if (this.#keys.size <= limits.tombstonesHeld) return false
    context.markUnproven(first.stamp)
    return true
  }

  /** When the first of the entry's tombstones has something to be done for it; undefined if it has none. */
  #nextLookAt(entry: Entry, now: Millis): Millis | undefined {
    const { ttlMs, deletedTtlMs } = this.#init
    // Versions that had expired when their tombstone arrived still take room in their authors' shares.
    const hasExpired = entry.unexpired < entry.versions.length
    let next = hasExpired ? now + Math.ceil(ttlMs / holdsPerLife) : undefined
    for (const [i, record] of entry.versions.slice(0, entry.unexpired).entries()) {
      if (record.body !== null) continue
      const at = this.#after(record, i + 1 < entry.unexpired ? deletedTtlMs : ttlMs)
      if (next === undefined || at < next) next = at
    }
    return next
  }

  /** The first millisecond in which the tombstone is surely older than this, by our time and by the cluster's. */
  #after(tombstone: ReplicaRecord, ageMs: Millis): Millis {
    const at = millisOf(tombstone.stamp) + ageMs + 1
    return Math.max(at, this.#init.time.toNow(at))
  }
}
