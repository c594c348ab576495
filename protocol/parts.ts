/**
 * The modules of one member, made and tied to each other: what each needs of its siblings it gets as a function, so
 * that none imports another. Nothing is decided here.
 */

import { Aggregation } from './aggregation/aggregation.ts'
import type { BigMaps } from './base/big-map.ts'
import type { Config } from './base/config.ts'
import { type EffectId, type MemberId, type Millis, numbersPerEpoch } from './base/id.ts'
import { isPresent } from './base/member-state.ts'
import { Random } from './base/random.ts'
import type { Seal } from './base/seal.ts'
import { Broadcaster } from './broadcaster.ts'
import { Requests } from './commands/requests.ts'
import type { StoreWrite } from './contract/effect.ts'
import { Coordinator } from './coordination/coordinator.ts'
import { Epoch } from './epoch.ts'
import { Forwarder } from './forwarding/forwarder.ts'
import { Leaving } from './leaving.ts'
import { firstIncarnation, journaledMembers, MemberJournal } from './member-journal.ts'
import { Membership } from './membership/membership.ts'
import type { MembershipHooks, MembershipInit, RecordedMembers } from './membership/parts.ts'
import type { MemberRings } from './membership/ring.ts'
import { networkWishesOf } from './mesh/wishes.ts'
import { Placement } from './placement/placement.ts'
import type { PlacementContext } from './placement/state/context.ts'
import {
  expectedMembers,
  hasLeft,
  isMissing,
  mayReturn,
  needsClaim,
} from './placement/state/forgotten.ts'
import { Joining } from './placement/state/joining.ts'
import { Rebalancer } from './rebalance/rebalancer.ts'
import { kinds } from './records/kinds.ts'
import type { NodeBody } from './records/node.ts'
import { siteOf } from './records/node.ts'
import { Replica } from './replication/replica.ts'
import { Shards } from './shards/shards.ts'
import { Timekeeper } from './timekeeping/timekeeper.ts'

export interface CoreInit {
  readonly config: Config
  readonly self: MemberId
  readonly seed: number
  readonly seal: Seal
  /** What was persisted in earlier lives; empty in the first. */
  readonly journal: Iterable<StoreWrite>
  readonly node: NodeBody
  /** What others do is told as well; left out, only what this member does itself. */
  readonly news?: 'all'
  /** A simulation gives nodes a small share of the replica, so that it is soon full. @default limits.shareWeight */
  readonly shareWeight?: number | undefined
}

/** Structures that thousands of members in one process share; left out, a member has its own. */
export interface SharedMemory {
  readonly maps?: BigMaps | undefined
  readonly rings?: (() => MemberRings) | undefined
}

export interface PartsHooks extends Omit<MembershipHooks, 'onAck'> {
  now(): Millis
  nextEffectId(): EffectId
}

export interface Parts {
  readonly epoch: Epoch
  readonly timekeeper: Timekeeper
  readonly membership: Membership
  readonly replica: Replica
  readonly placement: Placement
  readonly rebalancer: Rebalancer
  readonly requests: Requests
  readonly coordinator: Coordinator
  readonly broadcaster: Broadcaster
  readonly aggregation: Aggregation
  readonly forwarder: Forwarder
  readonly shards: Shards
  readonly joining: Joining
  readonly leaving: Leaving
  readonly memberJournal: MemberJournal
}

export function createParts(
  init: CoreInit,
  hooks: PartsHooks,
  { maps, rings }: SharedMemory,
): Parts {
  const journal = [...init.journal]
  const random = new Random(init.seed)
  const { self, seal } = init
  const epoch = new Epoch(journal)
  const timekeeper: Timekeeper = createTimekeeper(init, () => ({ membership, replica, placement }))
  const made = { epoch, random, hooks, journal, timekeeper, maps }
  const onAck: MembershipHooks['onAck'] = (from, ack, askedAt, now, out) => {
    timekeeper.onAck(from, ack, askedAt, now, out)
    if (askedAt !== undefined) placement.strictSlots.onAnswered(from, askedAt, now)
  }
  const recorded: RecordedMembers = recordedMembers(() => ({ membership, replica, placement }))
  const membership = createMembership(init, { ...made, rings, onAck, recorded })
  const replica = createReplica(init, { ...made, membership }, () => joining.isActive)
  const joining: Joining = createJoining(init, { hooks, membership, replica })
  const placement: Placement = createPlacement(
    init,
    { ...made, membership, replica, joining },
    () => shards,
  )
  const shards: Shards = createShards(init, { ...made, membership, replica, placement })
  placement.strictSlots.restore(journal, epoch.value === 1)
  placement.host.allocations.pinned.restore(journal)
  const requests = new Requests({
    replica,
    placement,
    stateOf: (member) => membership.stateOf(member),
    scheduleLag: () => timekeeper.scheduleLagMs,
  })
  const rebalancer = new Rebalancer({
    ...{ placement, membership, replica },
    now: () => hooks.now(),
    time: () => timekeeper.time.at(hooks.now()),
    tellsNews: init.news === 'all',
  })
  const broadcaster = new Broadcaster({ self, epoch: epoch.value, salt: epoch.salt, seal })
  const leaving = new Leaving({
    host: placement.host,
    keeper: placement.strictSlots.keeper,
    membership,
  })
  const nodeOf = (member: MemberId): NodeBody | undefined => placement.inventory.node(member)
  return {
    epoch,
    timekeeper,
    membership,
    replica,
    placement,
    rebalancer,
    requests,
    coordinator: createCoordinator(
      init,
      { ...made, membership, replica },
      { placement, requests, joining },
    ),
    broadcaster,
    aggregation: createAggregation(self, { broadcaster, membership, placement }),
    forwarder: new Forwarder({ self, epoch, seal, membership, nodeOf }),
    shards,
    joining,
    leaving,
    memberJournal: new MemberJournal(),
  }
}

