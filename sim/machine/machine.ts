/**
 * One machine: an agent's core with its disk, its tasks and its clock. `perform` is the simulator's side of the
 * contract in protocol/contract/effect.ts, as node/agent/perform.ts is the agent's.
 */
import type { MemberId, Millis, RequestId } from '../../protocol/base/id.ts'
import { invariant } from '../../protocol/base/invariant.ts'
import type { Random } from '../../protocol/base/random.ts'
import { SparseSet } from '../../protocol/base/sparse.ts'
import type { Notification } from '../../protocol/contract/effect.ts'
import type { Event } from '../../protocol/contract/event.ts'
import type { Command, Reply } from '../../protocol/contract/request.ts'
import type { Core, MemberCore } from '../../protocol/core.ts'
import { saltWrite } from '../../protocol/epoch.ts'
import type { Resources } from '../../protocol/records/job/resources.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import { MachineClock } from '../base/clock.ts'
import type { Condition } from '../base/condition.ts'
import { ownMessageOf } from '../base/own-message.ts'
import { countWork } from '../base/work.ts'
import type { InitialState } from '../quiet/initial-state.ts'
import type { QuietTraffic } from '../quiet/quiet-traffic.ts'
import type { CoreRecipe, WarmCore } from '../quiet/warm-up.ts'
import type { Kind } from '../simulator/queue.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { AgentLoop } from './agent-loop.ts'
import { type Agent, CoreMaker } from './core-maker.ts'
import { Disk } from './disk.ts'
import type { FlightRecorder } from './flight-recorder.ts'
import { harmOf, scheduleHarm } from './harm.ts'
import { idOf, type MachineIdentity, type MachineInit, simulatedNode } from './machine-init.ts'
import { MachineNetwork } from './machine-network.ts'
import { machineState } from './machine-states.ts'
import { type AgentMachine, Performer } from './perform.ts'
import { type RunningTask, TaskRuntime } from './runtime.ts'
import type { SharedVolumes } from './volume-disk.ts'

export class Machine implements Agent, AgentMachine {
  readonly index: number
  readonly id: MemberId
  readonly hasDocker: boolean | undefined
  readonly capacity: Resources
  readonly labels: MachineInit['labels']
  readonly clock: MachineClock
  /** Counts the agent's starts; what was meant for an earlier life is dropped. */
  life = 0
  /** The machine has no power. */
  isOff = false
  isDestroyed = false
  /** It was replaced, and the operator does not forget it while the cluster can do without that. */
  isAbandoned = false
  /** Each takes the machine down when its task has run for long enough (harm.ts). */
  readonly pendingHarms = new SparseSet<() => void>()
  wasRolledBack = false
  readonly cores: CoreMaker
  readonly network: MachineNetwork
  /** Told when the core asks the runtime to start something: the capacity checker. */
  onStart: ((machine: Machine, task: RunningTask) => void) | undefined
  readonly #simulator: Simulator
  readonly #random: Random
  readonly #performer: Performer
  #identity: MachineIdentity | undefined
  /** Undefined if steps take no time. */
  readonly #loop: AgentLoop | undefined
  #core: Core | undefined
  /** What the core is created from if something needs it. */
  #recipe: CoreRecipe | undefined
  // There may be a million machines, so each has only what it has needed so far.
  #disk: Disk | undefined
  #runtime: TaskRuntime | undefined
  #recorder: FlightRecorder | undefined
  #replies: Map<RequestId, (reply: Reply) => void> | undefined
  #lastRequest = 0
  /** What the agent has not read yet. Undefined unless its process is frozen. */
  #unread: Event[] | undefined

  constructor(simulator: Simulator, init: MachineInit) {
    this.#simulator = simulator
    this.#random = init.random
    this.index = init.index
    this.#identity = init.identity
    this.id = idOf(init)
    this.hasDocker = init.hasDocker
    this.capacity = init.capacity
    this.labels = init.labels
    const { skewMs, driftPpm } = init
    this.clock = new MachineClock({ epochMs: simulator.epochMs, offsetUs: skewMs * 1000, driftPpm })
    this.cores = new CoreMaker(simulator, this, init.random)
    this.network = new MachineNetwork(simulator, this)
    this.#performer = new Performer(this)
    if (simulator.options.cpuCost)
      this.#loop = new AgentLoop(this, simulator.metrics.agentCpu, (event) => this.#step(event))
    this.#become('down')
  }

