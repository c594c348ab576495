/**
 * A cluster of which one member is real: the core behind the API. The other nodes are hollow. They answer the probes
 * and requests of that core at once, and it hears of their allocations by gossip. It decides about all jobs, because no
 * other member could.
 */
import { type Config, defaultConfig } from '../../protocol/base/config.ts'
import { type MemberId, numbersPerEpoch, stampAt } from '../../protocol/base/id.ts'
import { Random } from '../../protocol/base/random.ts'
import type { Seal } from '../../protocol/base/seal.ts'
import type { Value } from '../../protocol/base/value.ts'
import type { StoreWrite } from '../../protocol/contract/effect.ts'
import type { Broadcast, Message } from '../../protocol/contract/message.ts'
import { epochWrite } from '../../protocol/epoch.ts'
import { memberWrite } from '../../protocol/member-journal.ts'
import type { PlacementContext } from '../../protocol/placement/state/context.ts'
import { Inventory, type InventoryChange } from '../../protocol/placement/state/inventory.ts'
import { isKept } from '../../protocol/records/kept.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import { recordWrite } from '../../protocol/replication/journaled-records.ts'
import type { ReplicaRecord } from '../../protocol/replication/store/record.ts'
import { restoreTasks } from '../../sim/what-if/tasks.ts'
import type { Agenda } from './agenda.ts'
import { HollowNode } from './hollow-node.ts'
import { RealMember } from './real-member.ts'

export interface DescribedNode {
  readonly id: MemberId
  readonly node: NodeBody
}

export interface HollowClusterInit {
  readonly seed: number
  /** What is known from earlier lives. */
  readonly settled: readonly ReplicaRecord[]
}

interface Outbox {
  readonly records: Map<string, ReplicaRecord>
  isScheduled: boolean
}

/** Nobody here lies, so nothing is signed. */
const trust: Seal = { sign: () => unsigned, verify: () => true }
const unsigned = new Uint8Array(0)
/** All agents have started before: the settled records are of their first life. */
const incarnation = 2
const latencyUs = 1000

export class HollowCluster {
  readonly agenda: Agenda
  readonly config: Config = defaultConfig
  readonly random: Random
  readonly real: RealMember
  readonly nodes = new Map<MemberId, HollowNode>()
  /** What all hollow nodes know of jobs and allocations. */
  readonly inventory: Inventory
  /** The records that the hollow nodes have written. */
  readonly #own = new Map<string, ReplicaRecord>()
  /** The keys of allocations by their node. */
  readonly #keys = new Map<MemberId, Set<string>>()
  readonly #outboxes = new Map<MemberId, Outbox>()
  readonly #changed: string[] = []
  readonly #settled: readonly ReplicaRecord[]
  #lastCounter = incarnation * numbersPerEpoch
  #lastEffect = 0

