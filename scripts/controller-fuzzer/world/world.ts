/** The machines of one run of the controller fuzzer: real cores and real controllers on one virtual clock. */

import { setImmediate as settle } from 'node:timers/promises'
import { newKeyring } from '../../../node/cluster/identity/keyring.ts'
import { expiryController } from '../../../node/features/deletions/expiry.ts'
import type { Config } from '../../../protocol/base/config.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Random } from '../../../protocol/base/random.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { NodeBody } from '../../../protocol/records/node.ts'
import { Agents } from '../../testbed/worlds/agents.ts'
import type { Network } from '../../testbed/worlds/network.ts'
import { type Machine, Node } from './node.ts'
import type { Subject, SubjectClass } from './subject.ts'

const startMs = Date.UTC(2030, 0)

export class World {
  readonly random: Random
  readonly config: Partial<Config>
  readonly hasShards: boolean
  readonly agents: Agents
  readonly network: Network
  readonly machines = new Map<MemberId, Machine>()
  /** The machines that are gone with their disks. */
  readonly destroyed = new Set<MemberId>()
  /** An admin takes these back into use after the faults. */
  readonly drained = new Set<MemberId>()
  readonly subjects = new Map<SubjectClass, Subject>()
  readonly trace: string[] = []
  /** The first failure of each checker. */
  readonly findings = new Map<string, string>()
  readonly counts = new Map<string, number>()
  phase: 'set-up' | 'faults' | 'recovery' = 'set-up'
  lossPercent = 0
  /** Each is `FROM TO`. */
  readonly oneWayCuts = new Set<string>()
  /** What `endFaults` has to undo. */
  readonly repairs: (() => void)[] = []
  areModelsFailing = false
  /** Whether a fault has destroyed or rolled back a disk. Writes survive only one such loss. */
  hasLostMachine = false
  readonly #nodes = new Map<MemberId, Node>()
  #lastNumber = 0

  constructor(random: Random, config: Partial<Config>, hasShards = false) {
    this.hasShards = hasShards
    this.random = random
    this.config = config
    this.agents = new Agents({
      seed: random.below(1_000_000),
      config,
      startMs,
      random,
      news: 'all',
      runtimes: ['process', 'docker'],
      nodeOf: (member) => ({
        ...(hasShards && { holdsShards: true }),
        // The first machines begin as an established cluster. Only later ones go through the joining state.
        ...(this.phase === 'set-up' && { joins: false }),
        ...this.machines.get(member)!.description,
      }),
      isLost: (from, to) => this.drawLoss() || this.oneWayCuts.has(`${from} ${to}`),
      isQuiet: true,
      onStep: (member) => this.#nodes.get(member)?.onStep(),
      onEffect: (member, effect) => {
        this.#nodes.get(member)?.onEffect(effect)
        for (const subject of this.subjects.values()) subject.onEffect?.(member, effect)
      },
    })
    this.network = this.agents.network
  }

  get now(): number {
    return this.network.now
  }

  /** Returns the one instance of a subject or model. A subject may use others in its constructor. */
  use<T extends object>(kind: SubjectClass<T>): T {
    if (!this.subjects.has(kind)) this.subjects.set(kind, new kind(this))
    return this.subjects.get(kind) as T
  }

  node(member: MemberId): Node | undefined {
    return this.network.isRunning(member) ? this.#nodes.get(member) : undefined
  }

  /** The agents that run and are not frozen. */
  nodes(): Node[] {
    return this.network
      .running()
      .flatMap((id) => this.node(id) ?? [])
      .filter((node) => !node.isFrozen)
  }

  reach(from: MemberId, to: MemberId): Node | undefined {
    if (this.oneWayCuts.has(`${from} ${to}`) || this.oneWayCuts.has(`${to} ${from}`))
      return undefined
    const node = this.node(to)
    return node && !node.isFrozen && this.network.connects(from, to) ? node : undefined
  }

  drawLoss(): boolean {
    return this.lossPercent > 0 && this.random.chance(this.lossPercent, 100)
  }

  nextNumber(): number {
    return ++this.#lastNumber
  }

  /** The machine gets its keys from `sponsor`, and is on that side of a network partition. */
  addMachine(sponsor: MemberId | undefined, description: Partial<NodeBody> = {}): MemberId {
    const id = `n${this.machines.size + this.destroyed.size + 1}`
    const keyFile = sponsor === undefined ? newKeyring() : this.machines.get(sponsor)!.keyFile
    if (sponsor !== undefined) {
      this.agents.joining.add(id)
      for (const other of this.machines.keys())
        if (!this.network.connects(sponsor, other)) this.network.cut(id, other)
    }
    this.machines.set(id, {
      id,
      keyFile,
      description,
      boots: 0,
      clockAheadMs: 0,
      isDiskFull: false,
    })
    this.start(id)
    return id
  }

  start(member: MemberId): void {
    const machine = this.machines.get(member)
    if (machine === undefined || this.network.isRunning(member)) return
    this.#nodes.delete(member)
    this.agents.start(member, { disk: 100_000 })
    const node = new Node(this, machine)
    this.#nodes.set(member, node)
    node.controllers.run(expiryController(node.gate, node.view))
    for (const subject of this.subjects.values()) subject.start?.(node)
  }

  powerOff(member: MemberId): void {
    this.machines.get(member)!.boots++
    this.agents.powerOff(member)
  }

  /** The returned function reboots the machine from the copy. */
  copyDisk(machine: Machine): () => void {
    const { id, keyFile } = machine
    const subjects = [...this.subjects.values()]
    const restores = [this.agents, ...subjects].map((each) => each.copyDisk?.(id))
    return () => {
      if (this.destroyed.has(id)) return
      this.note(`${id} reboots from its old disk`)
      this.count('disks rolled back')
      this.powerOff(id)
      machine.keyFile = keyFile
      for (const restore of restores) restore?.()
      this.start(id)
      for (const subject of subjects) subject.onRolledBack?.(id)
    }
  }

  /** Counts the machines that have a write. S14 covers it only while there are two. */
  copies(has: (view: ClusterView) => unknown): number {
    return [...this.machines.keys()].filter((id) => has(this.agents.core(id).view())).length
  }

  destroy(member: MemberId): void {
    this.note(`${member} is destroyed`)
    this.powerOff(member)
    this.machines.delete(member)
    this.destroyed.add(member)
  }

  /** Promises settle after each timer of a node, before any more time passes. */
  async advance(ms: number): Promise<void> {
    const end = this.now + ms
    do {
      await settle()
      this.network.advance(end - this.now)
    } while (this.now < end)
    await settle()
  }

  /** Lets work of the fuzzer itself run in the background. It must not reject. */
  spawn(work: Promise<unknown> | undefined): void {
    work?.catch((error: Error) => this.fail('bug', error.stack ?? String(error)))
  }

  note(text: string): void {
    this.trace.push(`${((this.now - startMs) / 1000).toFixed(3)} ${text}`)
  }

  /** The totals show that the checkers had something to judge. */
  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1)
  }

  fail(checker: string, text: string): void {
    this.note(`BROKEN ${checker}: ${text}`)
    if (!this.findings.has(checker)) this.findings.set(checker, text)
  }
}