  get name(): string {
    return this.#identity?.node.name ?? `n${this.index}`
  }

  /** Created now if there is none yet. */
  get core(): Core {
    return this.#core ?? this.#createCore()
  }

  get isUp(): boolean {
    return this.#simulator.states.isUp(this.index)
  }

  get isFrozen(): boolean {
    return this.#unread !== undefined
  }

  /** True if the agent runs and its core is not created yet. */
  get isLazy(): boolean {
    return this.#simulator.states.isLazy(this.index)
  }

  get disk(): Disk {
    this.ensureCore()
    this.#disk ??= new Disk(this.#random, this.#simulator.shared?.maps)
    return this.#disk
  }

  get runtime(): TaskRuntime {
    this.#runtime ??= this.#makeRuntime()
    return this.#runtime
  }

  #makeRuntime(): TaskRuntime {
    const runtime = new TaskRuntime(this, this.#random)
    const { metrics, taskWatchers } = this.#simulator
    runtime.onStart = (task) => this.onStart?.(this, task)
    runtime.onChange = (task, change) =>
      change === 1 ? metrics.taskStarted(task, this.nowUs) : metrics.taskEnded(task)
    runtime.onStopAsked = (stop) => {
      for (const watcher of taskWatchers) watcher.onStopAsked?.(this, stop)
    }
    runtime.onBegun = (start, isRunning) => {
      for (const watcher of taskWatchers) watcher.onBegun?.(this, start)
      const harm = harmOf(start.task)
      if (harm === undefined) return
      const { harmListener: listener, machines } = this.#simulator
      const reboot = () => this.start(this.#random.sample([...machines], 3))
      scheduleHarm(harm, { machine: this, start, listener, isRunning, reboot })
    }
    return runtime
  }

  get sharedVolumes(): SharedVolumes {
    return this.#simulator.sharedVolumes
  }

  get nowUs(): number {
    return this.#simulator.nowUs
  }

  /** How many events the core has taken, and how many broadcasts it has begun. */
  get counts(): { readonly steps: number; readonly broadcasts: number } {
    return this.#traffic.countsOf(this.index)
  }

  get #traffic(): QuietTraffic {
    return this.#simulator.traffic
  }

  get clockMs(): number {
    return this.clock.nowMs(this.nowUs)
  }

  /** In the machine's time, whatever becomes of the agent. */
  after(delayUs: number, run: () => void, kind: Kind = 'task'): void {
    this.#simulator.schedule(delayUs, kind, { destination: this.index, source: this.index }, run)
  }

  reply(request: RequestId, reply: Reply): void {
    this.#replies?.get(request)?.(reply)
    this.#replies?.delete(request)
  }

  /** It has said goodbye: no death that others have to find out. */
  stopAgent(afterMs: Millis): void {
    const { life } = this
    this.after(1000 * afterMs, () => {
      if (!this.isUp || this.life !== life) return
      this.#simulator.metrics.mark(this.index, 'agent down', this.nowUs)
      this.#endAgent()
    })
  }

  /** False when the agent of that life is gone. */
  tell(life: number, event: Event): boolean {
    const isThere = this.isUp && this.life === life
    if (isThere) this.receive(event)
    return isThere
  }

