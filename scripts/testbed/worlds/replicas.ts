/** Replicas without the rest of their agents: packets and gossip may be lost, and disks take a while. */
import * as assert from 'uvu/assert'
import { decodeCanonical, encodeCanonical } from '../../../protocol/base/bytes.ts'
import { type Config, defaultConfig } from '../../../protocol/base/config.ts'
import { fingerprint } from '../../../protocol/base/hash.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import { Random } from '../../../protocol/base/random.ts'
import { check, type Schema } from '../../../protocol/base/schema.ts'
import type { Seal } from '../../../protocol/base/seal.ts'
import type { Value } from '../../../protocol/base/value.ts'
import type { Effect, Persist, StoreWrite } from '../../../protocol/contract/effect.ts'
import {
  type ReplicationMessage,
  replicationMessages,
} from '../../../protocol/replication/message.ts'
import { Replica } from '../../../protocol/replication/replica.ts'
import type { ReplicaRecord } from '../../../protocol/replication/store/record.ts'
import { recordSchema } from '../../../protocol/replication/store/record-schema.ts'
import { signRecord } from '../../../protocol/replication/store/signature.ts'
import { Network } from './network.ts'

const diskMs = 3

/** Signatures that can be checked by anybody and made by anybody: enough to catch a changed record. */
export function toySeal(self: MemberId): Seal {
  const seal = (author: MemberId, bytes: Uint8Array) => fingerprint(author + textOf(bytes))
  return {
    sign: (bytes) => Uint8Array.from(Buffer.from(seal(self, bytes), 'latin1')),
    verify: (author, bytes, signature) => seal(author, bytes) === textOf(signature),
  }
}

/** One character for each byte. */
function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
}

/** As cheap as a look, for tests with very many records. */
export const noSeal: Seal = {
  sign: () => new Uint8Array(64),
  verify: () => true,
}

export function makeRecord(
  fields: Partial<ReplicaRecord> & { author: string; counter: number; key: string },
): ReplicaRecord {
  const full = { stamp: fields.counter, replaces: null, body: 'x' as Value, ...fields }
  return signRecord(full, toySeal(fields.author))
}

export interface LoneInit {
  self?: MemberId
  config?: Partial<Config>
  epoch?: number
  seal?: Seal
  seed?: number
  shareWeight?: number | undefined
  recordsMax?: number | undefined
  journal?: Iterable<StoreWrite>
  peers?: () => readonly MemberId[]
  present?: () => readonly MemberId[]
}

export function makeReplica(init: LoneInit = {}): Replica {
  const self = init.self ?? 'm1'
  let lastEffectId = 0
  const present = init.present ?? (() => [self, ...(init.peers?.() ?? [])])
  return new Replica({
    config: { ...defaultConfig, ...init.config },
    self,
    epoch: init.epoch ?? 1,
    seal: init.seal ?? toySeal(self),
    random: new Random(init.seed ?? 1),
    hooks: {
      nextEffectId: () => ++lastEffectId,
      peers: init.peers ?? (() => []),
      presentCount: () => present().length,
      isPresent: (member) => present().includes(member),
    },
    journal: init.journal ?? [],
    shareWeight: init.shareWeight,
    recordsMax: init.recordsMax,
  })
}

/** One member: its replica and its disk. */
interface Host {
  replica: Replica
  disk: Map<string, Value>
  diskFails: boolean
}

export interface ReplicasInit extends Pick<LoneInit, 'shareWeight' | 'recordsMax'> {
  members: readonly MemberId[]
  seed?: number
  config?: Partial<Config>
  seal?: (self: MemberId) => Seal
  /** In a thousand. */
  loss?: number
  gossipLoss?: number
  latencyMs?: number
  /** Messages are encoded, measured, decoded and checked. */
  measured?: boolean
  /** Whom a member cannot reach it takes for dead; left out, it takes all that run for present. */
  presentByLink?: boolean
}

export class Replicas {
  readonly network: Network
  readonly hosts = new Map<MemberId, Host>()
  readonly log: string[] = []
  readonly counts: { [type: string]: number } = {}
  bytes = 0
  /** Bytes of the records in the messages, to tell what the rest costs. */
  recordBytes = 0
  loss: number
  gossipLoss: number
  readonly #init: ReplicasInit
  readonly #random: Random
  #epoch = 0

