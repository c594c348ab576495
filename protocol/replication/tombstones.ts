/**
 * When deletions are forgotten. A tombstone expires `tombstoneTtlMs` after its stamp. At that moment all replicas
 * whose clocks agree leave it out of their hashes, so they stay equal.
 *
 * An expired tombstone is removed once every neighbour has had our root since it came here, because then they have
 * it, too. To look at neighbours is enough: whoever lacks the tombstone is a neighbour of one who has it and
 * therefore keeps it. A tombstone that has not been seen everywhere stays for as long again. Meanwhile older writes
 * of its key do not come back, and whoever sends one is told of the deletion.
 *
 * For the removal only the time counts in which this agent was up. If all were switched off for a week, those that had
 * heard of a deletion still have it when the others come back.
 *
 * What a tombstone deleted is kept for a shorter time, `deletedTtlMs`, so that it can still be shown.
 */

import type { ClusterTime } from '../base/cluster-time.ts'
import { Deadlines } from '../base/deadline.ts'
import { type Millis, millisOf, type Stamp, stampAt } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { SparseMap } from '../base/sparse.ts'
import type { OutageLog } from './outage/outage-log.ts'
import type { Entry } from './store/entry.ts'
import { type Dot, isSameDot, type ReplicaRecord } from './store/record.ts'
import type { RecordMap } from './store/record-map.ts'

export interface TombstonesInit {
  readonly ttlMs: Millis
  readonly deletedTtlMs: Millis
  readonly map: RecordMap
  readonly time: ClusterTime
  readonly outages: OutageLog
}

/** How often an expired tombstone is looked at while it is kept for as long again. */
const looksPerLife = 16

export class Tombstones {
  readonly #ttlMs: Millis
  readonly #deletedTtlMs: Millis
  readonly #map: RecordMap
  readonly #time: ClusterTime
  readonly #outages: OutageLog
  /** When each key with a tombstone is to be looked at. */
  readonly #deadlines = new Deadlines()
  /** One tombstone of each key, and when it came here. */
  readonly #arrivals = new SparseMap<string, Dot & { readonly at: Millis }>()

  constructor(init: TombstonesInit) {
    this.#ttlMs = init.ttlMs
    this.#deletedTtlMs = init.deletedTtlMs
    this.#map = init.map
    this.#time = init.time
    this.#outages = init.outages
  }

  /** Tombstones with stamps up to this one have expired. */
  expiredUpTo(now: Millis): Stamp {
    return stampAt(this.#safeTime(now) - this.#ttlMs)
  }

  /** While our time and the cluster's differ, the earlier one counts: then nothing is forgotten too soon. */
  #safeTime(now: Millis): Millis {
    return Math.min(now, this.#time.at(now))
  }

  /** To be called with each entry that has changed. `now` is undefined for those that come from the journal. */
  watch(entry: Entry, now: Millis | undefined): void {
    const at = this.#nextLookAt(entry, now)
    if (at === undefined) return this.forget(entry.key)
    this.#deadlines.set(entry.key, at)
    if (now !== undefined) this.#arrivalOf(entry, now)
  }

  forget(key: string): void {
    this.#deadlines.clear(key)
    this.#arrivals.delete(key)
  }

  /** The time has become known, or has changed. A tombstone may have expired by that, or may not have after all. */
  lookAgain(now: Millis): void {
    for (const key of this.#arrivals.keys()) this.#deadlines.set(key, now)
  }

  deadline(): Millis | undefined {
    return this.#deadlines.next()
  }

  /** Removes what is due, and returns it. Since `agreedAt`, every neighbour was seen with our root. */
  onDeadlines(now: Millis, agreedAt: Millis): readonly ReplicaRecord[] {
    const expiredUpTo = this.expiredUpTo(now)
    const removed: ReplicaRecord[] = []
    for (let looks = 0; looks < limits.tombstonesPerStep; looks++) {
      const key = this.#deadlines.takeDue(now)
      if (key === undefined) break
      const entry = this.#map.expire(key, expiredUpTo)
      if (entry === undefined) continue
      if (this.#mayRemoveExpired(entry, now, agreedAt))
        removed.push(...this.#map.removeExpired(entry))
      const left = this.#map.get(key)
      if (left === undefined) this.forget(key)
      else this.watch(left, now)
    }
    return removed
  }

  /** Whether nobody can bring back what has expired. */
  #mayRemoveExpired(entry: Entry, now: Millis, agreedAt: Millis): boolean {
    const first = entry.versions[entry.unexpired]
    if (first === undefined) return false
    // Versions with a value expire only behind a tombstone that has not expired, which keeps them away.
    if (first.body !== null) return true
    const upMs = this.#safeTime(now) - millisOf(first.stamp) - this.#offSince(first)
    if (upMs < this.#ttlMs) return false
    const arrival = this.#arrivalOf(entry, now)
    // One that was old when it came would go at once, and a neighbour would bring back what it had deleted.
    return agreedAt >= arrival || (upMs >= 2 * this.#ttlMs && now >= arrival + this.#lookEveryMs)
  }

  /** When the entry's expired tombstone came here, or else its newest one. It is now if that is not known. */
  #arrivalOf({ key, versions, unexpired }: Entry, now: Millis): Millis {
    const expired = versions[unexpired]
    const tombstone = expired?.body === null ? expired : versions.find(({ body }) => body === null)!
    const known = this.#arrivals.get(key)
    if (known !== undefined && isSameDot(known, tombstone)) return known.at
    // A spread would make a larger object, and each deletion has one.
    this.#arrivals.set(key, { author: tombstone.author, counter: tombstone.counter, at: now })
    return now
  }

  /** When the first of the entry's tombstones has something to be done for it; undefined if it has none. */
  #nextLookAt(entry: Entry, now: Millis | undefined): Millis | undefined {
    let next: Millis | undefined
    for (const [i, record] of entry.versions.slice(0, entry.unexpired + 1).entries()) {
      if (record.body !== null) continue
      const at =
        i === entry.unexpired ? this.#removalAt(record, now) : this.#expiryAt(record, entry, i)
      if (next === undefined || at < next) next = at
    }
    return next
  }

  /** When an unexpired tombstone expires or, if it is still followed by what it deleted, when that does. */
  #expiryAt(tombstone: ReplicaRecord, entry: Entry, index: number): Millis {
    const hasDeleted = index + 1 < entry.unexpired
    return this.#after(tombstone, hasDeleted ? this.#deletedTtlMs : this.#ttlMs)
  }

  /** When an expired tombstone is removed at the latest or, before that, looked at again. */
  #removalAt(tombstone: ReplicaRecord, now: Millis | undefined): Millis {
    const at = this.#after(tombstone, 2 * this.#ttlMs + this.#offSince(tombstone))
    if (now === undefined) return at
    return Math.min(at > now ? at : Infinity, now + this.#lookEveryMs)
  }

  get #lookEveryMs(): Millis {
    return Math.ceil(this.#ttlMs / looksPerLife)
  }

  #offSince(tombstone: ReplicaRecord): Millis {
    return this.#outages.offSince(millisOf(tombstone.stamp))
  }

  /** The first millisecond in which the tombstone is surely older than this, by our time and by the cluster's. */
  #after(tombstone: ReplicaRecord, ageMs: Millis): Millis {
    const at = millisOf(tombstone.stamp) + ageMs + 1
    return Math.max(at, this.#time.toNow(at))
  }
}
