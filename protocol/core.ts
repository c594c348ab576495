/**
 * The protocol of one member, deterministic: the same init and the same (event, now) sequence give the same
 * effects, byte for byte. The core only routes. It hands each event to the module that it concerns, then lets the
 * modules tell each other what changed until nothing does (settlement.ts), and puts what must be durable first.
 *
 * A restart is a new core made from the journal, plus one `tasks-observed`. Nothing is done before the raised
 * epoch is durable: it is part of every dot and of the incarnation, so neither is ever used twice.
 */

import { earlier } from './base/deadline.ts'
import { type EffectId, type MemberId, type Millis, stampsPerMs } from './base/id.ts'
import { invariant, unreachable } from './base/invariant.ts'
import { hasOnlyUpdates, isRejection } from './broadcaster.ts'
import { coordinationMessages } from './contract/coordination.ts'
import { type Effect, type EffectSink, isUnconditional } from './contract/effect.ts'
import type { Event } from './contract/event.ts'
import type { Envelope } from './contract/forwarding.ts'
import type { Broadcast, Exchange, Message } from './contract/message.ts'
import type { ClusterView } from './contract/view.ts'
import { membershipMessages } from './membership/message.ts'
import { MeshKeeper } from './mesh/keeper.ts'
import { OwnNode } from './own-node.ts'
import { OwnTime } from './own-time.ts'
import { type CoreInit, createParts, type Parts, type SharedMemory } from './parts.ts'
import { keyPrefixes } from './records/kinds.ts'
import { Rejections } from './rejections.ts'
import { type ReplicationMessage, replicationMessages } from './replication/message.ts'
import { nameSuspects } from './replication/set-aside.ts'
import type { ReplicaRecord } from './replication/store/record.ts'
import { Settlement } from './settlement.ts'
import { createView } from './views/cluster.ts'

export interface Core {
  step(event: Event, now: Millis): Effect[]
  /** The same as `step`, into a sink. */
  stepInto(event: Event, now: Millis, sink: EffectSink): void
  /** When to step with a tick at the latest. */
  deadline(): Millis | undefined
  view(): ClusterView
  /** Whether it has compared its records with another member since it started, and awaits no established one. */
  hasCompared(): boolean
}

export type { CoreInit } from './parts.ts'

export function createCore(init: CoreInit): Core {
  return new MemberCore(init)
}

export class MemberCore implements Core {
  /** Public for protocol/quiet/, which makes the simplest steps of simulated members itself. */
  readonly parts: Parts
  readonly #self: MemberId
  readonly #awayMs: Millis
  readonly #node: OwnNode
  readonly #time: OwnTime
  readonly #settlement: Settlement
  readonly #rejections = new Rejections()
  readonly #view: ClusterView
  /** Placement has read the records of the journal. */
  #isInformed = false
  /** False in most steps: they are ticks, probes and acks that bring nothing new, and nothing follows from them. */
  #hasNews = false
  #now: Millis = 0
  #previousNow: Millis = 0
  #lastEffectId: EffectId = 0
  readonly #out: Effect[] = []

  constructor(init: CoreInit, shared: SharedMemory = {}) {
    this.#self = init.self
    this.#awayMs = init.config.awayMs
    const hooks = {
      now: () => this.#now,
      nextEffectId: () => this.#nextEffectId(),
      exchangeFor: (to: MemberId, now: Millis) => this.#exchangeFor(to, now),
      onExchange: (from: MemberId, exchange: Exchange, now: Millis) =>
        this.#onExchange(from, exchange, now),
    }
    this.parts = createParts(init, hooks, shared)
    this.#node = new OwnNode(this.parts, init.node)
    this.#time = new OwnTime(this.parts, this.#node)
    const mesh = new MeshKeeper(this.parts, this.#node, init.config)
    this.#settlement = new Settlement(this.parts, this.#time, mesh, this.#rejections, init.config)
    this.#view = createView({
      ...this.parts,
      self: init.self,
      rejections: this.#rejections.counts,
      now: () => this.#now,
      time: () => this.parts.timekeeper.time.at(this.#now),
      range: () => this.#node.range,
    })
  }

