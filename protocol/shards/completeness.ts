/**
 * Finds the hosts whose records of a job are missing here, or older than their lists say. All lists are read once for
 * a followed job. After that, only a changed list or a removed record is checked.
 */
import type { JobId, MemberId } from '../base/id.ts'
import { SparseMap } from '../base/sparse.ts'
import type { Inventory } from '../placement/state/inventory.ts'
import { keyOfPlaced } from '../placement/state/placed.ts'
import { keyOfJob } from '../placement/state/placement-ring.ts'
import { entriesOf, hashOfKey, type ShardedEntry } from '../records/kept.ts'
import { firstIdOf, kinds } from '../records/kinds.ts'
import type { Replica } from '../replication/replica.ts'

export class Completeness {
  readonly #replica: Replica
  readonly #inventory: Inventory
  readonly #unchecked = new SparseMap<JobId, Set<MemberId>>()

  constructor(replica: Replica, inventory: Inventory) {
    this.#replica = replica
    this.#inventory = inventory
  }

  follow(job: JobId): void {
    if (!this.#unchecked.has(job)) this.#unchecked.set(job, this.#allHosts())
  }

  missingHosts(job: JobId): MemberId[] {
    const hosts = this.#unchecked.get(job) ?? this.#allHosts()
    for (const host of hosts) if (this.#hasAll(job, host)) hosts.delete(host)
    return [...hosts]
  }

  /** Returns the followed jobs that lack records of the host. */
  onListChanged(host: MemberId): JobId[] {
    const jobs = [...this.#unchecked.keys()].filter((job) => !this.#hasAll(job, host))
    for (const job of jobs) this.recheck(job, host)
    return jobs
  }

  recheck(job: JobId, host: MemberId): void {
    this.#unchecked.get(job)?.add(host)
  }

  forget(job: JobId): void {
    this.#unchecked.delete(job)
  }

  #allHosts(): Set<MemberId> {
    return new Set(this.#replica.keys(kinds.kept.prefix).map(firstIdOf))
  }

  #hasAll(job: JobId, host: MemberId): boolean {
    const listed = this.#listed(job, host)
    if (listed.length === 0 || host === this.#replica.self) return true
    const held = this.#inventory.allocationsOn(host)
    const stamps = new Map(held.map((placed) => [hashOfKey(keyOfPlaced(placed)), placed.stamp]))
    return listed.every(({ key, stamp }) => (stamps.get(key) ?? -1) >= stamp)
  }

  #listed(job: JobId, host: MemberId): ShardedEntry[] {
    const list = kinds.kept.read(this.#replica.value(kinds.kept.key(host)) ?? null)
    return list === undefined ? [] : entriesOf(list, keyOfJob(job))
  }
}
