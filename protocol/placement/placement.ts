/**
 * Placement as a whole: what is known (`inventory`, `availability`), the side that decides (`steward`), and the side
 * that runs things (`host`). A steward may find that its own node is the best for a slot. It then asks its own host as
 * it would ask another member. Such requests wait in a queue, so that neither side is called while it is at work.
 */

import type { BigMaps } from '../base/big-map.ts'
import type { Config } from '../base/config.ts'
import { earliest } from '../base/deadline.ts'
import type { JobId, MemberId, Millis } from '../base/id.ts'
import { isPresent } from '../base/member-state.ts'
import { Random } from '../base/random.ts'
import type { EffectSink, Notification } from '../contract/effect.ts'
import type { Event } from '../contract/event.ts'
import type { PlannedSlot } from '../contract/plan.ts'
import { isLive } from '../records/allocation.ts'
import type { JobSpec } from '../records/job/job.ts'
import { kinds } from '../records/kinds.ts'
import type { NodeBody } from '../records/node.ts'
import { Contention } from './contention/contention.ts'
import { atOnce, dryRun } from './dry-run/dry-run.ts'
import { dryRunSystemJob } from './dry-run/system-job.ts'
import { areAllowed } from './fit/allowed-places.ts'
import { isMeantFor } from './host/admission.ts'
import { awaitedNews } from './host/awaited-news.ts'
import { Host } from './host/host.ts'
import type { Job } from './job/job.ts'
import { Quarantines } from './quarantine/quarantines.ts'
import { startObstacle } from './start-obstacle.ts'
import type { Availability } from './state/availability.ts'
import { AvailabilityTable } from './state/availability-table.ts'
import { notificationsOf } from './state/change-notifications.ts'
import { ClockNotifications } from './state/clock-notifications.ts'
import { conditionNotifications } from './state/condition-notifications.ts'
import type { PlacementContext } from './state/context.ts'
import { DocumentNotifications } from './state/document-notifications.ts'
import { Followers } from './state/followers.ts'
import { Inventory } from './state/inventory.ts'
import { type InventoryChange, isEmpty } from './state/inventory-change.ts'
import { Isolation, type IsolationInit } from './state/isolation.ts'
import { recordsOfJob } from './state/job-records.ts'
import { MeshNotifications } from './state/mesh-notifications.ts'
import type { PlacementMessage, StopRequest } from './state/message.ts'
import { forReceiver } from './state/message.ts'
import { ReconnectedMembers } from './state/reconnected-members.ts'
import { VolumeNotifications } from './state/volume-notifications.ts'
import { Steward } from './steward/steward.ts'
import { StrictSlots } from './strict/strict-slots.ts'
import { Departures } from './volumes/departures.ts'
import { type Place, type SlotVolumes, VolumeMoves } from './volumes/moves.ts'
import { Witness } from './witness/witness.ts'

export interface PlacementInit extends Pick<IsolationInit, 'linked'> {
  readonly config: Config
  readonly context: PlacementContext
  readonly random: Random
  readonly node: NodeBody
  /** With `all`, this member also reports what others do. */
  readonly news: 'all' | undefined
  readonly maps: BigMaps | undefined
  /** Returns the replica's record of a key, to send to another member. */
  readonly recordOf: (key: string) => unknown
}

export class Placement {
  readonly inventory: Inventory
  readonly steward: Steward
  readonly host: Host
  readonly availability: AvailabilityTable
  readonly strictSlots: StrictSlots
  readonly quarantines: Quarantines
  readonly followers = new Followers()
  readonly #isolation: Isolation
  readonly #contention: Contention
  readonly #witness: Witness
  readonly #moves: VolumeMoves
  readonly #departures: Departures
  readonly #self: MemberId
  readonly #context: PlacementContext
  readonly #reconnected: ReconnectedMembers
  readonly #asked: PlacementMessage[] = []
  readonly #recordOf: PlacementInit['recordOf']
  readonly #news: 'all' | undefined
  /** It has taken over what another member knows. */
  #isInformed = false
  #newsSince: Millis | undefined
  readonly #clockNews = new ClockNotifications()
  readonly #documentNews = new DocumentNotifications()
  readonly #meshNews = new MeshNotifications()
  readonly #volumeNews = new VolumeNotifications()

