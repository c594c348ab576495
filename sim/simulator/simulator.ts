/**
 * The event loop of the simulation. It takes the earliest pending event, sets the virtual time to it, and lets it
 * happen, which schedules further events. A run depends on its options alone: the same seed gives the same trace hash.
 */

import { type Config, defaultConfig } from '../../protocol/base/config.ts'
import { hashText } from '../../protocol/base/hash.ts'
import type { MemberId } from '../../protocol/base/id.ts'
import { Random } from '../../protocol/base/random.ts'
import { shareAmongMembers } from '../../protocol/base/sharing.ts'
import type { Effect, Notification } from '../../protocol/contract/effect.ts'
import type { Event } from '../../protocol/contract/event.ts'
import type { Command } from '../../protocol/contract/request.ts'
import { isPreemption } from '../../protocol/placement/job/stop-reasons.ts'
import { QuietRows } from '../../protocol/quiet/quiet-rows.ts'
import { SharedDeaths } from '../../protocol/quiet/shared-deaths.ts'
import { type Resources, withDevices } from '../../protocol/records/job/resources.ts'
import { markOf, TraceHash } from '../base/trace-hash.ts'
import { DiskLosses } from '../machine/disk-losses.ts'
import type { FlightRecorder } from '../machine/flight-recorder.ts'
import type { HarmListener } from '../machine/harm.ts'
import { Machine } from '../machine/machine.ts'
import { joining, type MachineIdentity, type MachineInit } from '../machine/machine-init.ts'
import { MachineStates } from '../machine/machine-states.ts'
import type { TaskWatcher } from '../machine/task-watcher.ts'
import { SharedVolumes, type VolumeDisk } from '../machine/volume-disk.ts'
import { Metrics } from '../metrics/metrics.ts'
import type { Payload } from '../network/connection.ts'
import { Dht, type DhtKnobs } from '../network/dht.ts'
import { Gossip } from '../network/gossip.ts'
import type { GossipKnobs } from '../network/gossip-settings.ts'
import { Links } from '../network/links.ts'
import { Nat } from '../network/nat.ts'
import { type Geography, Network, type NetworkKnobs } from '../network/network.ts'
import type { ColumnRule } from '../quiet/key-directory.ts'
import { QuietTraffic } from '../quiet/quiet-traffic.ts'
import { type Shared, share } from '../quiet/shared-rings.ts'
import {
  copyPayload,
  firstGossip,
  firstPacked,
  firstReadPayload,
  isCopy,
  messageOf,
  timerPayload,
} from './payload-ranges.ts'
import { Payloads } from './payloads.ts'
import { type Kind, kinds, LadderQueue } from './queue.ts'

export interface SimulatorOptions {
  readonly seed: number
  readonly members: number
  readonly config?: Partial<Config>
  readonly network?: Partial<NetworkKnobs>
  /** Differences from the agent's settings of gossipsub. */
  readonly gossip?: Partial<GossipKnobs>
  readonly dht?: Partial<DhtKnobs>
  /** Regions and racks, and the links within and between them. Left out, all links are alike. */
  readonly geography?: Geography
  /** True to encode and decode every message, as agents do. Otherwise sender and receiver share the value. */
  readonly encode?: boolean
  /** Each machine's wall clock is off by up to this much. */
  readonly clockSkewMs?: number
  /** Each machine's clocks run too fast or too slow by up to this many millionths. */
  readonly clockDriftPpm?: number
  /** Virtual Unix time at the start. */
  readonly epochMs?: number
  readonly hasDocker?: boolean
  readonly capacity?: (machine: number) => Resources
  readonly labels?: (machine: number) => { readonly [key: string]: string }
  /**
   * True to give each core its own maps, as an agent has them. Tests show that sharing them changes nothing. A run of
   * hours needs this, because shared maps remember all that they ever were.
   */
  readonly ownMaps?: boolean
  /** True to make every step in a full core, also those of quiet members. Tests show that the trace is the same. */
  readonly fullCoresOnly?: boolean
  /** True if each step takes the CPU time that it takes a real agent. All steps are then made in full cores. */
  readonly cpuCost?: boolean
  /** The bytes of the replicated state that each member may write. Left out, as many as an agent. */
  readonly shareWeight?: number | undefined
  /** Called with each line of the trace, to find out where two runs differ. */
  readonly trace?: (line: string) => void
}

