/**
 * Keeps the allocations of a job on a few holders instead of all nodes. See docs/internals/scaling.md. Its parts are
 * made when the first record about shards arrives, so a cluster that never had them pays nothing.
 */

import type { Config } from '../base/config.ts'
import { earliest } from '../base/deadline.ts'
import type { JobId, MemberId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { SparseSet } from '../base/sparse.ts'
import type { Value } from '../base/value.ts'
import type { Knowledge, ShardsView } from '../contract/shards.ts'
import type { Job } from '../placement/job/job.ts'
import { relationsOf } from '../placement/neighbours/relations.ts'
import type { Placement } from '../placement/placement.ts'
import type { ListedInstance, ShardFacts } from '../placement/state/context.ts'
import type { InventoryChange } from '../placement/state/inventory-change.ts'
import type { PlacementRing } from '../placement/state/placement-ring.ts'
import type { AllocationBody } from '../records/allocation.ts'
import { instanceFlags } from '../records/instance-flags.ts'
import { awaitedBy } from '../records/job/dependencies.ts'
import { firstIdOf, kinds } from '../records/kinds.ts'
import { siteOf } from '../records/node.ts'
import type { Replica } from '../replication/replica.ts'
import { CapacityReports } from './capacity-reports.ts'
import { ShardExchange } from './exchange.ts'
import { chooseHolders } from './holders.ts'
import { Lists } from './lists.ts'
import { OwnList } from './own-list.ts'
import { canShardAllocation, canShardJob, concernsPolicy, readsAllAllocations } from './policy.ts'
import { holdersIn, shardsKey } from './setting.ts'

/** After the switch back, the records of absent hosts stay sharded until those return. */
const holdersWithoutSetting = 3

export interface ShardsInit {
  readonly config: Config
  readonly replica: Replica
  readonly placement: Placement
  readonly firstId: number
  isPresent(member: MemberId): boolean
  /** The cluster's time. */
  time(): Millis
}

interface ShardParts {
  readonly lists: Lists
  readonly exchange: ShardExchange
  readonly own: OwnList
  readonly reports: CapacityReports
}

export class Shards implements ShardFacts {
  /** Counts the changes of the view that the replica's log does not have. */
  revision = 0
  readonly #init: ShardsInit
  /** The nodes whose agents do not support shards. */
  readonly #older = new SparseSet<MemberId>()
  #parts: ShardParts | undefined
  /** The setting. Undefined means all nodes. */
  #holders: number | undefined
  #wasOn = false
  /** The version of the ring for which the holders were chosen. Undefined if they may have changed otherwise. */
  #ringVersion: number | undefined
  #sites: { readonly ring: PlacementRing; readonly count: number } | undefined

  constructor(init: ShardsInit) {
    this.#init = init
  }

  /** Undefined while this node knows of no shards. */
  get exchange(): ShardExchange | undefined {
    return this.#parts?.exchange
  }

  get isInUse(): boolean {
    return this.#parts !== undefined
  }

  use(): ShardParts {
    if (this.#parts !== undefined) return this.#parts
    const lists = new Lists(this.#init.replica)
    this.#parts = {
      lists,
      exchange: new ShardExchange({
        ...this.#init,
        lists,
        holdersOf: (job) => this.holdersOf(job),
        isLost: (host) => this.isLost(host),
        onKnowledgeChanged: (job) => this.#tellReaders([job]),
      }),
      own: new OwnList({
        ...this.#init,
        isSharded: (body, was) => this.#isInShard(body, was),
        isOwed: () => this.owesList(this.#init.replica.self),
      }),
      reports: new CapacityReports(() => this.#init.placement.inventory.nodeCount),
    }
    return this.#parts
  }

  isSharded(job: Job): boolean {
    return this.isOn && canShardJob(job, this.#init.placement, this.#init.config)
  }

  listedCount(job: JobId): number {
    const { lists } = this.use()
    return lists.hostsOf(job).reduce((sum, host) => sum + lists.entries(job, host).length, 0)
  }

  missingHosts(job: JobId): readonly MemberId[] {
    return this.exchange?.missingHosts(job) ?? []
  }

  missingInstances(job: JobId): readonly ListedInstance[] {
    return this.missingHosts(job).flatMap((member) =>
      this.use()
        .lists.entries(job, member)
        .filter(({ flags }) => flags !== 0)
        .map(({ slot, stamp, flags }) => {
          return { member, slot, stamp, isLive: (flags & instanceFlags.live) !== 0 }
        }),
    )
  }

  collect(job: JobId, now: Millis): void {
    this.exchange?.collect(job, now)
  }

  want(jobs: readonly JobId[], now: Millis): void {
    for (const job of jobs) this.exchange?.want(job, now)
  }

  /**
   * Whether the job has or gets allocations that only some nodes hold. Those of lost hosts count only where they may be
   * the evidence for a quarantine, and every steward can send them.
   */
  hasShard(id: JobId): boolean {
    if (this.#parts === undefined) return false
    const job = this.#init.placement.inventory.job(id)
    if (job !== undefined && this.isSharded(job)) return true
    return this.#parts.lists
      .hostsOf(id)
      .some((host) => !this.isLost(host) || this.#isEvidence(id, host))
  }

  #isEvidence(job: JobId, host: MemberId): boolean {
    const noted = kinds.deaths.read(this.#init.replica.value(kinds.deaths.key(job)) ?? null)
    return !this.#hasOlderAgent() && (noted?.deaths.some(({ member }) => member === host) ?? false)
  }

  knowledgeOf(job: JobId, now: Millis): Knowledge {
    return this.hasShard(job) ? this.exchange!.knowledgeOf(job, now) : 'complete'
  }

  owesList(host: MemberId): boolean {
    const { replica, isPresent } = this.#init
    if (!this.isOn || !isPresent(host)) return false
    const stampOf = (key: string): number => replica.get(key)?.stamp ?? 0
    return stampOf(kinds.drain.key(host)) > stampOf(kinds.kept.key(host))
  }

  /** A host whose agent restarts still runs its tasks. */
  isLost(host: MemberId): boolean {
    const { isPresent, placement, time } = this.#init
    return !isPresent(host) && (placement.inventory.node(host)?.awayUntil ?? 0) <= time()
  }

  /** The nodes that keep the job's sharded records. The steward comes first. */
  holdersOf(job: JobId): readonly MemberId[] {
    const { inventory, steward } = this.#init.placement
    const { ring } = steward.stewardship
    if (this.#sites?.ring !== ring) {
      const sites = new Set(ring.members.map((member) => siteOf(inventory.node(member))))
      this.#sites = { ring, count: sites.size }
    }
    return chooseHolders(job, steward.stewardship.stewardOf(job) ?? this.#init.replica.self, {
      ring,
      count: this.#holders ?? holdersWithoutSetting,
      sites: this.#sites.count,
      nodeOf: (member) => inventory.node(member),
    })
  }

  /** The `shard` of a record that this node is about to write. */
  shardOf(key: string, body: Value): number | undefined {
    if (this.#parts === undefined || !kinds.allocation.isKindOf(key)) return undefined
    return this.#parts.own.shardOf(key, body as unknown as AllocationBody)
  }

  onRecordsChanged(keys: readonly string[], change: InventoryChange, now: Millis): void {
    const { replica, placement } = this.#init
    for (const key of keys) {
      if (key === shardsKey) this.#onSetting(now)
      else if (kinds.kept.isKindOf(key)) this.#onList(key, now)
      else if (this.#wasOn && concernsPolicy(key)) this.use().own.onPolicyChanged(now)
    }
    for (const member of change.members) this.#onNodeChanged(member)
    for (const id of change.allocations) {
      const after = placement.inventory.allocation(id)
      const parts = after?.isSharded ? this.use() : this.#parts
      const before = parts && change.before.allocations.get(id)
      if (parts === undefined || (after ?? before) === undefined) continue
      parts.exchange.onAllocationChanged(before, after, now)
      if ((after ?? before)!.member === replica.self) parts.own.pace.onChanged(now)
    }
    if (this.#parts === undefined) return
    this.revision++
    if (change.members.length > 0) this.#ringVersion = undefined
    if (this.#concernsOwnJob(change)) this.#parts.own.onPolicyChanged(now)
    this.#followSwitch(now)
    // A second uncordon changes no member, but its newer stamp also asks for a list.
    if (change.members.includes(replica.self) || keys.includes(kinds.drain.key(replica.self)))
      this.#parts.own.onNodeChanged(now)
    if (this.#wasOn && change.recounted.includes(replica.self)) this.#onOwnLoadChanged(now)
  }

  /** Returns true if this node has to broadcast its free capacity now. */
  takeCapacityReport(now: Millis): boolean {
    if (this.#parts === undefined) return false
    const { reports } = this.#parts
    const isDue = reports.take(now)
    this.#init.placement.availability.expectBroadcast(reports.promisedAt)
    return isDue
  }

  deadline(): Millis | undefined {
    if (this.#parts === undefined) return undefined
    const { exchange, own, reports } = this.#parts
    return earliest(exchange.deadline(), own.deadline(), reports.deadline)
  }

  /** Returns true if it may have changed records. */
  settle(now: Millis): boolean {
    if (this.#parts === undefined) return false
    const { exchange, own } = this.#parts
    if (this.#older.size > 0) this.#followSwitch(now)
    const { version } = this.#init.placement.steward.stewardship
    if (version !== this.#ringVersion) {
      this.#ringVersion = version
      this.#sites = undefined
      exchange.onHoldersChanged(now)
    }
    return own.settle(now) || exchange.review(now)
  }

  get status(): ShardsView {
    const holders = this.#holders ?? null
    if (holders === null || this.isOn) return { holders, suspendedBy: null }
    return { holders, suspendedBy: this.#hasOlderAgent() ? 'older-agent' : 'cluster-feature' }
  }

  get isOn(): boolean {
    if (this.#holders === undefined || this.#hasOlderAgent()) return false
    return !readsAllAllocations(this.#init.placement)
  }

  #hasOlderAgent(): boolean {
    return this.#older.size > 0 && [...this.#older].some((member) => !this.isLost(member))
  }

  #followSwitch(now: Millis): void {
    if (this.#wasOn === this.isOn) return
    this.#wasOn = this.isOn
    this.#tellReaders(this.#init.placement.inventory.jobIds())
    this.use().own.onPolicyChanged(now)
  }

  #onNodeChanged(member: MemberId): void {
    const node = this.#init.placement.inventory.node(member)
    if (node === undefined || node.holdsShards) this.#older.delete(member)
    else this.#older.add(member)
  }

  #tellReaders(jobs: readonly JobId[]): void {
    this.revision++
    this.#init.placement.followers.onJobsChanged(jobs)
  }

  #isInShard(body: AllocationBody, wasSharded: boolean): boolean {
    const { replica, placement } = this.#init
    if (!this.isOn || !canShardAllocation(body)) return false
    const isListFull = placement.inventory.allocationsOn(replica.self).length >= limits.shardedKeys
    if (isListFull && !wasSharded) return false
    const job = placement.inventory.job(body.job)
    return job === undefined ? wasSharded : this.isSharded(job)
  }

  #onOwnLoadChanged(now: Millis): void {
    const { self } = this.#init.replica
    const { inventory, host } = this.#init.placement
    const capacity = inventory.node(self)?.capacity
    if (capacity === undefined) return
    this.use().reports.onChanged(
      inventory.committed(self),
      capacity,
      host.allocations.roster.size,
      now,
    )
  }

  #onSetting(now: Millis): void {
    this.#holders = holdersIn(this.#init.replica.get(shardsKey))
    this.#ringVersion = undefined
    this.use().own.onPolicyChanged(now)
  }

  #onList(key: string, now: Millis): void {
    const { replica, placement } = this.#init
    const hasShards = kinds.kept.read(replica.value(key) ?? null)?.sharded !== undefined
    const parts = hasShards ? this.use() : this.#parts
    for (const shard of parts?.lists.onChanged(firstIdOf(key)) ?? [])
      this.#tellReaders(placement.steward.stewardship.jobsAt(shard))
    parts?.own.pace.onListSeen()
    if (firstIdOf(key) === replica.self) parts?.own.pace.onChanged(now)
    else parts?.exchange.onListChanged(firstIdOf(key), now)
  }

  /** Whether a job on this node has changed, or one that waits for it or is its neighbour. */
  #concernsOwnJob({ jobs, before }: InventoryChange): boolean {
    const { inventory, host } = this.#init.placement
    return jobs.some((id) => {
      const versions = [before.jobs.get(id), inventory.job(id)].flatMap((job) => job ?? [])
      const specs = versions.map(({ spec }) => spec)
      if (specs[0] === specs[1]) return false
      const relations = versions.flatMap((job) => relationsOf(job, inventory))
      const neighbours = relations.flatMap(({ others }) => others.map((other) => other.id))
      return [id, ...specs.flatMap(awaitedBy), ...neighbours].some((job) =>
        host.allocations.roster.hasJob(job),
      )
    })
  }
}
