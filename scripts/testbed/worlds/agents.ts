/**
 * Whole cores in memory, on the network of the membership tests: each with a disk and with tasks that start in 20 ms.
 * What they say to each other about records and slots is logged; what they say about who is there has transcripts of
 * its own.
 */

import { type Config, defaultConfig } from '../../../protocol/base/config.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Random } from '../../../protocol/base/random.ts'
import type { Value } from '../../../protocol/base/value.ts'
import { decodeMessage, encodeMessage } from '../../../protocol/contract/codec.ts'
import { afterFailedPersist, type Effect, type Persist } from '../../../protocol/contract/effect.ts'
import type { Event, ObservedTask } from '../../../protocol/contract/event.ts'
import type { Message } from '../../../protocol/contract/message.ts'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import { type Core, createCore } from '../../../protocol/core.ts'
import type { Resources } from '../../../protocol/records/job/resources.ts'
import type { NodeBody } from '../../../protocol/records/node.ts'
import { describeMessage, describeRecord, describeReply, slotOf } from './described.ts'
import { Network } from './network.ts'
import { toySeal } from './replicas.ts'
import { type Start, startOf, VolumeContents } from './volume-contents.ts'

const startTaskMs = 20
/** A task with the command `['crash', '3000', '7']` ends by itself after 3 s, with exit code 7. */
const crash = 'crash'
/** With `['spoil', '90000', '7']` it ends soon if it is started 90 s after the beginning or later. */
const spoil = 'spoil'
const spoiledMs = '200'
const sendMs = { 'send-volumes': 1500, 'fetch-files': 20_000 }

interface Agent {
  core: Core
  /** When the core next has something to do. Only a step changes that, and to ask takes longer than most steps. */
  deadline?: number | undefined
  kept: readonly MemberId[]
  readonly disk: Map<string, Value>
  /** `<allocation>/<task>`. */
  readonly tasks: Map<string, ObservedTask>
  capacity: Resources
  isDiskFull: boolean
  crash?: { writesLeft: number; readonly isDurable: boolean } | undefined
  /** How far its machine's clock was ahead when this life began, and is now. */
  clockMs: number
  machineMs: number
  /** What happens while the machine sleeps, which it finds out later. */
  missed?: Event[] | undefined
}

const usualCapacity: Resources = { cpu: 4000, memory: 8192, disk: 0, gpu: 0 }

export interface AgentsInit {
  seed?: number
  config?: Partial<Config>
  /** The right time at the beginning. */
  startMs?: number
  /** Draws the delays of messages. */
  random?: Random
  /** How long each disk takes to write. */
  diskMs?: number
  /** Whether all agents share one machine, and so its ports. */
  isOneMachine?: boolean
  runtimes?: readonly ('process' | 'docker')[]
  /** With `all`, each core also reports what other members have changed, as a real agent does. */
  news?: 'all'
  /** What a member reports about its machine, where that differs from the default. */
  nodeOf?: (member: MemberId) => Partial<NodeBody>
  /** Called for each effect just before it is performed. */
  onEffect?: (member: MemberId, effect: Effect) => void
  onStep?: (member: MemberId) => void
  /** Draws whether a message or broadcast is lost. */
  isLost?: (from: MemberId, to: MemberId) => boolean
  /** Messages and broadcasts are not logged, which saves time. */
  isQuiet?: boolean
  /** The size of each member's share of the replicated state. */
  shareWeight?: number
}

export class Agents {
  readonly config: Config
  readonly replies: { to: MemberId; reply: Reply }[] = []
  /** Every start of a task, ever. */
  readonly starts: Start[] = []
  readonly volumes = new VolumeContents()
  /** The ids of the volumes whose directories were removed. */
  readonly removedVolumes = new Set<string>()
  readonly network: Network
  /** These members start as with `--join`. */
  readonly joining = new Set<MemberId>()
  stopTaskMs = 5
  /** While it is set, every start fails with it. */
  startRefusal: { readonly code: string; readonly detail: string } | undefined
  /** While it is set, every start reports this image, as an engine does that has resolved a tag. */
  startedImage: string | undefined
  readonly #runtimes: NonNullable<AgentsInit['runtimes']>
  readonly #agents = new Map<MemberId, Agent>()
  #seed: number
  #lastRequest = 0
  #nextPort = 20_000
  readonly #startedAt: number
  readonly #diskMs: number
  readonly #isOneMachine: boolean
  readonly #news: AgentsInit['news']
  readonly #nodeOf: AgentsInit['nodeOf']
  readonly #onEffect: AgentsInit['onEffect']
  readonly #onStep: AgentsInit['onStep']
  readonly #isLost: AgentsInit['isLost']
  readonly #isQuiet: AgentsInit['isQuiet']
  readonly #shareWeight: AgentsInit['shareWeight']