  /** Begins with all that another core knows, as if the journal had told it: a simulator's warm start. */
  adopt({ parts }: MemberCore): void {
    this.parts.membership.adopt(parts.membership)
    this.parts.replica.adopt(parts.replica)
    this.parts.placement.adopt(parts.placement)
    this.#isInformed = true
  }

  step(event: Event, now: Millis): Effect[] {
    const effects: Effect[] = []
    try {
      this.stepInto(event, now, effects)
    } catch (error) {
      nameSuspects(error, this.parts.replica)
      throw error
    }
    return effects
  }

  stepInto(event: Event, driverNow: Millis, sink: EffectSink): void {
    const { epoch, timekeeper, replica } = this.parts
    const now = timekeeper.read(driverNow)
    invariant(now >= this.#now, () => `now went back, from ${this.#now} to ${now}`)
    this.#previousNow = this.#now
    this.#now = now
    const out = this.#out
    invariant(out.length === 0, 'a step began before the one before had ended')
    // A probe with an equal root can end the joining.
    this.#hasNews = !isRoutine(event) || this.parts.joining.isActive
    const wasUnsettled = replica.hasUnapplied
    if (wasUnsettled) {
      replica.applyStored(now)
      this.#settlement.passOnRecords(now, out)
    }
    if (epoch.isDurable) this.#dispatch(event, now, out)
    else this.#begin(event, now, out)
    if (wasUnsettled) this.#hasNews = true
    // A vote waits for this step's write. The next step settles for both, at the latest when that write has ended.
    if (epoch.isDurable && !replica.hasUnapplied) this.#settle(now, out)
    if (this.#hasNews) this.#persist(now, sink)
    this.parts.forwarder.emit(this.parts.coordinator.batched(out), now, sink)
    out.length = 0
  }

  deadline(): Millis | undefined {
    const { epoch, membership, timekeeper } = this.parts
    if (!epoch.isDurable) return epoch.deadline
    return timekeeper.toDriver(earlier(membership.deadline(), this.#settlement.deadline()))
  }

  /** The earliest deadline of all modules but membership. */
  get othersDeadline(): Millis | undefined {
    return this.#settlement.deadline()
  }

  /** Good until the next step. */
  view(): ClusterView {
    return this.#view
  }

  hasCompared(): boolean {
    return this.parts.replica.antiEntropy.hasCompared && !this.parts.joining.awaitsAny()
  }

  #settle(now: Millis, out: Effect[]): void {
    if (this.#hasNews) this.#node.settle(now)
    if (!this.#settlement.performDue(this.#hasNews, now, out)) return
    this.#node.settle(now)
    this.#settlement.settle(now, out)
    this.#hasNews = true
  }

  #begin(event: Event, now: Millis, out: Effect[]): void {
    const { epoch, placement, membership } = this.parts
    const held = epoch.hold(event, () => this.#nextEffectId(), now, out)
    if (!epoch.isDurable && epoch.hasFailed && !this.#isInformed) {
      // The view shows what the journal has meanwhile. Nothing of it may be said to others yet.
      this.#settlement.onRecordsChanged(this.#journaledKeys(), now, [])
      this.#isInformed = true
    }
    if (!epoch.isDurable) return
    this.#time.begin(now)
    if (!this.#isInformed) this.#settlement.onRecordsChanged(this.#journaledKeys(), now, out)
    placement.start(now)
    this.#node.settle(now)
    this.#node.write(now)
    membership.start(now, out)
    if (!this.#isInformed || epoch.hasFailed)
      for (const member of placement.inventory.nodeIds())
        membership.parts.unlisted.review(member, now)
    for (const earlier of held) this.#dispatch(earlier, now, out)
  }

  #journaledKeys(): string[] {
    const { replica } = this.parts
    replica.takeChanges()
    return keyPrefixes.flatMap((prefix) => replica.scanKeys(prefix))
  }

  #dispatch(event: Event, now: Millis, out: Effect[]): void {
    const { membership, placement, replica, timekeeper, coordinator } = this.parts
    switch (event.type) {
      case 'tick':
        return
      case 'message-received':
        return this.#onMessage(event.from, event.message, now, out)
      case 'broadcast-received':
        return this.#onBroadcast(event.broadcast, now, out)
      case 'message-refused': {
        const { from, reason, detail } = event
        return this.#rejections.add({ from, reason, detail }, out)
      }
      case 'link-opened':
        return this.#onLinkOpened(event.member, now, out)
      case 'link-closed':
        return membership.onLinkClosed(event.member, now, out)
      case 'clock-set':
        coordinator.onClockSet(now)
        replica.onClockSet()
        return timekeeper.onMachineSet(event.aheadMs)
      case 'knock-answered':
        return membership.watch.onKnockAnswered(event.member, now)
      case 'knock-failed':
        return membership.watch.onKnockFailed(event.member)
      case 'loop-delayed':
        return this.#onLoopDelayed(event.delayMs, now)
      case 'persisted':
        this.#hasNews = replica.onPersisted(event.id, now, out)
        if (coordinator.onWritten(event.id, true)) this.#hasNews = true
        return
      case 'effect-failed':
        coordinator.onWritten(event.id, false)
        if (!placement.onEvent(event, now, out))
          replica.onPersistFailed(event.id, event.code, now, out)
        return
      case 'ports-reserved':
      case 'task-started':
      case 'task-stopped':
      case 'task-exited':
      case 'check-reported':
      case 'task-examined':
      case 'handoff-ended':
      case 'volumes-sent':
      case 'files-fetched':
      case 'volume-copied':
      case 'eviction-requested':
      case 'volume-measured':
      case 'volume-restored':
        placement.onEvent(event, now, out)
        return
      case 'tasks-observed':
        return placement.host.onTasksObserved(event, now, out)
      case 'node-changed':
        return this.#node.change(event.node, now)
      case 'resources-measured':
        return placement.host.setUsed(event.used)
      case 'load-measured':
        return placement.steward.evaluator.autoscaler.onMeasured(event.loads, now, out)
      case 'jobs-wanted':
        return this.parts.shards.want(event.jobs, now)
      case 'request-received':
        return this.#onRequest(event, now, out)
      case 'leave-requested':
        return this.#leave(event.keepTasks, now, out)
      default:
        unreachable(event)
    }
  }

  #onLoopDelayed(delayMs: Millis, now: Millis): void {
    const { placement, coordinator, membership } = this.parts
    placement.steward.postponeAsks(delayMs)
    // The event may have the time from before the delay.
    coordinator.onLoopDelayed(delayMs, Math.max(now, this.#previousNow + delayMs))
    membership.watch.onLoopDelayed(delayMs, now)
  }

  #onLinkOpened(member: MemberId, now: Millis, out: Effect[]): void {
    const { membership, replica, timekeeper } = this.parts
    replica.checkDisk(member, now, out)
    replica.introduce(member, out)
    membership.onLinkOpened(member, timekeeper.isDoubted, now, out)
    replica.onLinkOpened(member, now, out)
  }

  #onMessage(from: MemberId, message: Message, now: Millis, out: Effect[]): void {
    const { membership, placement } = this.parts
    if (from === this.#self) return
    placement.strictSlots.onHeard(from, now)
    // Membership itself notes the sender of its own messages as heard.
    if (!isMembershipMessage(message)) membership.onHeard(from, now, out)
    this.#deliver(from, message, now, out)
  }

  /** A forwarded message may be old, so the failure detector does not count its sender as heard. */
  #onEnvelope(from: MemberId, envelope: Envelope, now: Millis, out: Effect[]): void {
    const opened = this.parts.forwarder.receive(from, envelope, out)
    if (opened === undefined) return
    this.#hasNews = true
    if ('reason' in opened) this.#rejections.add(opened, out)
    else this.#deliver(opened.from, opened.message, now, out)
  }

  #deliver(from: MemberId, message: Message, now: Millis, out: Effect[]): void {
    const { membership, replica, placement, timekeeper } = this.parts
    // A restarted member sends this once to each of its first peers.
    if (message.type === 'disk-ask') placement.availability.noteRestart(from, now)
    if (isReplicationMessage(message)) return replica.onMessage(from, message, now, out)
    switch (message.type) {
      case 'place-request':
      case 'preempt-request':
      case 'place-response':
      case 'begin-request':
      case 'begin-response':
      case 'awaited-news':
        // Placement is to see what the sender saw, so the records that the message carries come first.
        replica.joinRecords(from, message.records as ReplicaRecord[], now, from)
        if (message.type === 'begin-request') replica.secure(message.records as ReplicaRecord[])
        this.#settlement.passOnRecords(now, out)
        // These records may be the first news of a strict slot, and until then nobody was noted as heard.
        placement.strictSlots.onHeard(from, now)
        return placement.onMessage(from, message, now, out)
      case 'voters-request':
      case 'voters-response':
        replica.joinRecords(from, message.records as ReplicaRecord[], now, from)
        replica.secure(message.records as ReplicaRecord[])
        this.#settlement.passOnRecords(now, out)
        return placement.strictSlots.onMessage(from, message, now, out)
      case 'write-batch':
        for (const each of message.messages) this.#onMessage(from, each, now, out)
        return
      case 'lock-request':
        return this.parts.coordinator.onMessage(from, message, now)
      case 'lock-response':
      case 'lock-release':
      case 'quorum-request':
      case 'quorum-response':
        replica.joinRecords(from, message.records, now, from)
        return this.parts.coordinator.onMessage(from, message, now)
      case 'load-report':
      case 'stop-request':
      case 'withdraw-request':
      case 'consent-request':
      case 'consent-response':
      case 'permit-request':
      case 'permit-response':
      case 'volume-handover':
      case 'volume-receipt':
        return placement.onMessage(from, message, now, out)
      case 'aggregate':
        return this.#onPart(from, message.part, now, out)
      case 'aggregate-merge':
        for (const part of message.parts)
          if (this.#takeIn(part, now, out)) this.parts.aggregation.merge(part, now, out)
        return
      case 'shard-sync': {
        const { exchange } = this.parts.shards.use()
        exchange.receive(from, message, now)
        this.#settlement.passOnRecords(now, out)
        return exchange.onMessage(from, message, now, out)
      }
      case 'shard-ack':
        return this.parts.shards.exchange?.onMessage(from, message, now, out)
      case 'forward':
        return this.#onEnvelope(from, message, now, out)
      case 'clock':
        return timekeeper.onMessage(from, message, now, out)
      default:
        return membership.onMessage(from, message, now, out)
    }
  }

  #onBroadcast(broadcast: Broadcast, now: Millis, out: Effect[]): void {
    const { aggregation, replica } = this.parts
    const { author, parts } = broadcast
    if (author === this.#self || !this.#takeIn(broadcast, now, out)) return
    if (hasOnlyUpdates(broadcast)) return
    replica.noteBroadcast(now, parts?.length)
    aggregation.noteBatches(parts?.length ?? 1, now)
    for (const part of parts ?? [])
      if (part.author === this.#self) aggregation.onEcho(part)
      else this.#takeIn(part, now, out)
  }

  /** A member asks this one to broadcast its batch. */
  #onPart(from: MemberId, part: Broadcast, now: Millis, out: Effect[]): void {
    if (part.author !== from)
      return this.#rejections.add({ from, reason: 'not-the-owner', detail: 'aggregate' }, out)
    if (this.#takeIn(part, now, out)) this.parts.aggregation.add(part, now, out)
  }

  /** Applies what the author itself says in a broadcast. Returns false if that is rejected. */
  #takeIn(broadcast: Broadcast, now: Millis, out: Effect[]): boolean {
    const { broadcaster, membership, placement, replica } = this.parts
    const opened = broadcaster.open(broadcast)
    if (isRejection(opened)) {
      this.#rejections.add(opened, out)
      return false
    }
    membership.applyUpdates(opened.updates, now, out)
    if (opened.availability !== undefined) placement.hear(opened.availability, now)
    const { author, records } = broadcast
    if (records.length > 0)
      replica.joinRecords(author, records, now, opened.vouchesForRecords ? author : null)
    return true
  }

  #onRequest(event: Event & { type: 'request-received' }, now: Millis, out: Effect[]): void {
    const { leaving, coordinator } = this.parts
    if (!leaving.isLeaving) return coordinator.onRequest(event.request, event.command, now, out)
    const problem = { code: 'leaving', detail: 'this node is leaving the cluster' } as const
    out.push({ type: 'reply', request: event.request, reply: { ok: false, problem } })
  }

  #leave(keepTasks: boolean, now: Millis, out: Effect[]): void {
    const { leaving } = this.parts
    if (!leaving.isLeaving) this.#node.leave(keepTasks ? now + this.#awayMs : undefined, now)
    leaving.request(keepTasks, now, out)
  }

  /** What this member says with each of its probes and acks. */
  #exchangeFor(to: MemberId, now: Millis): Exchange {
    const { replica, timekeeper, placement } = this.parts
    return {
      root: replica.root(),
      clock: timekeeper.time.at(now) * stampsPerMs,
      availability: placement.availability.entriesFor(to, now),
    }
  }

  #onExchange(from: MemberId, { root, availability }: Exchange, now: Millis): void {
    const { replica, placement } = this.parts
    if (root !== replica.root()) this.#hasNews = true
    replica.antiEntropy.onPeerRoot(from, root, now)
    if (availability.length > 0 && placement.learn(from, availability, now)) this.#hasNews = true
  }