interface Made {
  readonly epoch: Epoch
  readonly random: Random
  readonly hooks: PartsHooks
  readonly journal: readonly StoreWrite[]
  readonly timekeeper: Timekeeper
  readonly maps: BigMaps | undefined
  readonly membership: Membership
  readonly replica: Replica
}

/** Membership is made before the parts that have the records. */
function recordedMembers(
  parts: () => Pick<Parts, 'membership' | 'replica' | 'placement'>,
): RecordedMembers {
  const facts: Pick<PlacementContext, 'read' | 'stateOf'> = {
    read: (key) => parts().replica.get(key),
    stateOf: (member) => parts().membership.stateOf(member),
  }
  return {
    has: (member) => parts().placement.inventory.node(member) !== undefined,
    count: () => parts().placement.inventory.nodeCount,
    isMissing: (member) => isMissing(facts, member),
    needsClaim: (member) => needsClaim(facts, member),
    siteOf: (member) => siteOf(parts().placement.inventory.node(member)),
  }
}

function knownMembers({ hooks, membership }: Pick<Made, 'hooks' | 'membership'>): MemberId[] {
  return [...membership.census.known(), ...membership.parts.unlisted.list(hooks.now())]
}

function createJoining(
  { self, node }: CoreInit,
  { hooks, membership, replica }: Pick<Made, 'hooks' | 'membership' | 'replica'>,
): Joining {
  const joining = new Joining({
    self,
    read: (key) => replica.get(key),
    stateOf: (member) => membership.stateOf(member),
    known: () => knownMembers({ hooks, membership }),
    hasJoined: () => replica.antiEntropy.hasJoined,
  })
  if (node.joins) joining.restore(replica.scanKeys(kinds.node.prefix).length > 1)
  return joining
}

function createAggregation(
  self: MemberId,
  { broadcaster, membership, placement }: Pick<Parts, 'broadcaster' | 'membership' | 'placement'>,
): Aggregation {
  return new Aggregation({
    self,
    broadcaster,
    presentCount: () => membership.census.presentCount,
    hasOlderAgent: () => {
      for (const member of placement.inventory.notAggregating())
        if (isPresent(membership.stateOf(member))) return true
      return false
    },
    canMerge: (member) => placement.inventory.node(member)?.mergesAggregates === true,
    ownerOf: (name) => placement.steward.stewardship.stewardOf(name),
  })
}

function createShards(
  { config }: CoreInit,
  parts: Pick<Parts, 'epoch' | 'timekeeper' | 'membership' | 'replica' | 'placement'> &
    Pick<Made, 'hooks'>,
): Shards {
  const { epoch, hooks, timekeeper, membership, replica, placement } = parts
  return new Shards({
    config,
    replica,
    placement,
    firstId: epoch.value * numbersPerEpoch + epoch.salt,
    isPresent: (member) => isPresent(membership.stateOf(member)),
    time: () => timekeeper.time.at(hooks.now()),
  })
}

function createCoordinator(
  { config }: CoreInit,
  { epoch, hooks, journal, timekeeper, membership, replica }: Omit<Made, 'random' | 'maps'>,
  { placement, requests, joining }: Pick<Parts, 'placement' | 'requests' | 'joining'>,
): Coordinator {
  return new Coordinator({
    config,
    replica,
    placement,
    requests,
    joining,
    journal,
    life: epoch.value,
    stateOf: (member) => membership.stateOf(member),
    present: () => membership.census.present(),
    now: () => hooks.now(),
    time: () => timekeeper.time.at(hooks.now()),
  })
}