  get node(): NodeBody {
    if (this.#identity !== undefined) return this.#identity.node
    return simulatedNode(this)
  }

  /** Removes `--join` from the agent's flags. It takes effect at the next start. */
  removeJoinFlag(): void {
    if (this.#identity === undefined) return
    const { joins: _, ...node } = this.#identity.node
    this.#identity = { ...this.#identity, node }
  }

  get earlierStarts(): number {
    return this.#identity?.starts ?? 0
  }

  /** Starts the agent, with what the disk kept (or with what `like` knows), and dials `seeds`. */
  start(seeds: readonly Machine[], like?: MemberCore): void {
    this.life++
    this.#become('up')
    this.isOff = false
    this.#simulator.gossip.onStarted(this)
    this.#traffic.clearTimer(this.index)
    this.network.reset()
    this.#simulator.metrics.started(this.index, this.#simulator.nowUs)
    this.clock.start()
    this.#traffic.noteClock(this)
    this.#recorder = this.#simulator.recorders.get(this.index)
    this.#core = like
      ? this.cores.fromCore(like, this.#recorder)
      : this.cores.fromJournal(this.disk.journal(), this.#recorder)
    this.receive(tick)
    this.receive({ type: 'tasks-observed', tasks: this.runtime.observe() })
    for (const seed of seeds) if (seed !== this) this.#simulator.links.dial(this, seed)
  }

  /** Starts an agent that has been quiet for a while. Its row is kept, and its core is created again when needed. */
  startLazily(state: InitialState): WarmCore {
    this.life++
    this.#become('lazy')
    this.#simulator.metrics.started(this.index, this.nowUs)
    this.#recipe = { state, seed: this.#random.uint32(), startedMs: this.clockMs }
    const warm = this.cores.warm(this.#recipe)
    this.#simulator.quietRows.dropNeighbours(this.index)
    this.#traffic.setQuietTimer(this.index)
    return warm
  }

  /** Has to be called before anything but the row is used of a machine that may have no core yet. */
  ensureCore(): void {
    if (this.#recipe !== undefined) this.#createCore()
  }

  /** The core is the one that the agent would have now if it had been there all along. */
  #createCore(): Core {
    const recipe = this.#recipe
    invariant(recipe !== undefined, 'an agent that runs has a core')
    this.#recipe = undefined
    this.#become('up')
    const warm = this.#simulator.quietRows.preserve(this.index, () => this.cores.warm(recipe))
    this.#core = warm.core
    this.disk.restore(recipe.state.journal)
    this.disk.hold(warm.writes)
    this.network.restore(warm.neighbours, warm.mesh)
    return warm.core
  }

  /** `kill -9` of the agent: tasks go on, sockets are reset, what was not durable is lost. */
  killAgent(): void {
    if (!this.isUp) return
    this.ensureCore()
    this.#endAgent()
    this.#died('agent down')
  }

  #endAgent(): void {
    this.#end()
    this.disk.crash('kill', this.nowUs)
    this.#simulator.record(this.index, 'killed')
    this.#simulator.links.reset(this)
    this.#simulator.links.dialler.clear(this)
  }

  /** Power off: the tasks end too, and nobody is told. */
  powerOff(): void {
    if (!this.isUp) return
    this.ensureCore()
    this.#end()
    this.isOff = true
    this.disk.crash('powerOff', this.nowUs)
    this.runtime.clear()
    this.#died('off')
    this.#simulator.record(this.index, 'power off')
    this.#simulator.links.silenceAll(this)
    this.#simulator.links.dialler.clear(this)
  }

  /** Copies the journal and the volumes. Returns a function that turns the machine off and puts the copy back. */
  copyDisk(): () => void {
    const journal = new Map(this.disk.journal().map(({ key, value }) => [key, value]))
    const restoreVolumes = this.runtime.volumes.copy()
    return () => {
      this.powerOff()
      this.runtime.clear()
      this.disk.destroy()
      this.disk.restore(journal)
      // A real agent draws a salt at each start. It matters only if an epoch is used twice.
      this.disk.hold([saltWrite(this.#random.uint32())])
      restoreVolumes()
      this.wasRolledBack = true
    }
  }

  #end(): void {
    this.#simulator.dht.onEnded(this)
    this.#unread = undefined
    this.#loop?.clear()
    this.#become('down')
    this.#core = undefined
    this.#simulator.quietRows.end(this.index)
  }

  #died(condition: Condition): void {
    const { metrics, machines, nowUs } = this.#simulator
    let others = 0
    for (const machine of machines) if (machine.isUp) others++
    metrics.died(this.index, others, nowUs)
    metrics.mark(this.index, condition, nowUs)
  }

  #become(state: keyof typeof machineState): void {
    this.#simulator.states.set(this.index, machineState[state])
  }

  /** Somebody sets the wall clock. */
  jumpClock(byUs: number): void {
    this.clock.jump(byUs)
    this.receive({ type: 'clock-set', aheadMs: this.clock.wallAheadMs })
  }

  /** Asks the agent as a client would. */
  request(command: Command, onReply: (reply: Reply) => void): void {
    this.#lastRequest++
    this.#replies ??= new Map()
    this.#replies.set(this.#lastRequest, (reply) => {
      if (reply.ok) this.#simulator.acceptedCommands.add(command.type)
      onReply(reply)
    })
    for (const watcher of this.#simulator.commandWatchers) watcher(command)
    this.receive({ type: 'request-received', request: this.#lastRequest, command })
  }

  /** SIGSTOP: the agent does nothing, and its sockets stay open. Returns how SIGCONT lets it go on. */
  freeze(): () => void {
    if (this.#unread !== undefined) return () => {}
    const unread: Event[] = []
    this.#unread = unread
    const { life, clockMs } = this
    return () => {
      if (this.#unread !== unread) return
      this.#unread = undefined
      if (!this.isUp || this.life !== life) return
      this.receive({ type: 'loop-delayed', delayMs: this.clockMs - clockMs })
      for (const event of unread) this.receive(event)
    }
  }

  receive(event: Event): void {
    if (this.#loop === undefined) this.#step(event)
    else if (this.isUp) this.#loop.offer(event)
  }

  /** Does this end's work for a new connection. If the agent ends first, `onDone` may never be called. */
  handshake(onDone: () => void): void {
    if (this.#loop === undefined) onDone()
    else if (this.isUp) this.#loop.handshake(onDone)
  }

  #step(event: Event): void {
    if (!this.isUp) return
    if (this.#unread !== undefined) {
      this.#unread.push(event)
      return
    }
    this.#traffic.countStep(this.index)
    const { effectLists } = this.#simulator
    const effects = effectLists.pop() ?? []
    const now = this.clockMs
    this.#simulator.stepping = this
    this.#recorder?.onEvent(event, now)
    this.core.stepInto(event, now, effects)
    this.#recorder?.onStepped(effects)
    this.#simulator.stepping = undefined
    this.#simulator.recordStep(this.index, event)
    this.#loop?.charge(event, effects)
    for (const effect of effects) {
      const message = ownMessageOf(effect)
      countWork(this.#simulator.metrics.work, effect, message)
      if (effect.type === 'start-task')
        for (const watcher of this.#simulator.taskWatchers) watcher.onStartAsked?.(this, effect)
      if (effect.type === 'start-task' && harmOf(effect.task))
        this.#simulator.harmListener?.onAsked(this, effect)
      else if (message?.type === 'stop-request')
        this.sharedVolumes.watcher?.onStopRequest(this.id, message)
    }
    this.#performer.performAll(effects)
    effects.length = 0
    effectLists.push(effects)
    this.#setTimer()
  }

  /** The timer has fired. If the core's deadline has moved meanwhile, the timer is only set again. */
  onTimer(): void {
    if (!this.isUp || this.#unread !== undefined) return
    this.#traffic.clearTimer(this.index)
    const deadline = this.core.deadline()
    if (deadline !== undefined && deadline <= this.clockMs) this.receive(tick)
    else this.#setTimer()
  }

  #setTimer(): void {
    const deadline = this.#core?.deadline()
    if (deadline !== undefined)
      this.#traffic.setTimer(this.index, this.clock.timerAtUs(deadline, this.nowUs))
  }

  notify(notification: Notification): void {
    this.#simulator.notify(this.index, notification)
  }
}

const tick: Event = { type: 'tick' }