  constructor(init: AgentsInit = {}) {
    const { seed = 1, config = {}, startMs, diskMs = 2, isOneMachine = false } = init
    this.#isOneMachine = isOneMachine
    this.#diskMs = diskMs
    this.#news = init.news
    this.#nodeOf = init.nodeOf
    this.#onEffect = init.onEffect
    this.#onStep = init.onStep
    this.#isLost = init.isLost
    this.#isQuiet = init.isQuiet
    this.#shareWeight = init.shareWeight
    this.#runtimes = init.runtimes ?? ['process']
    this.#seed = seed * 1000
    this.config = { ...defaultConfig, ...config }
    const members = {
      deadline: (at: MemberId) => this.#deadline(this.#agent(at)),
      wake: (at: MemberId) => this.tell(at, { type: 'tick' }),
      linkOpened: (at: MemberId, member: MemberId) =>
        this.tell(at, { type: 'link-opened', member }),
      linkClosed: (at: MemberId, member: MemberId) =>
        this.tell(at, { type: 'link-closed', member }),
      wants: (at: MemberId, other: MemberId) => this.#agent(at).kept.includes(other),
    }
    this.network = new Network(members, {
      ...(startMs !== undefined && { startMs }),
      ...(init.random && { random: init.random }),
    })
    this.#startedAt = this.network.now
  }

  get now(): number {
    return this.network.now
  }

