/**
 * Finds the hosts whose records of a job are missing here, or older than their lists say. All lists are read once for
 * a followed job. After that, only a changed list or a removed record is checked.
 */
import type { JobId, MemberId, Stamp } from '../base/id.ts'
import { SparseMap } from '../base/sparse.ts'
import type { Inventory } from '../placement/state/inventory.ts'
import { keyOfPlaced } from '../placement/state/placed.ts'
import { keyOfJob } from '../placement/state/placement-ring.ts'
import { hashOfKey } from '../records/kept.ts'
import type { Lists } from './lists.ts'

export class Completeness {
  readonly #self: MemberId
  readonly #lists: Lists
  readonly #inventory: Inventory
  readonly #unchecked = new SparseMap<JobId, Set<MemberId>>()

  constructor(self: MemberId, lists: Lists, inventory: Inventory) {
    this.#self = self
    this.#lists = lists
    this.#inventory = inventory
  }

  follow(job: JobId): void {
    if (!this.#unchecked.has(job)) this.#unchecked.set(job, new Set(this.#lists.allHosts()))
  }

  missingHosts(job: JobId): MemberId[] {
    const hosts = this.#unchecked.get(job) ?? new Set(this.#lists.allHosts())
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

  /** Whether a listed record is absent, and not only old. */
  lacksAny(job: JobId, host: MemberId): boolean {
    const stamps = this.#stampsOn(host, job)
    return this.#lists.entries(job, host).some(({ key }) => !stamps.has(key))
  }

  #hasAll(job: JobId, host: MemberId): boolean {
    const listed = this.#lists.entries(job, host)
    if (listed.length === 0 || host === this.#self) return true
    const stamps = this.#stampsOn(host, job)
    return listed.every(({ key, stamp }) => (stamps.get(key) ?? -1) >= stamp)
  }

  /** Jobs with the same hash share their entries. */
  #stampsOn(host: MemberId, job: JobId): Map<number, Stamp> {
    const shard = keyOfJob(job)
    const held = this.#inventory
      .allocationsOn(host)
      .filter(({ body }) => keyOfJob(body.job) === shard)
    return new Map(held.map((placed) => [hashOfKey(keyOfPlaced(placed)), placed.stamp]))
  }
}