const usualNetwork: NetworkKnobs = {
  latencyMinUs: 200,
  latencyMaxUs: 5000,
  lossPermille: 0,
  duplicatePermille: 0,
}

/** A small number, because V8 stores integers below 2^31 without an object: 13 days of milliseconds from here. */
const usualEpochMs = 1_000_000_000

const linkKind = kinds.indexOf('link')
const messageKind = kinds.indexOf('message')
const timerKind = kinds.indexOf('timer')

export class Simulator {
  /** It is told of tasks that take their machine down. */
  harmListener: HarmListener | undefined
  readonly taskWatchers: TaskWatcher[] = []
  /** They are told of each command that anybody gives to an agent. */
  readonly commandWatchers: ((command: Command) => void)[] = []
  readonly acceptedCommands = new Set<Command['type']>()
  readonly options: SimulatorOptions
  readonly config: Config
  readonly epochMs: number
  readonly network: Network
  readonly links: Links
  readonly gossip: Gossip
  readonly dht: Dht
  readonly machines: Machine[] = []
  readonly states = new MachineStates()
  readonly byId = new Map<MemberId, Machine>()
  readonly random: Random
  readonly diskLosses = new DiskLosses()
  readonly metrics = new Metrics()
  readonly sharedVolumes = new SharedVolumes((from, to) => this.#reachDisk(from, to))
  /** Flight recorders by the index of the machine that they record. */
  readonly recorders = new Map<number, FlightRecorder>()
  /** Told what the agents of machines tell their users. */
  onNotified: ((machine: number, notification: Notification) => void) | undefined
  /** The machine whose core is making a step. If the step throws, this is where the bug is. */
  stepping: Machine | undefined
  /** What the cores share; undefined if each has its own maps. */
  readonly shared: Shared | undefined
  /** One row of numbers for each quiet member, by the machine's index. */
  readonly quietRows: QuietRows
  readonly traffic: QuietTraffic
  /** Deaths that quiet members have heard of and not applied yet; undefined if cores share nothing. */
  readonly deaths: SharedDeaths | undefined
  /** Microseconds since the start. */
  nowUs = 0
  /** The time that has passed on the machines' clocks besides that. */
  skippedUs = 0
  events = 0
  /** How often any agent has reported a change of a member. */
  memberChanges = 0
  /** Empty lists of effects, which steps use again. */
  readonly effectLists: Effect[][] = []
  readonly #queue = new LadderQueue()
  readonly #payloads = new Payloads<Event | (() => void)>()
  readonly #sequences: number[] = []
  readonly #hash = new TraceHash()

  constructor(options: SimulatorOptions) {
    shareAmongMembers({ steps: !options.ownMaps && !options.cpuCost })
    this.options = options
    this.config = { ...defaultConfig, ...options.config }
    this.epochMs = options.epochMs ?? usualEpochMs
    this.quietRows = new QuietRows(this.config, options.members)
    this.shared = options.ownMaps ? undefined : share(this.config, columnsFor(options))
    this.deaths = this.shared && this.#createSharedDeaths()
    this.random = new Random(options.seed)
    const knobs = { ...usualNetwork, ...options.network }
    this.network = new Network(knobs, new Random(this.random.uint32()), options.geography)
    const topology = options.geography?.topology
    if (topology?.regions.some(({ nat }) => nat)) this.network.nat = new Nat(this, topology)
    this.links = new Links(this)
    this.traffic = new QuietTraffic(this)
    this.gossip = new Gossip(this, options.gossip)
    this.dht = new Dht(this, options.dht)
    this.gossip.onDelivered = (_, delayUs) => this.metrics.delivery.add(delayUs)
    for (let i = 0; i < options.members; i++) this.addMachine()
  }

  /** With `joins`, its agent is one that was started with `--join`, and it may have a `name`. */
  addMachine(
    identity?: MachineIdentity,
    { joins = false, name }: { joins?: boolean; name?: string | undefined } = {},
  ): Machine {
    const { clockSkewMs: skew = 0, clockDriftPpm: drift = 0 } = this.options
    const { geography, labels = usualLabels } = this.options
    geography?.topology.grow(this.machines.length + 1)
    const init: MachineInit = {
      index: this.machines.length,
      labels: identity?.node.labels ?? labels(this.machines.length),
      random: new Random(this.random.uint32()),
      skewMs: this.random.below(2 * skew + 1) - skew,
      driftPpm: drift === 0 ? 0 : this.random.below(2 * drift + 1) - drift,
      capacity:
        (identity && withDevices(identity.node.capacity, identity.node.devices)) ??
        this.options.capacity?.(this.machines.length) ??
        usualCapacity,
      hasDocker: this.options.hasDocker,
      identity,
    }
    const machine = new Machine(this, joins ? joining(init, name) : init)
    machine.clock.skip(this.skippedUs)
    this.machines.push(machine)
    this.traffic.addMachine(machine)
    this.byId.set(machine.id, machine)
    this.dht.table.add(machine.index, machine.id)
    return machine
  }

  schedule(
    delayUs: number,
    kind: Kind,
    { destination, source }: { destination: number; source: number },
    run: () => void,
  ): void {
    this.#push(delayUs, kinds.indexOf(kind), destination, source, this.#payloads.add(run))
  }

  /** Schedules the arrival of a message at a machine. */
  scheduleArrival(delayUs: number, from: number, to: number, what: Payload): void {
    const payload = typeof what === 'number' ? copyPayload(what) : this.#payloads.add(what)
    this.#push(delayUs, messageKind, to, from, payload)
  }

  /** Schedules the moment at which a machine has read its first copy of a gossip message. */
  scheduleFirstRead(delayUs: number, from: number, to: number, message: number): void {
    this.#push(delayUs, linkKind, to, from, firstReadPayload(message))
  }

  /** Schedules the arrival of a message between two quiet members. */
  schedulePacked(delayUs: number, from: number, to: number, message: number): void {
    this.#push(delayUs, messageKind, to, from, firstPacked + message)
  }

  scheduleTimer(delayUs: number, machine: number): void {
    this.#push(delayUs, timerKind, machine, machine, timerPayload)
  }

  /** Lets `durationUs` of virtual time pass. */
  run(durationUs: number): void {
    const end = this.nowUs + durationUs
    while (this.#queue.pop(end)) {
      this.nowUs = this.#queue.at
      this.events++
      this.#happen()
    }
    this.nowUs = end
  }

  /** Lets time pass on all clocks without any event. It needs `fullCoresOnly`. */
  skip(us: number): void {
    // Otherwise a task that crashes its machine after seconds would run for days, and become stable.
    for (const { pendingHarms } of this.machines) for (const strike of [...pendingHarms]) strike()
    this.skippedUs += us
    for (const machine of this.machines) {
      machine.clock.skip(us)
      this.traffic.noteClock(machine)
    }
    for (const machine of this.machines) {
      machine.receive({ type: 'loop-delayed', delayMs: Math.floor(us / 1000) })
      machine.runtime.guards.skip(us)
    }
  }

  /** Runs until the condition holds, which it checks every `everyUs`. Returns false if it did not within `withinUs`. */
  runUntil(condition: () => boolean, withinUs: number, everyUs = 250_000): boolean {
    const end = this.nowUs + withinUs
    while (!condition()) {
      if (this.nowUs >= end) return false
      this.run(Math.min(everyUs, end - this.nowUs))
    }
    return true
  }

  /** Adds to the trace that something happened at a machine. */
  record(machine: number, text: string): void {
    this.#hash.note(this.nowUs, machine, hashText(text))
    this.options.trace?.(`${this.nowUs} ${machine} ${text}`)
  }

  /** Adds to the trace that the machine's core has made a step. */
  recordStep(machine: number, event: Event): void {
    this.recordMark(machine, markOf(event), event.type)
  }

  recordMark(machine: number, mark: number, type: Event['type']): void {
    this.#hash.note(this.nowUs, machine, mark)
    this.options.trace?.(`${this.nowUs} ${machine} ${type}`)
  }

  traceHash(): string {
    return this.#hash.text()
  }

  /** Handles a notification of a machine's agent, and adds it to the trace. */
  notify(machine: number, notification: Notification): void {
    this.record(machine, `notify ${notification.type}`)
    this.onNotified?.(machine, notification)
    if (isPreemption(notification) && 'member' in notification)
      if (notification.member === this.machines[machine]?.id) this.metrics.preemptions++
    if (notification.type !== 'member-changed') return
    this.memberChanges++
    if (notification.update.state !== 'down') return
    const subject = this.byId.get(notification.update.member)?.index
    if (subject === undefined) return
    this.metrics.noticedDown(machine, subject, this.network.connects(machine, subject), this.nowUs)
  }

  #reachDisk(from: MemberId, to: MemberId): VolumeDisk | undefined {
    const target = this.byId.get(to)
    if (!target?.isUp || target.isFrozen) return undefined
    const isLinked = this.network.connects(this.byId.get(from)!.index, target.index)
    return isLinked ? target.runtime.volumes : undefined
  }