/** The timekeeper is made before the parts that it reads. */
function createTimekeeper(
  { config, self }: CoreInit,
  parts: () => Pick<Parts, 'membership' | 'replica' | 'placement'>,
): Timekeeper {
  const stateOf: Membership['stateOf'] = (member) => parts().membership.stateOf(member)
  const machineAheadOf = (member: MemberId): Millis =>
    parts().placement.inventory.node(member)?.clockAheadMs ?? 0
  const read: Replica['get'] = (key) => parts().replica.get(key)
  const facts = { self, read, stateOf }
  const nodes = (): readonly MemberId[] => parts().placement.inventory.nodeIds()
  const expected = (): MemberId[] => expectedMembers(facts, nodes())
  return new Timekeeper({
    self,
    maxClockDriftMs: config.maxClockDriftMs,
    isPresent: (member) => isPresent(stateOf(member)),
    present: () => parts().membership.census.present(),
    probe: (member, now, out) => parts().membership.watch.askOnce(member, now, out),
    isLone: () => parts().membership.census.size <= 1 && expected().length <= 1,
    machinesAhead: () => {
      const { membership, placement } = parts()
      const { census } = membership
      if (2 * placement.steward.stewardship.workerOnlyCount <= census.presentCount) return []
      return census.present().map(machineAheadOf)
    },
    machineAheadOf,
    expected,
    shutDown: () => nodes().filter((each) => hasLeft(facts, each) && mayReturn(facts, each)),
  })
}

function createMembership(
  { config, self }: CoreInit,
  made: Omit<Made, 'membership' | 'replica'> &
    Pick<MembershipInit, 'rings' | 'recorded'> &
    Pick<MembershipHooks, 'onAck'>,
): Membership {
  const { epoch, random, hooks, journal, maps, rings, onAck, recorded } = made
  const membership = new Membership({
    config,
    self,
    incarnation: firstIncarnation(journal, { self, epoch: epoch.value }),
    random: new Random(random.uint32()),
    hooks: { ...hooks, onAck },
    recorded,
    maps,
    rings,
  })
  membership.seed(journaledMembers(journal, self))
  return membership
}

function createReplica(
  { config, self, seal, shareWeight }: CoreInit,
  { epoch, random, hooks, journal, timekeeper, maps, membership }: Omit<Made, 'replica'>,
  isJoining: () => boolean,
): Replica {
  const isHere = (member: MemberId) => isPresent(membership.stateOf(member))
  return new Replica({
    config,
    self,
    epoch: epoch.value,
    salt: epoch.salt,
    seal,
    random: new Random(random.uint32()),
    hooks: {
      nextEffectId: () => hooks.nextEffectId(),
      peers: () => membership.links.list().filter((member) => member !== self && isHere(member)),
      presentCount: () => membership.census.presentCount,
      isPresent: isHere,
      isNeighbour: (member) => membership.parts.around.neighbours().includes(member),
      isIsolated: () => membership.census.reachedCount === 1,
      isJoining,
    },
    maps,
    shareWeight,
    time: timekeeper.time,
    journal,
  })
}

function createPlacement(
  { config, self, node, news }: CoreInit,
  made: Omit<Made, 'epoch' | 'journal'> & Pick<Parts, 'joining'>,
  shards: () => Shards,
): Placement {
  const { random, hooks, timekeeper, maps, membership, replica, joining } = made
  const context: PlacementContext = {
    self,
    present: () => membership.census.present(),
    presentCount: () => membership.census.presentCount,
    takeMoves: () => membership.census.takeMoves(),
    stateOf: (member) => membership.stateOf(member),
    incarnationOf: (member) => membership.incarnationOf(member),
    known: () => knownMembers(made),
    probe: (member, out) => membership.watch.askOnce(member, hooks.now(), out),
    read: (key) => replica.get(key),
    versions: (key) => replica.versions(key),
    write: (key, body, isOnTheWay) =>
      replica.writeOwn(key, body, hooks.now(), isOnTheWay, shards().shardOf(key, body)),
    shards,
    expire: (keys, endedAt) => replica.expire(keys, endedAt, hooks.now()),
    nextEffectId: () => hooks.nextEffectId(),
    stamp: (now) => replica.stamp(now),
    medianTime: (now) => timekeeper.medianAt(now),
    hasSurelyPassed: (until, keepMs) => timekeeper.hasSurelyPassed(until, keepMs, hooks.now()),
    scheduleLag: () => timekeeper.scheduleLagMs,
    steadyTime: (now) => timekeeper.steadyTime(now),
    toNow: (time) => timekeeper.time.toNow(time),
    networkWishesOf: (spec) =>
      networkWishesOf(spec, { record: context.read, keys: (prefix) => replica.keys(prefix) }),
    disk: () => replica,
    joining,
    hasCaughtUp: (now) => replica.antiEntropy.catchUp.isDone(now),
    wasDropped: (key) => replica.wasDropped(key),
    isDurable: (key) => replica.isDurable(key),
    canPersist: () => !replica.storageFailed,
    lacksRoomFor: (kind, weight) => replica.lacksRoomFor(kind, weight),
  }
  const recordOf = (key: string) => replica.get(key)
  const linked = () => membership.links.list()
  return new Placement({ linked, config, news, maps, random, node, recordOf, context })
}