  constructor(agenda: Agenda, all: readonly DescribedNode[], { seed, settled }: HollowClusterInit) {
    this.agenda = agenda
    this.random = new Random(seed)
    const [first, ...others] = all as [DescribedNode, ...DescribedNode[]]
    const journal = [
      epochWrite(incarnation - 1),
      ...others.flatMap(({ id, node }) => this.#journalOf(id, node)),
      ...settled.map(recordWrite),
    ]
    for (const { author, key } of settled)
      if (kinds.allocation.isKindOf(key)) this.#keysOf(author).add(key)
    this.#settled = settled
    const { config } = this
    const init = { config, self: first.id, seed, seal: trust, journal, node: first.node }
    this.real = new RealMember(this, { ...init, news: 'all' })
    this.inventory = new Inventory(this.contextOf(''))
    for (const { id, node } of others) this.nodes.set(id, new HollowNode(this, id, node))
  }

  start(): void {
    const machines = [this.real, ...this.nodes.values()]
    restoreTasks(machines, { at: this.agenda.nowMs, records: [...this.#settled] })
    this.real.start()
    this.inventory.refresh(this.real.keys())
    for (const node of this.nodes.values()) node.start()
  }

  #journalOf(id: MemberId, node: NodeBody): StoreWrite[] {
    const body = { ...node } as unknown as Value
    return [
      memberWrite({ member: id, incarnation, state: 'alive' }),
      recordWrite(this.#record(id, kinds.node.key(id), body, stampAt(this.agenda.nowMs))),
    ]
  }

  read(key: string): ReplicaRecord | undefined {
    return this.#own.get(key) ?? this.real.core.parts.replica.get(key)
  }

  contextOf(self: MemberId): PlacementContext {
    const { membership, replica } = this.real.core.parts
    return {
      self,
      present: () => membership.census.present(),
      presentCount: () => membership.census.presentCount,
      takeMoves: () => ({ came: [], gone: [] }),
      stateOf: (member) => membership.stateOf(member),
      incarnationOf: (member) => membership.incarnationOf(member),
      known: () => membership.census.known(),
      probe: () => {},
      read: (key) => this.read(key),
      versions: (key) => replica.versions(key),
      write: (key, body, isOnTheWay = false) => this.#write(self, key, body, isOnTheWay),
      expire: () => {},
      nextEffectId: () => ++this.#lastEffect,
      stamp: (now) => replica.stamp(now),
      medianTime: (now) => now,
      hasSurelyPassed: () => false,
      scheduleLag: () => 0,
      steadyTime: (now) => now,
      toNow: (time) => time,
      canPersist: () => true,
    }
  }

  /** A machine loses its power. Those that watch it find out, and tell the others. */
  lose(node: HollowNode): void {
    node.isUp = false
    const [witness] = [...this.nodes.values()].filter(({ isUp }) => isUp)
    for (const [afterS, state] of [
      [1, 'suspect'],
      [3, 'down'],
    ] as const) {
      const update = { member: node.id, incarnation, state }
      this.agenda.after(afterS * 1_000_000, () => this.#broadcast(witness!.id, [], [update]))
    }
  }

  /** Tells what is free and in use on the node. */
  report(node: HollowNode): void {
    if (node.isUp) this.#broadcast(node.id, [], [])
  }

  /** What the real member sends to a hollow one. */
  receive(to: MemberId, message: Message): void {
    const node = this.nodes.get(to)
    if (!node?.isUp) return
    this.agenda.after(latencyUs, () => {
      const answer = this.#answer(node, message)
      if (answer !== undefined) this.#tell(to, answer)
    })
  }

  /** What the real member tells everybody. */
  hear({ records }: Pick<Broadcast, 'records'>): void {
    this.#changed.push(...records.map(({ key }) => key))
    this.settle(undefined)
  }

  /** Tells the hollow nodes what was written, except the one that wrote it. */
  settle(author: HollowNode | undefined): void {
    if (this.#changed.length === 0) return
    const change = this.inventory.refresh(this.#changed.splice(0))
    for (const node of this.#concernedBy(change))
      if (node !== author && node.isUp) node.onInventoryChanged(change)
  }

  #answer(node: HollowNode, message: Message): Message | undefined {
    switch (message.type) {
      case 'probe': {
        const { sequence, exchange } = message
        const { root } = exchange
        const said = { root, clock: stampAt(this.agenda.nowMs), availability: [] }
        return { type: 'ack', sequence, incarnation, updates: [], exchange: said }
      }
      case 'place-request':
        return node.place(message)
      case 'stop-request':
        node.stop(message)
        return undefined
      case 'replicate':
        return { type: 'replicated', id: message.id }
      default:
        return undefined
    }
  }

  #tell(from: MemberId, message: Message): void {
    this.agenda.after(latencyUs, () =>
      this.real.receive({ type: 'message-received', from, message }),
    )
  }

  /** A job matters to all nodes, a drain to its own, and an allocation to those that run the same slot. */
  #concernedBy({ jobs, members, allocations }: InventoryChange): Iterable<HollowNode> {
    if (jobs.length > 0) return this.nodes.values()
    const concerned = new Set(members)
    for (const id of allocations) {
      const placed = this.inventory.allocation(id)
      if (placed === undefined) continue
      const { job, slot } = placed.body
      if (this.inventory.job(job)?.spec.type === 'system') continue
      for (const each of this.inventory.allocationsOf(job))
        if (each.body.slot === slot) concerned.add(each.member)
    }
    return [...concerned].flatMap((member) => this.nodes.get(member) ?? [])
  }

  #record(author: MemberId, key: string, body: Value, stamp: number): ReplicaRecord {
    const counter = ++this.#lastCounter
    return { author, key, counter, stamp, replaces: null, body, signature: unsigned }
  }

  #write(author: MemberId, key: string, body: Value, isOnTheWay: boolean): void {
    const stamp = this.real.core.parts.replica.stamp(this.agenda.nowMs)
    const record = this.#record(author, key, body, stamp)
    this.#own.set(key, record)
    this.#changed.push(key)
    if (kinds.allocation.isKindOf(key)) this.#keysOf(author).add(key)
    else if (kinds.kept.isKindOf(key)) this.#keepOnly(author, body)
    const outbox = this.#outboxes.get(author) ?? { records: new Map(), isScheduled: false }
    this.#outboxes.set(author, outbox)
    outbox.records.set(key, record)
    if (outbox.isScheduled) return
    const { gossipGatherMs, gossipIntervalMs } = this.config
    outbox.isScheduled = true
    const delayMs = isOnTheWay ? gossipGatherMs : gossipIntervalMs
    this.agenda.after(delayMs * 1000, () => this.#publish(author, outbox))
  }

  #publish(author: MemberId, outbox: Outbox): void {
    const records = [...outbox.records.values()]
    outbox.records.clear()
    outbox.isScheduled = false
    this.#broadcast(author, records, [])
  }

  #broadcast(
    author: MemberId,
    records: readonly ReplicaRecord[],
    updates: Broadcast['updates'],
  ): void {
    const availability = this.nodes.get(author)!.availability()
    const sequence = ++this.#lastCounter
    const broadcast = { author, sequence, updates, records, availability, signature: unsigned }
    this.real.receive({ type: 'broadcast-received', broadcast })
  }

  #keysOf(member: MemberId): Set<string> {
    const known = this.#keys.get(member) ?? new Set()
    this.#keys.set(member, known)
    return known
  }

  /** The list of what a node keeps stands for the deletion of everything else. */
  #keepOnly(member: MemberId, body: Value): void {
    const list = kinds.kept.read(body)!
    const keys = this.#keysOf(member)
    for (const key of keys) {
      if (isKept(list, key)) continue
      keys.delete(key)
      this.#own.delete(key)
      this.#changed.push(key)
    }
  }
}
