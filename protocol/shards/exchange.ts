/**
 * Moves sharded records to the nodes that need them. Hosts send to the job's steward. The steward sends to the other
 * holders, to subscribers, and to the hosts that have the same slot. When the steward changes, all send it what
 * they have.
 */

import type { Config } from '../base/config.ts'
import { Deadlines, earlier } from '../base/deadline.ts'
import { hashText } from '../base/hash.ts'
import type { JobId, MemberId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { SparseMap } from '../base/sparse.ts'
import type { EffectSink } from '../contract/effect.ts'
import type { Knowledge } from '../contract/shards.ts'
import type { Placement } from '../placement/placement.ts'
import { entriesFor } from '../placement/state/list-entry.ts'
import { keyOfPlaced, type Placed, readPlaced } from '../placement/state/placed.ts'
import { ofSlot } from '../placement/state/placed-list.ts'
import { isEnded } from '../records/allocation.ts'
import type { Replica } from '../replication/replica.ts'
import { compareRecords, type ReplicaRecord } from '../replication/store/record.ts'
import { Completeness } from './completeness.ts'
import type { Lists } from './lists.ts'
import type { ShardCheck, ShardMessage, ShardSync } from './message.ts'
import { Outbox } from './outbox.ts'
import { Subscriptions } from './subscriptions.ts'

/** The steward compares its records of a job with the other holders this often. */
const checkIntervalMs = 60_000
/** Changes of the ring and missing records wait so long for more news. */
const reviewDelayMs = 250
const askAgainMs = 2000
/** A node that no longer needs records keeps them so long, to hand them over. */
const handoverMs = 5000

export interface ExchangeInit {
  readonly config: Config
  readonly replica: Replica
  readonly placement: Placement
  readonly firstId: number
  isPresent(member: MemberId): boolean
  readonly lists: Lists
  isLost(host: MemberId): boolean
  onKnowledgeChanged(job: JobId): void
  holdersOf(job: JobId): readonly MemberId[]
}

/** A job of which this node has or wants sharded records, or is the steward. */
interface Tracked {
  /** The node to which the records were sent. */
  steward: MemberId
  /** On the steward: the holders and subscribers. */
  receivers: Set<MemberId>
  checkAt: Millis
  evictAt: Millis | undefined
}

export class ShardExchange {
  readonly #init: ExchangeInit
  readonly #self: MemberId
  readonly #outbox: Outbox
  readonly #completeness: Completeness
  readonly #subscriptions = new Subscriptions()
  readonly #jobs = new SparseMap<JobId, Tracked>()
  readonly #reviews = new Deadlines()

  constructor(init: ExchangeInit) {
    const { replica, placement, firstId } = init
    this.#init = init
    this.#self = replica.self
    this.#completeness = new Completeness(replica.self, init.lists, placement.inventory)
    this.#outbox = new Outbox({
      firstId,
      recordOf: (key) => replica.get(key),
      checkOf: (job, now) => ({
        job,
        checksum: this.#checksumOf(job),
        isComplete: this.#isInformedSteward(job, now),
        isCopy: this.#isInformedDeputy(job),
      }),
      onUnanswered: (to, records, now) => this.#detour(to, records, now),
    })
  }

  get isEmpty(): boolean {
    return this.#jobs.size === 0
  }

  missingHosts(job: JobId): readonly MemberId[] {
    return this.#completeness.missingHosts(job)
  }

  /** The steward asks hosts for the records that it lacks. */
  collect(job: JobId, now: Millis): void {
    this.#track(job, now)
  }

  want(job: JobId, now: Millis): void {
    this.#track(job, now)
    this.#subscriptions.want(job, now)
    this.#completeness.follow(job)
    this.#reviews.setEarliest(job, now)
  }

  /** For a job that has a shard. */
  knowledgeOf(job: JobId, now: Millis): Knowledge {
    if (this.#isInformedSteward(job, now)) return 'complete'
    if (!this.#subscriptions.wasConfirmed(job)) return 'unknown'
    const behind = this.#awaitedHosts(job)
    if (behind.length === 0 && this.#subscriptions.isConfirmed(job)) return 'complete'
    return behind.some((host) => this.#completeness.lacksAny(job, host)) ? 'unknown' : 'stale'
  }

  #awaitedHosts(job: JobId): MemberId[] {
    return this.missingHosts(job).filter((host) => !this.#init.isLost(host))
  }

  onListChanged(host: MemberId, now: Millis): void {
    for (const job of this.#completeness.onListChanged(host)) {
      this.#reviewSoon(job, now)
      this.#init.onKnowledgeChanged(job)
    }
  }

  onAllocationChanged(before: Placed | undefined, after: Placed | undefined, now: Millis): void {
    const { member, body, isSharded } = after ?? before!
    if (!isSharded && !this.#jobs.has(body.job)) return
    const { steward, receivers } = this.#track(body.job, now)
    const isOwn = member === this.#self
    if (after === undefined) this.#completeness.recheck(body.job, member)
    if (!after?.isSharded || isEnded(body.state)) this.#reviewSoon(body.job, now)
    else if (!isOwn) this.#reviews.setEarliest(body.job, now + handoverMs)
    if (after === undefined) return
    const { gossipGatherMs, gossipIntervalMs } = this.#init.config
    // The answer to the placement has told the steward already.
    const isStarting = body.state === 'pending' || body.state === 'starting'
    if (steward === this.#self) {
      for (const to of receivers) if (to !== member) this.#send(to, after, now + gossipIntervalMs)
      this.#tellRivals(after, now)
    } else if (isOwn) this.#send(steward, after, isStarting ? now + gossipGatherMs : now)
  }

  /** A member that has changed may have restarted, or missed what was sent while it was absent. */
  onMembersChanged(members: readonly MemberId[], now: Millis): void {
    const { isPresent, placement } = this.#init
    for (const member of members) if (!isPresent(member)) this.#outbox.forget(member)
    const changed = new Set(members.filter(isPresent))
    for (const [job, { steward, receivers }] of this.#jobs) {
      if (changed.has(steward)) this.#greetSteward(steward, job, now)
      for (const to of receivers) if (changed.has(to)) this.#check(to, job, now)
    }
    for (const member of changed)
      for (const placed of placement.inventory.allocationsOn(member))
        if (this.#jobs.get(placed.body.job)?.steward === this.#self) this.#tellRivals(placed, now)
  }

  /** The ring, the labels of nodes or the number of holders has changed. */
  onHoldersChanged(now: Millis): void {
    for (const [job, tracked] of this.#jobs) {
      const steward = this.#stewardOf(job)
      // A node that is only a host has no reviews.
      if (this.#reviews.has(job) || steward === this.#self) this.#reviewSoon(job, now)
      if (steward === tracked.steward) continue
      tracked.steward = steward
      tracked.receivers.clear()
      this.#greetSteward(steward, job, now)
      if (steward === this.#self)
        for (const placed of this.#recordsOf(job)) this.#tellRivals(placed, now)
    }
  }

  onMessage(from: MemberId, message: ShardMessage, now: Millis, out: EffectSink): void {
    if (message.type === 'shard-ack') return this.#outbox.onAck(from, message.id)
    out.push({ type: 'send', to: from, message: { type: 'shard-ack', id: message.id } })
    for (const job of message.wanted) this.#sendAll(from, job, now)
    if (!this.#init.isPresent(from)) return
    for (const check of message.checks) this.#onCheck(from, check, now)
    for (const check of message.subscribed) this.#onSubscribed(from, check, now)
  }

  #onCheck(from: MemberId, { job, checksum, isComplete, isCopy }: ShardCheck, now: Millis): void {
    const isEqual = checksum === this.#checksumOf(job)
    if (from === this.#stewardOf(job)) this.#setConfirmed(job, isEqual && isComplete, now)
    if (isEqual && isCopy) this.#noteCopied(job)
    if (isEqual) return
    this.#sendAll(from, job, now)
    this.#outbox.add(from, 'wanted', job, now)
  }

  #onSubscribed(from: MemberId, { job, checksum }: ShardCheck, now: Millis): void {
    const hasRoom = this.#jobs.has(job) || this.#jobs.size < limits.trackedShards
    if (this.#stewardOf(job) === this.#self && hasRoom) {
      this.#track(job, now).receivers.add(from)
      this.#subscriptions.addSubscriber(job, from, now)
    } else if (!this.#isInformedDeputy(job)) return
    if (checksum !== this.#checksumOf(job)) this.#sendAll(from, job, now)
    this.#outbox.add(from, 'checks', job, now)
  }

  /** A frozen steward is declared down only after half a minute. Until then the other holders are polled. */
  #subscribe(job: JobId, steward: MemberId, now: Millis): void {
    if (steward === this.#self)
      return this.#setConfirmed(job, this.#isInformedSteward(job, now), now)
    this.#outbox.add(steward, 'subscribed', job, now)
    if (!this.#outbox.isSilent(steward)) return
    if (this.#isInformedDeputy(job)) return this.#noteCopied(job)
    for (const holder of this.#init.holdersOf(job))
      if (holder !== this.#self) this.#outbox.add(holder, 'subscribed', job, now)
  }

  #noteCopied(job: JobId): void {
    if (this.#subscriptions.noteCopied(job)) this.#init.onKnowledgeChanged(job)
  }

  /** Whether this node is a holder besides the steward, and lacks no listed record. */
  #isInformedDeputy(job: JobId): boolean {
    const isDeputy = this.#init.holdersOf(job).indexOf(this.#self) > 0
    return isDeputy && this.#awaitedHosts(job).length === 0
  }

  #setConfirmed(job: JobId, isConfirmed: boolean, now: Millis): void {
    if (this.#subscriptions.setConfirmed(job, isConfirmed)) this.#init.onKnowledgeChanged(job)
    if (!isConfirmed && this.#subscriptions.isWanted(job)) this.#reviewSoon(job, now)
  }

  /** The steward is new or may have restarted. */
  #greetSteward(steward: MemberId, job: JobId, now: Millis): void {
    this.#sendAll(steward, job, now)
    this.#setConfirmed(job, false, now)
  }

  #isInformedSteward(id: JobId, now: Millis): boolean {
    const { inventory, steward } = this.#init.placement
    if (this.#stewardOf(id) !== this.#self) return false
    const job = inventory.job(id)
    if (job !== undefined && steward.isCatchingUp(job, now)) return false
    return this.#awaitedHosts(id).length === 0
  }

  /** Joins the records of a message. The inventory has to read them before `onMessage`. */
  receive(from: MemberId, { records }: ShardSync, now: Millis): void {
    const { replica, isPresent } = this.#init
    const older = records.filter(({ key, counter }) => counter < (replica.get(key)?.counter ?? 0))
    const olderKeys = new Set(older.map(({ key }) => key))
    for (const record of replica.joinRecords(from, records, now, from)) {
      const placed = readPlaced(record.key, record)
      const steward = placed && this.#stewardOf(placed.body.job)
      if (steward !== undefined && steward !== from) this.#send(steward, placed!, now)
      // An older write has won, because its host's clock was ahead. The host overrules it when it sees it.
      if (placed && olderKeys.has(record.key)) this.#send(placed.member, placed, now)
    }
    // A host with an old disk has to see what it wrote later.
    for (const record of records) {
      const isOutdated = compareRecords(replica.get(record.key) ?? record, record) > 0
      if (isOutdated && isPresent(from)) this.#outbox.add(from, 'records', record.key, now)
    }
  }

  deadline(): Millis | undefined {
    return earlier(this.#reviews.next(), this.#outbox.deadline())
  }

  /** Returns true if it may have removed records. */
  review(now: Millis): boolean {
    const due = [...this.#reviews.due(now)]
    for (const job of due) this.#review(job, this.#jobs.get(job)!, now)
    return due.length > 0
  }

  flush(now: Millis, out: EffectSink): void {
    this.#outbox.flush(now, out)
  }

  #track(job: JobId, now: Millis): Tracked {
    const known = this.#jobs.get(job)
    if (known !== undefined) return known
    const tracked = {
      steward: this.#stewardOf(job),
      receivers: new Set<MemberId>(),
      checkAt: 0,
      evictAt: undefined,
    }
    this.#jobs.set(job, tracked)
    if (tracked.steward === this.#self) this.#reviewAsSteward(job, tracked, now)
    return tracked
  }

  #review(job: JobId, tracked: Tracked, now: Millis): void {
    const { stewardship } = this.#init.placement.steward
    const records = this.#recordsOf(job)
    const isWanted = this.#subscriptions.isWanted(job)
    const renewAt = this.#subscriptions.renew(job, now, () =>
      this.#subscribe(job, tracked.steward, now),
    )
    if (isWanted && renewAt === undefined) this.#init.onKnowledgeChanged(job)
    const hasSubscribers = this.#subscriptions.subscribersOf(job, now).length > 0
    if (hasSubscribers) this.#reviews.setEarliest(job, now + checkIntervalMs)
    if (renewAt !== undefined) this.#reviews.setEarliest(job, renewAt)
    else if (records.length === 0 && !stewardship.isMine(job) && !hasSubscribers) {
      this.#jobs.delete(job)
      this.#completeness.forget(job)
      return
    }
    if (tracked.steward === this.#self) this.#reviewAsSteward(job, tracked, now)
    const foreign = records.filter(({ member }) => member !== this.#self)
    if (foreign.length > 0) this.#evictUnneeded(job, tracked, foreign, now)
  }

  #reviewAsSteward(job: JobId, tracked: Tracked, now: Millis): void {
    const holders = this.#init.holdersOf(job)
    const isDue = now >= tracked.checkAt
    if (isDue) tracked.checkAt = now + checkIntervalMs
    const receivers = new Set([...holders, ...this.#subscriptions.subscribersOf(job, now)])
    if (this.#recordsOf(job).length > 0)
      for (const to of receivers)
        if (!tracked.receivers.has(to) || (isDue && holders.includes(to))) this.#check(to, job, now)
    tracked.receivers = receivers
    this.#completeness.follow(job)
    const missing = this.#completeness.missingHosts(job).filter(this.#init.isPresent)
    for (const host of missing) this.#outbox.add(host, 'wanted', job, now)
    this.#reviews.setEarliest(job, missing.length > 0 ? now + askAgainMs : tracked.checkAt)
  }

  /** Nobody would update such copies. */
  #evictUnneeded(job: JobId, tracked: Tracked, foreign: readonly Placed[], now: Millis): void {
    const { replica, placement, holdersOf, isPresent } = this.#init
    const needsAll = this.#subscriptions.isWanted(job) || holdersOf(job).includes(this.#self)
    const unneeded = foreign.filter((placed) => {
      const isRetired = !isPresent(placed.member) && !placement.inventory.node(placed.member)
      const isNeeded = needsAll || this.#hostsOfSlot(placed).includes(this.#self)
      return isRetired || !(isNeeded || this.#mayHideGlobalVersion(placed))
    })
    tracked.evictAt = unneeded.length === 0 ? undefined : (tracked.evictAt ?? now + handoverMs)
    if (tracked.evictAt !== undefined && now >= tracked.evictAt) {
      for (const placed of unneeded) replica.evict(keyOfPlaced(placed), now)
      tracked.evictAt = undefined
    }
    this.#reviews.setEarliest(job, tracked.evictAt ?? now + checkIntervalMs)
  }

  /** Its host has failed before it listed the record. Without this copy, an older global version could return. */
  #mayHideGlobalVersion(placed: Placed): boolean {
    const { isPresent, lists } = this.#init
    if (isPresent(placed.member)) return false
    return entriesFor(placed, lists.of(placed.member)).length === 0
  }

  /** An instance stops itself only when it sees the winner of its slot. */
  #tellRivals(placed: Placed, now: Millis): void {
    for (const other of this.#slotOf(placed)) {
      if (other.member === placed.member) continue
      if (!isEnded(other.body.state)) this.#send(other.member, placed, now)
      if (!isEnded(placed.body.state)) this.#send(placed.member, other, now)
    }
  }

  /** The link to a steward may be broken while both nodes are up. The other holders relay what is new to them. */
  #detour(to: MemberId, records: readonly ReplicaRecord[], now: Millis): void {
    for (const record of records) {
      const placed = readPlaced(record.key, record)
      if (placed?.member !== this.#self || this.#stewardOf(placed.body.job) !== to) continue
      for (const holder of this.#init.holdersOf(placed.body.job)) this.#send(holder, placed, now)
    }
  }

  #check(holder: MemberId, job: JobId, now: Millis): void {
    if (holder !== this.#self && this.#init.isPresent(holder))
      this.#outbox.add(holder, 'checks', job, now + this.#init.config.gossipIntervalMs)
  }

  #sendAll(to: MemberId, job: JobId, now: Millis): void {
    for (const placed of this.#recordsOf(job)) this.#send(to, placed, now)
  }

  #send(to: MemberId, placed: Placed, dueAt: Millis): void {
    if (placed.isSharded && to !== this.#self && this.#init.isPresent(to))
      this.#outbox.add(to, 'records', keyOfPlaced(placed), dueAt)
  }

  #reviewSoon(job: JobId, now: Millis): void {
    this.#reviews.setEarliest(job, now + reviewDelayMs)
  }

  #checksumOf(job: JobId): number {
    const hashes = this.#recordsOf(job).map(({ body, stamp }) => hashText(`${body.id} ${stamp}`))
    return hashes.reduce((all, hash) => all ^ hash, 0) >>> 0
  }

  #recordsOf(job: JobId): Placed[] {
    return this.#init.placement.inventory.allocationsOf(job).filter(({ isSharded }) => isSharded)
  }

  #slotOf({ body }: Placed): readonly Placed[] {
    return ofSlot(this.#init.placement.inventory.allocationsOf(body.job), body.slot)
  }

  #hostsOfSlot(placed: Placed): MemberId[] {
    return this.#slotOf(placed).flatMap(({ member, body }) => (isEnded(body.state) ? [] : member))
  }

  #stewardOf(job: JobId): MemberId {
    return this.#init.placement.steward.stewardship.stewardOf(job) ?? this.#self
  }
}