  /** All writes of the step are one effect, the first of its list. */
  #persist(now: Millis, sink: EffectSink): void {
    const { replica, memberJournal, placement, coordinator } = this.parts
    const persist = replica.flush(!replica.storageFailed || this.#out.every(isUnconditional))
    const ballot = placement.strictSlots.acceptor.takeWrite()
    const votes = coordinator.acceptor.takeWrites()
    const others = memberJournal.take(persist !== undefined, now)
    if (ballot !== undefined) others.push(ballot)
    others.push(...placement.strictSlots.oldDisk.takeWrites())
    others.push(...votes, ...placement.host.allocations.pinned.takeWrites())
    const writes = others.length === 0 ? persist?.writes : [...(persist?.writes ?? []), ...others]
    if (writes === undefined) return
    const hasVote = ballot !== undefined || coordinator.acceptor.hasVotes
    const isLazy = persist === undefined ? votes.length === writes.length : persist.canWait
    const canWait = isLazy && !hasVote && this.#out.every(promisesNothing)
    const id = persist?.id ?? this.#nextEffectId()
    if (votes.length > 0) coordinator.acceptor.onWriting(id, this.#out)
    sink.push({ type: 'persist', id, writes, ...(canWait && { canWait }) })
  }

  #nextEffectId(): EffectId {
    this.#lastEffectId += 1
    return this.#lastEffectId
  }
}

/**
 * True if it tells nobody that what this step writes is on the disk. The requests of a steward bring all that their
 * receivers need. A vote on a quorum write is not among these effects yet.
 */
function promisesNothing(effect: Effect): boolean {
  if (effect.type !== 'send')
    return effect.type === 'notify' || effect.type === 'reply' || effect.type === 'publish'
  const { type } = effect.message
  return (
    type === 'place-request' || type === 'stop-request' || Object.hasOwn(coordinationMessages, type)
  )
}

/** Only membership or forwarding is concerned, unless it finds something new. */
function isRoutine(event: Event): boolean {
  if (event.type === 'tick') return true
  if (event.type === 'broadcast-received') return hasOnlyUpdates(event.broadcast)
  if (event.type !== 'message-received') return false
  return event.message.type === 'forward' || isMembershipMessage(event.message)
}

function isMembershipMessage(message: Message): boolean {
  return Object.hasOwn(membershipMessages, message.type)
}

function isReplicationMessage(message: Message): message is ReplicationMessage {
  return Object.hasOwn(replicationMessages, message.type)
}