  constructor(init: ReplicasInit) {
    this.#init = init
    this.#random = new Random(init.seed ?? 1)
    this.loss = init.loss ?? 0
    this.gossipLoss = init.gossipLoss ?? 0
    const { latencyMs = 10 } = init
    this.network = new Network(
      {
        deadline: (at) => this.replica(at).deadline(),
        wake: (at) => this.act(at, () => {}),
      },
      { startMs: 1_700_000_000_000, latencyMs, random: this.#random },
    )
    for (const member of init.members) this.start(member)
    for (const member of init.members) this.#exchangeLater(member)
  }

  get now(): number {
    return this.network.now
  }

  replica(member: MemberId): Replica {
    return this.hosts.get(member)!.replica
  }

  start(member: MemberId, disk = new Map<string, Value>()): void {
    const isSeen = (other: MemberId): boolean =>
      !this.#init.presentByLink || other === member || this.network.connects(member, other)
    const present = () => this.network.running().filter(isSeen)
    const replica = makeReplica({
      self: member,
      epoch: ++this.#epoch,
      seed: this.#random.uint32(),
      seal: this.#init.seal?.(member) ?? toySeal(member),
      config: this.#init.config ?? {},
      journal: [...disk].map(([key, value]) => ({ key, value })),
      peers: () =>
        present().filter((each) => each !== member && this.network.connects(member, each)),
      present,
      shareWeight: this.#init.shareWeight,
      recordsMax: this.#init.recordsMax,
    })
    this.hosts.set(member, { replica, disk, diskFails: false })
    this.network.start(member)
    this.act(member, () => replica.start(this.now))
    this.#tellMembers()
  }

  /** The agent comes back with what its disk kept. */
  restart(member: MemberId): void {
    this.start(member, this.hosts.get(member)!.disk)
    for (const other of this.hosts.keys())
      if (other !== member && this.network.connects(member, other)) this.#openLink(member, other)
  }

  crash(member: MemberId): void {
    this.network.kill(member)
    this.#tellMembers()
  }

  cut(a: MemberId, b: MemberId): void {
    this.network.cut(a, b)
    this.#tellMembers()
  }

  heal(a: MemberId, b: MemberId): void {
    this.network.heal(a, b)
    this.#tellMembers()
    this.#openLink(a, b)
  }

  /** One step of a member. */
  act<T>(member: MemberId, step: (replica: Replica, out: Effect[]) => T): T {
    const { replica } = this.hosts.get(member)!
    const out: Effect[] = []
    const result = step(replica, out)
    if ((replica.deadline() ?? Number.POSITIVE_INFINITY) <= this.now)
      replica.onDeadlines(this.now, out)
    const batch = replica.takeBatch(this.now)
    const persist = replica.flush()
    if (persist !== undefined) this.#persist(member, persist)
    if (batch.length > 0) this.#gossip(member, batch)
    for (const effect of out) this.#perform(member, effect)
    assert.ok((replica.deadline() ?? Number.POSITIVE_INFINITY) > this.now, 'nothing is left to do')
    return result
  }

  advance(ms: number): void {
    this.network.advance(ms)
  }

  areEqual(): boolean {
    return new Set(this.network.running().map((member) => this.replica(member).root())).size === 1
  }

  #openLink(a: MemberId, b: MemberId): void {
    if (!this.network.isRunning(a) || !this.network.isRunning(b)) return
    for (const [self, other] of [[a, b] as const, [b, a] as const])
      this.act(self, (replica, out) => {
        replica.checkDisk(other, this.now, out)
        replica.onLinkOpened(other, this.now, out)
      })
  }

  #tellMembers(): void {
    for (const member of this.network.running())
      this.act(member, (replica, out) =>
        replica.onMembersChanged([...this.hosts.keys()], this.now, out),
      )
  }

  #perform(from: MemberId, effect: Effect): void {
    if (effect.type === 'notify') this.log.push(`${from} ${effect.notification.type}`)
    if (effect.type !== 'send') return
    const message = effect.message as ReplicationMessage
    this.counts[message.type] = (this.counts[message.type] ?? 0) + 1
    const received = this.#init.measured ? this.#measure(message) : message
    this.#deliver(from, effect.to, this.loss, (replica, out) =>
      replica.onMessage(from, received, this.now, out),
    )
  }

  #deliver(
    from: MemberId,
    to: MemberId,
    loss: number,
    step: (replica: Replica, out: Effect[]) => void,
  ): void {
    this.network.hop(from, to, () => this.act(to, step), loss)
  }

  #gossip(from: MemberId, records: readonly ReplicaRecord[]): void {
    this.counts.gossip = (this.counts.gossip ?? 0) + 1
    for (const to of this.hosts.keys())
      if (to !== from)
        this.#deliver(from, to, this.gossipLoss, (replica) =>
          replica.joinRecords(from, records, this.now),
        )
  }

  #persist(member: MemberId, { id, writes }: Persist): void {
    this.network.afterInLife(member, diskMs, () => {
      const { disk, diskFails } = this.hosts.get(member)!
      if (!diskFails) applyWrites(disk, writes)
      this.act(member, (replica, out) =>
        diskFails
          ? replica.onPersistFailed(id, 'disk-full', this.now, out)
          : replica.onPersisted(id, this.now, out),
      )
    })
  }

  /** Once a second each member hears the root of another, as on the ring exchange. */
  #exchangeLater(member: MemberId): void {
    this.network.after(500 + this.#random.below(1000), () => {
      this.#exchangeLater(member)
      const others = this.network.running().filter((each) => each !== member)
      const to = this.#random.pick(others)
      if (to === undefined || !this.network.isRunning(member)) return
      this.#tellRoot(member, to)
      this.#tellRoot(to, member)
    })
  }

  #tellRoot(from: MemberId, to: MemberId): void {
    const root = this.replica(from).root()
    this.#deliver(from, to, this.loss, (replica) =>
      replica.antiEntropy.onPeerRoot(from, root, this.now),
    )
  }

  #measure(message: ReplicationMessage): ReplicationMessage {
    const bytes = encodeCanonical(message as unknown as Value)
    this.bytes += bytes.length
    const records = (message as { records?: ReplicaRecord[] }).records ?? []
    for (const record of records)
      this.recordBytes += encodeCanonical(record as unknown as Value).length
    return decode(bytes)
  }
}

export function applyWrites(disk: Map<string, Value>, writes: readonly StoreWrite[]): void {
  for (const { key, value } of writes)
    if (value === null) disk.delete(key)
    else disk.set(key, value)
}

/** As the codec does it. */
export function decode(bytes: Uint8Array): ReplicationMessage {
  const value = decodeCanonical(bytes) as { type: keyof typeof replicationMessages }
  const read = check(replicationMessages[value.type] as Schema<ReplicationMessage>, value)
  if (!read.ok) throw new Error(JSON.stringify(read.issues))
  for (const record of (read.value as { records?: ReplicaRecord[] }).records ?? []) {
    const inner = check(recordSchema, record)
    if (!inner.ok) throw new Error(JSON.stringify(inner.issues))
  }
  return read.value
}
