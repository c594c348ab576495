/** Makes the parts of a replica and ties them to each other. Nothing is decided here. */
import type { BigMaps } from '../base/big-map.ts'
import { ClusterTime } from '../base/cluster-time.ts'
import type { Config } from '../base/config.ts'
import { type EffectId, type MemberId, stampAt } from '../base/id.ts'
import type { Random } from '../base/random.ts'
import type { Seal } from '../base/seal.ts'
import type { StoreWrite } from '../contract/effect.ts'
import { kinds } from '../records/kinds.ts'
import { ClientWrites } from './client-writes.ts'
import { ConflictLog } from './conflicts/conflict-log.ts'
import { RecentWrites } from './conflicts/recent-writes.ts'
import { Witness } from './conflicts/witness.ts'
import { CausalContext } from './context/causal-context.ts'
import { ContextExchange } from './context/context-exchange.ts'
import { Notices } from './context/notices.ts'
import { Proofs } from './context/proofs.ts'
import { Corrections } from './corrections.ts'
import { DiskCheck } from './disk-check.ts'
import { FutureRecords } from './future-records.ts'
import { GossipQueue } from './gossip-queue.ts'
import { RecordApplier } from './record-applier.ts'
import { RecordStorage } from './record-storage.ts'
import { RecordWriter } from './record-writer.ts'
import { settingAside } from './set-aside.ts'
import { RecordMap } from './store/record-map.ts'
import { roomLimitsOf } from './store/room.ts'
import { AntiEntropy } from './sync/anti-entropy.ts'
import { DeltaLog } from './sync/delta-log.ts'
import { Tombstones } from './tombstones.ts'

export interface ReplicaHooks {
  nextEffectId(): EffectId
  /** Other members that are present and have an open link to this one, sorted. */
  peers(): readonly MemberId[]
  /** The number of alive and suspect members, this one included. */
  presentCount(): number
  isPresent(member: MemberId): boolean
  /** Whether the link to the member is kept, and not only open for some messages. Left out, all are. */
  isNeighbour?(member: MemberId): boolean
  /** No other member answers probes, though they may not be declared down yet. */
  isIsolated?(): boolean
  /** See placement/state/joining.ts. */
  isJoining?(): boolean
}

export interface ReplicaInit {
  readonly config: Config
  readonly self: MemberId
  /** Counts the starts of this agent. It is raised and on the disk before anything is written. */
  readonly epoch: number
  /** Where in the epoch the numbers of its records begin; see `saltWrite`. @default 0 */
  readonly salt?: number
  readonly seal: Seal
  readonly random: Random
  readonly maps?: BigMaps | undefined
  readonly shareWeight?: number | undefined
  readonly recordsMax?: number | undefined
  readonly hooks: ReplicaHooks
  /** The cluster's time. By default it is the same as `now`. */
  readonly time?: ClusterTime
  /** What earlier lives of the agent have written, also for other parts of the core. */
  readonly journal: Iterable<StoreWrite>
}

export interface ReplicaParts {
  readonly map: RecordMap
  readonly writer: RecordWriter
  readonly time: ClusterTime
  readonly log: DeltaLog
  readonly storage: RecordStorage
  readonly tombstones: Tombstones
  readonly context: CausalContext
  readonly proofs: Proofs
  readonly notices: Notices
  readonly exchange: ContextExchange
  readonly disk: DiskCheck
  readonly applier: RecordApplier
  readonly futureRecords: FutureRecords
  readonly antiEntropy: AntiEntropy
  readonly gossip: GossipQueue
  readonly clientWrites: ClientWrites
  readonly recent: RecentWrites
  readonly conflicts: ConflictLog
}

export function createReplicaParts(init: ReplicaInit): ReplicaParts {
  const { config, self, random, epoch, salt = 0, seal, hooks, time = new ClusterTime() } = init
  const { tombstoneTtlMs, maxClockDriftMs } = config
  const deletedTtlMs = Math.min(config.endedRetentionMs, tombstoneTtlMs)
  const map = new RecordMap(init.maps, stampAt(tombstoneTtlMs - deletedTtlMs), roomLimitsOf(init))
  const writer = new RecordWriter({ self, epoch, salt, seal, time })
  const log = new DeltaLog()
  const context = new CausalContext(init.journal)
  const storage = new RecordStorage(self, config.storageRetryMs, context)
  const tombstones = new Tombstones({ ttlMs: tombstoneTtlMs, deletedTtlMs, map, time, context })
  const recent = new RecentWrites({ self, map, storage })
  const witness = new Witness({ self, map, members: hooks })
  const conflicts = new ConflictLog({ self, config, time, map, recent, witness })
  const peers = () => hooks.peers()
  const isPresent = (member: MemberId): boolean => hooks.isPresent(member)
  const common = { self, config, time, map, writer, storage, tombstones, recent, context, peers }
  const gossip = new GossipQueue(config.gossipIntervalMs, () => hooks.presentCount())
  const history = {
    proofs: new Proofs({ self, map, context, isPresent }),
    notices: new Notices(common),
    exchange: new ContextExchange(common),
    disk: new DiskCheck({ ...common, epoch }),
  }
  const corrections = new Corrections(common)
  const applier = new RecordApplier({
    ...common,
    ...history,
    corrections,
    seal,
    log,
    gossip,
    witness,
    asHeld: settingAside(init.journal),
    onApplying: (record, isAutomatic, now) => {
      if (kinds.conflict.isKindOf(record.key)) return conflicts.onApplying(record, now)
      recent.onApplying(record, isAutomatic, now)
      witness.onApplying(record, now)
    },
  })
  const futureRecords = new FutureRecords({
    ...common,
    maxClockDriftMs,
    applier,
    corrections,
    isPresent,
  })
  const antiEntropy = new AntiEntropy({
    ...common,
    random,
    log,
    applier,
    isPresent,
    presentCount: () => hooks.presentCount(),
    onCompared: (now) => history.disk.onCompared(now),
    isNeighbour: (member) => hooks.isNeighbour?.(member) ?? true,
    isJoining: () => hooks.isJoining?.() === true,
    isStorm: (now) => gossip.isStorm(now),
  })
  const isIsolated = () => hooks.isIsolated?.() === true
  const clientWrites = new ClientWrites({ ...common, applier, gossip, isIsolated })
  const state = { time, map, writer, log, storage, tombstones, context, recent, conflicts }
  return { ...state, ...history, applier, futureRecords, antiEntropy, gossip, clientWrites }
}