  members(): MemberId[] {
    return [...this.#agents.keys()].sort()
  }

  journalKeys(member: MemberId): string[] {
    return [...this.#agent(member).disk.keys()]
  }

  core(member: MemberId): Core {
    return this.#agent(member).core
  }

  /** A new life, with what its disk kept and with the tasks that still run. */
  start(member: MemberId, capacity: Partial<Resources> = {}, clockMs?: number): void {
    const held = this.#agents.get(member)
    const machineMs = clockMs ?? held?.machineMs ?? 0
    const disk = held?.disk ?? new Map<string, Value>()
    const agent: Agent = {
      core: this.#createCore(member, disk, { ...usualCapacity, ...held?.capacity, ...capacity }),
      kept: [],
      disk,
      tasks: held?.tasks ?? new Map(),
      capacity: { ...usualCapacity, ...held?.capacity, ...capacity },
      isDiskFull: false,
      clockMs: machineMs,
      machineMs,
    }
    this.#agents.set(member, agent)
    this.network.start(member)
    this.tell(member, { type: 'tick' })
    this.tell(member, { type: 'tasks-observed', tasks: [...agent.tasks.values()] })
    this.network.join(member, () => this.members())
  }

  /** `kill -9` of the agent: its tasks go on. */
  kill(member: MemberId): void {
    this.network.kill(member)
  }

  /** The machine loses power: its tasks end, and nobody is told. */
  powerOff(member: MemberId): void {
    this.network.silence(member)
    this.network.kill(member)
    this.#agent(member).tasks.clear()
  }

  /**
   * SIGSTOP, and SIGCONT after this time. Its connections stay open, and its clock goes on. The agent does not notice
   * the first `idleMs`, in which no timer is due.
   */
  freeze(member: MemberId, ms: number, idleMs = 0): void {
    const resume = this.pause(member, idleMs)
    this.advance(ms)
    resume()
  }

  /** Freezes the agent until the returned function is called. */
  pause(member: MemberId, idleMs = 0): () => void {
    const [agent, since] = [this.#agent(member), this.now]
    const missed: Event[] = []
    agent.missed = missed
    return () => {
      agent.missed = undefined
      // An agent tells its core of the delay before the core sees how much time has passed.
      this.tell(member, { type: 'loop-delayed', delayMs: this.now - since - idleMs }, since)
      for (const event of missed) this.tell(member, event)
    }
  }

  /** Reports what `nodeOf` now returns. */
  describeAgain(member: MemberId): void {
    this.tell(member, {
      type: 'node-changed',
      node: this.#describe(member, this.#agent(member).capacity),
    })
  }

  /** The whole machine stands still, and its monotonic clock with it. */
  sleep(member: MemberId, ms: number): void {
    const agent = this.#agent(member)
    this.network.silence(member)
    const missed = this.#standStill(agent, ms)
    agent.clockMs -= ms
    this.network.healAll()
    this.setClock(member, agent.machineMs)
    for (const event of missed) this.tell(member, event)
  }

  /** Somebody sets the clock of its machine, to so far ahead of the right time. */
  setClock(member: MemberId, aheadMs: number): void {
    const agent = this.#agent(member)
    agent.machineMs = aheadMs
    this.tell(member, { type: 'clock-set', aheadMs: aheadMs - agent.clockMs })
  }

  /** Kills the agent at its n-th write from now on, before or after that is on the disk. With 0 it goes on. */
  crashAt(member: MemberId, { write, isDurable }: { write: number; isDurable: boolean }): void {
    this.#agent(member).crash = { writesLeft: write, isDurable }
  }

  /** Copies the journal. The returned function puts the copy back, while the agent is off. */
  copyDisk(member: MemberId): () => void {
    const { disk } = this.#agent(member)
    const copy = new Map(disk)
    return () => {
      disk.clear()
      for (const [key, value] of copy) disk.set(key, value)
    }
  }

  /** Like `copyDisk`, but the node then writes its record, so the others can tell that the copy is old. */
  copyOldDisk(member: MemberId, advance = (ms: number): void => this.advance(ms)): () => void {
    const restore = this.copyDisk(member)
    advance(1000)
    this.ask(member, { type: 'label-node', member, labels: { at: `${this.now}` }, copies: null })
    advance(1000)
    return restore
  }

  fillDisk(member: MemberId, isFull: boolean): void {
    this.#agent(member).isDiskFull = isFull
  }

  ask(member: MemberId, command: Command): number {
    this.#lastRequest += 1
    this.tell(member, { type: 'request-received', request: this.#lastRequest, command })
    return this.#lastRequest
  }

  submit(
    member: MemberId,
    spec: { [field: string]: unknown },
    copies: number | null = null,
  ): number {
    const tasks = [{ name: 'main', process: { command: ['sleep', '1000'] } }]
    const command = { type: 'submit-job', mode: 'upsert', ifMatch: null } as const
    return this.ask(member, { ...command, spec: { tasks, ...spec }, copies })
  }

  exit(member: MemberId, allocation: string, exitCode: number, task = 'main'): void {
    this.#agent(member).tasks.delete(`${allocation}/${task}`)
    const reason = { code: 'exited', message: `exited with ${exitCode}` } as const
    this.tell(member, { type: 'task-exited', allocation, task, exitCode, reason })
  }

  /** What runs in truth, wherever: `job.slot@member`, or with another name in place of the slot, sorted. */
  tasks(nameOf = slotOf): string[] {
    return this.members()
      .flatMap((member) =>
        [...this.#agent(member).tasks.values()].map(
          ({ allocation }) => `${nameOf(allocation)}@${member}`,
        ),
      )
      .sort()
  }

  /** The commands of the job's tasks that run in truth. */
  running(job: string): string[] {
    const started = new Map(this.starts.map(({ allocation, command }) => [allocation, command]))
    return this.members()
      .flatMap((member) => [...this.#agent(member).tasks.values()])
      .filter(({ allocation }) => allocation.startsWith(`${job}.`))
      .map(({ allocation }) => started.get(allocation)!)
      .sort()
  }

  /** Whether all that run hold the same. */
  areEqual(): boolean {
    return (
      new Set(this.network.running().map((member) => this.core(member).view().digest())).size === 1
    )
  }

  advance(ms: number): void {
    this.network.advance(ms)
  }

  tell(member: MemberId, event: Event, at = this.now): void {
    if (!this.network.isRunning(member)) return
    const agent = this.#agent(member)
    if (agent.missed !== undefined) {
      agent.missed.push(event)
      return
    }
    const effects = agent.core.step(event, at + agent.clockMs)
    agent.deadline = agent.core.deadline()
    this.#onStep?.(member)
    const [first, ...rest] = effects
    if (first?.type === 'persist' && !first.canWait) this.#persist(member, agent, first, rest)
    else for (const effect of effects) this.#perform(member, agent, effect)
  }

  #agent(member: MemberId): Agent {
    const agent = this.#agents.get(member)
    if (agent === undefined) throw new Error(`there is no ${member}`)
    return agent
  }

  /** Returns the events that the agent has missed. */
  #standStill(agent: Agent, ms: number): Event[] {
    const missed: Event[] = []
    agent.missed = missed
    this.advance(ms)
    agent.missed = undefined
    return missed
  }

  #createCore(member: MemberId, disk: ReadonlyMap<string, Value>, capacity: Resources): Core {
    return createCore({
      config: this.config,
      self: member,
      seed: ++this.#seed,
      seal: toySeal(member),
      shareWeight: this.#shareWeight,
      ...(this.#news && { news: this.#news }),
      journal: [...disk].map(([key, value]) => ({ key, value })),
      node: this.#describe(member, capacity),
    })
  }

  #describe(member: MemberId, capacity: Resources): NodeBody {
    return {
      name: member,
      addresses: [],
      labels: {},
      capacity,
      runtimes: this.#runtimes,
      host: this.#isOneMachine ? '10.0.0.1' : member,
      version: 'test',
      awayUntil: null,
      canRebalance: true,
      hasQuotas: true,
      hasFrameworks: true,
      hasReasonCodes: true,
      coordinates: true,
      trims: true,
      hasCausalContext: true,
      ranksRevivals: true,
      hasNeighbours: true,
      batchesWrites: true,
      ...(this.joining.has(member) && { joins: true }),
      ...this.#nodeOf?.(member),
    }
  }

  #deadline({ deadline, missed, clockMs }: Agent): number | undefined {
    return deadline === undefined || missed !== undefined ? undefined : deadline - clockMs
  }

  /** In this life only. */
  #after(ms: number, member: MemberId, act: (agent: Agent) => void): void {
    this.network.afterInLife(member, ms, () => act(this.#agent(member)))
  }

  #persist(member: MemberId, agent: Agent, persist: Persist, rest: readonly Effect[]): void {
    const { id, writes } = persist
    this.#after(this.#diskMs, member, () => {
      if (agent.isDiskFull) return this.#refuse(member, agent, persist, rest)
      const isLast = agent.crash !== undefined && --agent.crash.writesLeft === 0
      if (isLast && !agent.crash!.isDurable) return this.kill(member)
      for (const { key, value } of writes)
        if (value === null) agent.disk.delete(key)
        else agent.disk.set(key, value)
      if (isLast) return this.kill(member)
      for (const effect of rest) this.#perform(member, agent, effect)
      this.tell(member, { type: 'persisted', id })
    })
  }

  #refuse(member: MemberId, agent: Agent, persist: Persist, rest: readonly Effect[]): void {
    const failure = { code: 'disk-full', detail: 'no space left' }
    for (const each of afterFailedPersist(persist, failure, rest))
      if (each.type === 'effect-failed') this.tell(member, each)
      else this.#perform(member, agent, each)
  }