  constructor({ config, context, random, node, news, maps, recordOf, linked }: PlacementInit) {
    this.#self = context.self
    this.#context = context
    this.#recordOf = recordOf
    this.#news = news
    this.inventory = new Inventory(context, maps)
    const { self, toNow } = context
    this.availability = new AvailabilityTable({ config, self, maps, toNow })
    this.#reconnected = new ReconnectedMembers(context)
    this.quarantines = new Quarantines({
      isMeantFor,
      context,
      inventory: this.inventory,
      reconnected: this.#reconnected,
    })
    this.#isolation = new Isolation({ config, context, inventory: this.inventory, linked })
    this.strictSlots = new StrictSlots({ config, context, inventory: this.inventory, recordOf })
    this.host = new Host({
      config,
      context,
      reconnected: this.#reconnected,
      inventory: this.inventory,
      random: new Random(random.uint32()),
      node,
      recordOf,
      quarantines: this.quarantines,
      isolation: this.#isolation,
      witnessOf: (job, now) => this.#witnessOf(job, now),
      judge: (question, now) => this.#witness.judge(question, now),
      leases: this.strictSlots.leases,
      permit: (...asked) => this.#contention.systemPermits.take(...asked),
      claimed: () => this.#contention.claims.held,
    })
    this.#witness = new Witness({
      context,
      inventory: this.inventory,
      promises: this.strictSlots.promises,
      recordOf: ({ member, body }) => recordOf(kinds.allocation.key(member, body.id)),
    })
    this.#moves = new VolumeMoves({
      context,
      own: this.host.allocations.volumes,
      known: this.inventory.volumes,
      lacksStateRoom: (member) => this.inventory.node(member)?.lacksStateRoom === true,
      findPlace: (slot, now) => this.#findPlace(slot, now),
    })
    this.#departures = new Departures({
      context,
      inventory: this.inventory,
      destinationOf: ({ id: job }, slot, now) =>
        this.#findPlace({ job, slot, isUsed: true, avoids: () => false }, now).to,
    })
    const askSelf = (message: PlacementMessage) => void this.#asked.push(message)
    this.steward = new Steward({
      config,
      context,
      reconnected: this.#reconnected,
      inventory: this.inventory,
      random: new Random(random.uint32()),
      quarantines: this.quarantines,
      isolation: this.#isolation,
      maps,
      hooks: {
        availability: (member) => this.availability.get(member),
        records: (job) => recordsOfJob(job, { context, inventory: this.inventory, recordOf }),
        askSelf,
      },
    })
    this.#contention = new Contention(this, { config, recordOf, askSelf })
  }

  /** Whoever was away a moment ago may not have heard of what others have begun. */
  #witnessOf(job: JobId, now: Millis): MemberId | undefined {
    const { stewardship } = this.steward
    const isInformed = (member: MemberId) => !this.#reconnected.hasJustReturned(member, now)
    return stewardship.witnessOf(job, isInformed) ?? stewardship.witnessOf(job)
  }

  /** Whether the constraints of the spec allow the places that the live slots of the job have now. */
  allowsPlacesOf(spec: JobSpec): boolean {
    const { inventory } = this
    const places = new Map<number, MemberId>()
    for (const { member, body } of inventory.allocationsOf(spec.id))
      if (isLive(body.state) && body.slot < spec.count && isPresent(this.#context.stateOf(member)))
        places.set(body.slot, member)
    const nodes = this.#context.present().map((member) => {
      return { member, node: inventory.node(member), draining: inventory.isDraining(member) }
    })
    return areAllowed(spec, [...places.values()], nodes)
  }

  /** What would become of the slots of the job. It need not be as it is in the inventory. */
  dryRun(job: Job, now: Millis): PlannedSlot[] {
    const { inventory, steward } = this
    if (job.spec.type === 'system')
      return dryRunSystemJob(steward.evaluator.factsOf(job, now, true), inventory, now)
    return dryRun(job, steward.evaluator.factsOf(atOnce(job), now, true))
  }

  startObstacle(job: JobId, member: MemberId, now: Millis): string | undefined {
    return startObstacle(job, member, { inventory: this.inventory, context: this.#context, now })
  }

  /** Takes over what another member knows of the cluster, but nothing of what it does itself. */
  adopt(other: Placement): void {
    this.#isInformed = true
    this.inventory.adopt(other.inventory)
    this.availability.adopt(other.availability)
    this.steward.adopt(other.steward)
    this.quarantines.adopt(other.quarantines)
    this.strictSlots.adopt(other.strictSlots)
    this.host.allocations.claims.waves.adopt(other.host.allocations.claims.waves)
  }

  start(now: Millis): void {
    if (this.#news === 'all') this.#newsSince = now
    if (!this.#isInformed) {
      this.#isolation.start(now)
      const isAbsent = (member: MemberId): boolean => !isPresent(this.#context.stateOf(member))
      this.#reconnected.start(this.inventory.nodeIds().filter(isAbsent), now)
    }
    this.strictSlots.start(now)
    this.host.start(now)
  }

  /** Changes that were written before this time are not reported. */
  tellNewsSince(time: Millis): void {
    if (this.#newsSince !== undefined) this.#newsSince = time
  }

  onMessage(from: MemberId, message: PlacementMessage, now: Millis, out: EffectSink): void {
    switch (message.type) {
      case 'place-request': {
        const response = this.host.onPlaceRequest(message, now, out)
        out.push({
          type: 'send',
          to: from,
          message: forReceiver(response, this.inventory.node(from)),
        })
        return
      }
      case 'place-response':
        if (message.availability && from !== this.#self)
          this.learn(from, [message.availability], now)
        this.#contention.onPlaceResponse(from, message, now, out)
        return this.steward.onPlaceResponse(from, message, now)
      case 'volume-handover':
        return this.#moves.onHandover(from, message, out)
      case 'load-report':
        return this.steward.evaluator.autoscaler.onReport(from, message, now, out)
      case 'volume-receipt':
        return this.#moves.onReceipt(from, message)
      case 'stop-request':
        return this.#onStopRequest(message, now, out)
      case 'begin-request':
        out.push({ type: 'send', to: from, message: this.#witness.answer(message, now) })
        return
      case 'begin-response':
        return this.host.onBeginResponse(from, message, now, out)
      case 'awaited-news':
        // The steward has seen the record that came with it.
        return
      default:
        return this.#contention.onMessage(from, message, now, out)
    }
  }

  onRecordsChanged(keys: readonly string[], now: Millis, out: EffectSink): InventoryChange {
    const change = this.inventory.refresh(keys)
    this.followers.onRecordsChanged(keys, change)
    this.quarantines.onInventoryChanged(change, now)
    this.strictSlots.onInventoryChanged(change, now)
    for (const id of this.strictSlots.onRecordsChanged(keys, now)) this.host.allocations.touch(id)
    this.#contention.onRecordsChanged(keys, now)
    this.#moves.touch()
    this.#tellNews(keys, change, now, out)
    if (isEmpty(change)) return change
    this.#noteStrangers(change)
    this.#tellWaiting(change, out)
    this.host.onInventoryChanged(change, now, out)
    this.steward.onInventoryChanged(change, now)
    this.#tellQuarantines(now, out)
    return change
  }

  onMembersChanged(members: readonly MemberId[], now: Millis, out: EffectSink): void {
    this.followers.onMembersChanged(members)
    for (const member of members) this.#reconnected.note(member, this.#context.stateOf(member), now)
    for (const member of members) this.quarantines.onMemberChanged(member, now)
    this.#isolation.review(now)
    this.strictSlots.onMembersChanged(members, now)
    this.#moves.touch()
    this.host.onMembersChanged(members, now, out)
    this.steward.onMembersChanged(members, now)
    this.#tellQuarantines(now, out)
  }

  #tellQuarantines(now: Millis, out: EffectSink): void {
    this.quarantines.tell((job) => this.steward.stewardship.stewardOf(job) === this.#self, now, out)
  }

  /**
   * Returns the members that must act when `member` dies, given that those in `gone` are dead, too. These are the next
   * stewards of its jobs, the stewards of the jobs that it runs, the members that run the same slots, and the voters if
   * it is one.
   */
  concernedBy(member: MemberId, gone: readonly MemberId[]): MemberId[] {
    const slots = this.inventory.allocationsOn(member).map(({ body }) => body)
    const others = slots.flatMap(({ job, slot }) =>
      this.inventory.allocationsOf(job).filter(({ body }) => body.slot === slot),
    )
    const jobs = slots.map(({ job }) => job)
    const stewards = this.steward.stewardship.nextStewardsOf(member, gone, jobs)
    const voters = this.strictSlots.voters.recorded() ?? []
    return [
      ...others.map((placed) => placed.member),
      ...stewards,
      ...(voters.includes(member) ? voters : []),
    ]
  }

  /** Returns true if the news makes a difference now. */
  learn(from: MemberId, entries: readonly Availability[], now: Millis): boolean {
    let isNews = false
    for (const member of this.availability.learn(from, entries, now))
      if (this.steward.onAvailabilityChanged(member, now)) isNews = true
    return isNews || this.availability.isOvertaken
  }

  /** Takes in what the author of a broadcast has free. */
  hear(entry: Availability, now: Millis): void {
    if (this.availability.hear(entry, now)) this.steward.onAvailabilityChanged(entry.member, now)
  }

  /** Returns true if the event was for the host. */
  onEvent(event: Event, now: Millis, out: EffectSink): boolean {
    const { volumes } = this.host.allocations
    if (event.type === 'volume-copied') volumes.noteCopy(event.volume, event.outcome)
    if (this.#departures.isAwaited(event)) {
      const request = this.#departures.take(event.id, now)
      if (request !== undefined) this.host.onStopRequest(request, now, out)
      return true
    }
    return this.#moves.onEvent(event, now, out) || this.host.onEvent(event, now, out)
  }

  #onStopRequest(request: StopRequest, now: Millis, out: EffectSink): void {
    if (!this.#departures.isTooEarly(request, now, out)) this.host.onStopRequest(request, now, out)
  }

  /** Lets the host answer the requests of this member's own steward. Returns true if that may have changed records. */
  settle(now: Millis, out: EffectSink): boolean {
    const mayMove = this.#moves.hasWork && this.host.ownState().isSettled
    if (mayMove) this.#moves.review(now, out)
    const hasAdmitted = this.#contention.claims.review(now, out)
    const own = this.host.availability(now)
    if (this.availability.setOwn(own, now)) this.steward.onAvailabilityChanged(this.#self, now)
    const hasWritten = this.host.allocations.volumes.settle(now, out)
    if (this.#asked.length === 0) return mayMove || hasAdmitted || hasWritten
    for (const asked of this.#asked.splice(0)) {
      const told =
        asked.type === 'place-request' ? this.host.onPlaceRequest(asked, now, out) : asked
      this.onMessage(this.#self, told, now, out)
    }
    return true
  }

  deadline(): Millis | undefined {
    const next = earliest(this.host.deadline(), this.steward.deadline(), this.#moves.deadline())
    const claims = earliest(this.#contention.claims.deadline(), this.#isolation.deadline())
    return earliest(
      earliest(next, claims, this.host.allocations.volumes.checkpoints.deadline()),
      this.availability.deadline(),
      this.strictSlots.deadline,
    )
  }

  onDeadlines(now: Millis, out: EffectSink): void {
    this.#isolation.onDeadlines(now)
    this.strictSlots.onDeadlines(now, out)
    this.#moves.onDeadlines(now)
    this.host.onDeadlines(now, out)
    this.#contention.claims.onDeadlines(now, out)
    this.steward.onDeadlines(now, out)
  }

  #noteStrangers({ allocations }: InventoryChange): void {
    for (const id of allocations) {
      const member = this.inventory.allocation(id)?.member
      if (member && this.#context.stateOf(member) === undefined)
        this.#reconnected.noteStranger(member)
    }
  }

  #tellWaiting(change: InventoryChange, out: EffectSink): void {
    const { inventory } = this
    const stewardOf = (job: JobId) => this.steward.stewardship.stewardOf(job)
    for (const { body, to } of awaitedNews(change, { self: this.#self, inventory, stewardOf })) {
      const records = [this.#recordOf(kinds.allocation.key(this.#self, body.id))]
      for (const member of to)
        out.push({ type: 'send', to: member, message: { type: 'awaited-news', records } })
    }
  }

  /** Where the volumes of a slot can go that are on this node. */
  #findPlace({ job: id, slot, isUsed, avoids }: SlotVolumes, now: Millis): Place {
    const { inventory } = this
    const wish = inventory.volumes.wishFor(this.#self, id, slot)
    if (wish !== undefined && !isPresent(this.#context.stateOf(wish)))
      return { refusal: `${inventory.node(wish)?.name ?? wish} is not available` }
    const job = inventory.job(id)
    if (job === undefined) return { to: wish }
    const { slotSearch } = this.steward.evaluator.factsOf(job, now, true)
    if (isUsed) slotSearch.occupancy.remove(this.#self)
    const refusal = wish && slotSearch.refusalToMove(wish)
    if (refusal)
      return {
        refusal: `${inventory.node(wish)?.name ?? wish} cannot run the instance: ${refusal.message}`,
      }
    return { to: slotSearch.destinationOf(slot, { member: this.#self }, avoids) }
  }

  #tellNews(keys: readonly string[], change: InventoryChange, now: Millis, out: EffectSink): void {
    const since = this.#newsSince
    if (since === undefined) return
    const context = this.#context
    const { inventory } = this
    const tell = (news: Iterable<Notification>): void => {
      for (const notification of news) out.push({ type: 'notify', notification })
    }
    if (!isEmpty(change)) {
      const sources = { context, inventory, since, time: context.medianTime(now) }
      const others = change.members.filter((member) => member !== this.#self)
      tell(notificationsOf(change, sources))
      tell(conditionNotifications(change, inventory, sources))
      tell(this.#clockNews.of(others, inventory))
    }
    tell(this.#documentNews.of(keys, context, since))
    tell(this.#meshNews.of(keys, inventory.mesh, context, since))
    tell(this.#volumeNews.of(keys, context, since))
  }
}