  #createSharedDeaths(): SharedDeaths {
    const { config, quietRows: rows } = this
    return new SharedDeaths({ config, rows, rowOf: (member) => this.byId.get(member)?.index })
  }

  /** The machines of these members; ids that no machine has are left out. */
  machinesOf(members: readonly MemberId[]): Machine[] {
    return members.flatMap((id) => this.byId.get(id) ?? [])
  }

  /** The machines whose agent runs. */
  up(): Machine[] {
    return this.machines.filter((machine) => machine.isUp)
  }

  #push(delayUs: number, kind: number, destination: number, source: number, payload: number): void {
    const sequence = (this.#sequences[source + 1] ?? 0) + 1
    this.#sequences[source + 1] = sequence
    this.#queue.push(this.nowUs + delayUs, kind, destination, source, sequence, payload)
  }

  #happen(): void {
    const { payload, source, destination } = this.#queue
    if (payload === timerPayload) return this.traffic.onTimer(destination)
    if (payload >= firstPacked)
      return this.traffic.onMessage(destination, source, payload - firstPacked)
    if (payload <= firstGossip) return this.#happenInGossip(payload, source, destination)
    const held = this.#payloads.take(payload)
    if (typeof held === 'function') held()
    else this.machines[destination]!.receive(held)
  }

  #happenInGossip(payload: number, source: number, destination: number): void {
    const message = messageOf(payload)
    if (isCopy(payload)) this.gossip.onCopy(destination, source, message)
    else this.gossip.onFirstRead(destination, source, message)
  }
}

/** The columns of one map take at most 64 MiB in all members together. */
const cellsMax = 2 ** 23

/** Members with a CPU cost fall behind each other, so their maps are never equal, and all keys get a column. */
function columnsFor({ members, cpuCost }: SimulatorOptions): ColumnRule {
  if (cpuCost) return { afterWrites: 0, max: Number.POSITIVE_INFINITY }
  return { afterWrites: 16, max: Math.floor(cellsMax / Math.max(1, members)) }
}

const zones = [{ zone: 'z0' }, { zone: 'z1' }, { zone: 'z2' }] as const
const usualLabels = (machine: number) => zones[machine % 3]!
const usualCapacity: Resources = { cpu: 4000, memory: 8192, disk: 100_000, gpu: 0 }