  #perform(member: MemberId, agent: Agent, effect: Effect): void {
    this.#onEffect?.(member, effect)
    switch (effect.type) {
      case 'persist':
        return this.#persist(member, agent, effect, [])
      case 'keep-links':
        agent.kept = effect.members
        for (const other of effect.members) this.network.dial(member, other)
        return
      case 'knock':
        return this.#after(1, member, () =>
          this.tell(member, { type: 'knock-failed', member: effect.member }),
        )
      case 'send':
        return this.#send(member, effect)
      case 'publish':
        return this.#publish(member, effect)
      case 'reply':
        this.replies.push({ to: member, reply: effect.reply })
        return this.network.print(`${member} answers: ${describeReply(effect.reply)}`)
      case 'reserve-ports': {
        const ports = effect.ports.map(({ name, host }) => [name, host ?? this.#nextPort++])
        const { id } = effect
        return this.#after(1, member, () =>
          this.tell(member, { type: 'ports-reserved', id, ports: Object.fromEntries(ports) }),
        )
      }
      case 'start-task':
      case 'stop-task':
        return this.#runTask(member, effect)
      case 'fetch-files':
      case 'send-volumes':
        return this.#after(sendMs[effect.type], member, () => {
          const isThere = [member, ...this.network.reachableFrom(member)].includes(effect.to)
          this.tell(member, this.volumes.send(member, effect, isThere))
        })
      case 'remove-volume':
        return void this.removedVolumes.add(effect.volume)
      case 'stop-agent':
        return this.#after(effect.afterMs, member, () => this.kill(member))
      default:
        return
    }
  }

  #runTask(member: MemberId, effect: Effect & { type: 'start-task' | 'stop-task' }): void {
    const { id, allocation } = effect
    if (effect.type === 'stop-task') {
      const { task, delayMs } = effect
      return this.#after(delayMs + this.stopTaskMs, member, ({ tasks }) => {
        this.network.print(`${member} stops ${slotOf(allocation)}`)
        tasks.delete(`${allocation}/${task}`)
        this.tell(member, { type: 'task-stopped', id, allocation, task, exitCode: 143 })
      })
    }
    this.#after(startTaskMs, member, ({ tasks }) => {
      if (this.startRefusal !== undefined)
        return this.tell(member, {
          type: 'effect-failed',
          id,
          definite: true,
          ...this.startRefusal,
        })
      this.network.print(`${member} starts ${slotOf(allocation)}`)
      const task = effect.task.name
      const command = effect.task.process?.command ?? []
      this.starts.push(startOf(effect, member, this.now))
      this.volumes.write(member, effect)
      if (command[0] === crash) this.#crash(member, allocation, command)
      const isSpoiled = command[0] === spoil && this.now - this.#startedAt >= Number(command[1])
      if (isSpoiled) this.#crash(member, allocation, [crash, spoiledMs, command[2]!])
      const [found, ports] = [{ pid: 1, containerId: null }, {}]
      tasks.set(`${allocation}/${task}`, {
        allocation,
        task,
        running: true,
        ports,
        exitCode: null,
        ...found,
      })
      const image = this.startedImage !== undefined && { image: this.startedImage }
      this.tell(member, { type: 'task-started', id, allocation, task, ...found, ...image })
    })
  }

  /** Whether its agent is there or not. */
  #crash(member: MemberId, allocation: string, [, afterMs, exitCode]: readonly string[]): void {
    this.network.after(Number(afterMs), () => {
      const isThere = this.#agent(member).tasks.has(`${allocation}/main`)
      if (isThere) this.exit(member, allocation, Number(exitCode))
    })
  }

  #send(from: MemberId, { to, message }: Effect & { type: 'send' }): void {
    const said = this.#isQuiet ? undefined : describeMessage(message)
    if (said !== undefined) this.network.print(`${from} → ${to}: ${said}`)
    if (this.#isLost?.(from, to)) return
    const copy = sentAs(message)
    this.network.send(from, to, () =>
      this.tell(to, { type: 'message-received', from, message: copy }),
    )
  }

  #publish(from: MemberId, { broadcast }: Effect & { type: 'publish' }): void {
    const { records } = broadcast
    if (records.length > 0 && !this.#isQuiet)
      this.network.print(`${from} → all: ${records.map(describeRecord).join(', ')}`)
    for (const to of this.network.reachableFrom(from))
      if (!this.#isLost?.(from, to))
        this.network.after(2 * this.network.latencyMs, () =>
          this.tell(to, { type: 'broadcast-received', broadcast }),
        )
  }
}

/** What arrives is what the codec lets through. Only probes, of which there are very many, arrive as they are. */
function sentAs(message: Message): Message {
  if (!('records' in message)) return message
  const decoded = decodeMessage(encodeMessage(message))
  if (decoded.ok) return decoded.value
  throw new Error(`nobody would take this ${message.type}: ${decoded.detail}`)
}
