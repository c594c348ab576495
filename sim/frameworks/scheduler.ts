/**
 * Plays a framework as the libraries of Mesos do. It launches its tasks as offers come, kills some, and acknowledges
 * each update. If its stream ends or is silent, it subscribes at another agent and asks for its unfinished tasks.
 */
import { fingerprint } from '../../protocol/base/hash.ts'
import type { Random } from '../../protocol/base/random.ts'
import { commandOf } from '../../protocol/frameworks/changes.ts'
import type { StreamEvent } from '../../protocol/frameworks/holder.ts'
import { launching, pinnedJob, refusedState } from '../../protocol/frameworks/launch.ts'
import { frameworkTimes } from '../../protocol/frameworks/limits.ts'
import type { Offer } from '../../protocol/frameworks/offers.ts'
import type { Task } from '../../protocol/frameworks/records.ts'
import { isEnough, lessened } from '../../protocol/frameworks/room.ts'
import { isTerminal } from '../../protocol/frameworks/status.ts'
import type { Update } from '../../protocol/frameworks/updates.ts'
import { noResources } from '../../protocol/records/job/resources.ts'
import { even } from '../base/distribution.ts'
import { durationRangeUs, sharePpm } from '../base/quantity.ts'
import type { FrameworkShape } from '../scenario/workload-shape.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { Doors } from './doors.ts'
import { Stream } from './stream.ts'

/** The scheduler always returns, so its timeout outlasts any skipped time. */
const failoverMs = 100 * 365 * 86_400_000

/** What the framework knows of one of its tasks. */
export interface Launched {
  readonly task: Task
  readonly runsUs: number
  readonly atUs: number
  readonly updates: Update['status'][]
  readonly isDoomed: boolean
  isKillAsked: boolean
  /** The agent has answered the ACCEPT, so the task is written. */
  isAccepted: boolean
}

const silenceUs = 3 * 1000 * frameworkTimes.heartbeatMs
const reconnectUs = 1_000_000

export class Scheduler {
  readonly launched = new Map<string, Launched>()
  readonly errors: string[] = []
  subscriptions = 0
  isStopped = false
  stream: Stream | undefined
  readonly #simulator: Simulator
  readonly #doors: Doors
  readonly #shape: FrameworkShape
  readonly #random: Random
  readonly #home: number
  #attempts = 0
  #retryAtUs = 0

  constructor(simulator: Simulator, doors: Doors, shape: FrameworkShape, random: Random) {
    this.#simulator = simulator
    this.#doors = doors
    this.#shape = shape
    this.#random = random
    this.#home = random.below(simulator.machines.length)
  }

  get unfinished(): Launched[] {
    return [...this.launched.values()].filter(
      ({ updates }) => !updates.some(({ state }) => isTerminal(state)),
    )
  }

  look(): void {
    const { nowUs } = this.#simulator
    this.stream?.flush()
    if (this.stream && (this.stream.isReset || nowUs > this.stream.heardAtUs + silenceUs))
      this.#disconnect()
    if (this.stream === undefined && nowUs >= this.#retryAtUs) this.#subscribe()
  }

  #disconnect(): void {
    this.stream?.close()
    this.stream = undefined
    this.#retryAtUs = this.#simulator.nowUs + this.#random.below(reconnectUs)
  }

  #subscribe(): void {
    const [simulator, attempt] = [this.#simulator, ++this.#attempts]
    const { name: id, folder, partitionAware, checkpoint: checkpoints } = this.#shape
    const machine = this.#random.pick(simulator.machines)!
    const isReached = simulator.network.connects(this.#home, machine.index) && !machine.isFrozen
    this.#retryAtUs = simulator.nowUs + (machine.isUp && isReached ? silenceUs : reconnectUs)
    if (!machine.isUp || !isReached) return
    if (!machine.core.view().isTimeKnown()) return this.#disconnect()
    const door = this.#doors.of(machine)
    const { holder, command } = door.frameworks.subscribing(machine.core.view(), {
      ...{ key: fingerprint(id), id, folder: `${folder}/${id}`, roles: ['*'], info: {} },
      capabilities: partitionAware ? ['PARTITION_AWARE'] : [],
      checkpoints,
      failoverMs,
      stream: `${id}-${attempt}`,
    })
    door.write(command, (problem) => {
      const isMade = problem === undefined
      door.frameworks.hold(holder, isMade)
      const stream = new Stream(simulator, door, holder, this.#home, this.#random)
      if (!isMade || attempt !== this.#attempts) return stream.close()
      this.stream = stream
      this.subscriptions++
      stream.listen((event) => this.#onEvent(stream, event))
      const asked = this.unfinished.map(({ task }) => ({ id: task.id, member: task.member }))
      stream.call(() => holder.reconcile(asked))
    })
  }

  #onEvent(stream: Stream, event: StreamEvent): void {
    if (event.type === 'offers') for (const offer of event.offers) this.#onOffer(stream, offer)
    else if (event.type === 'update') this.#onUpdate(stream, event)
    else if (event.type === 'error') {
      this.errors.push(event.message)
      this.#disconnect()
    }
  }

  #onOffer(stream: Stream, offer: Offer): void {
    const { tasks, atOnce, cpu, memory } = this.#shape
    const need = { ...noResources, cpu, memory }
    const room = Math.min(tasks - this.launched.size, atOnce - this.unfinished.length, 2)
    const drawn: Launched[] = []
    let left = offer.resources
    for (
      ;
      !this.isStopped && drawn.length < room && isEnough(left, need);
      left = lessened(left, need)
    )
      drawn.push(this.#draw(stream, offer, need))
    const { holder, door } = stream
    stream.call(() => {
      holder.offers.take(offer.id)
      for (const each of drawn) this.#launch(stream, each)
      const until = door.machine.core.view().time() + frameworkTimes.allocationMs
      holder.offers.refuse(offer, { ...offer, resources: left }, until)
    })
  }

  #draw({ holder: { framework } }: Stream, { member, role }: Offer, resources: Task['resources']) {
    const id = `task-${this.launched.size}`
    const task: Task = {
      ...{ framework: framework.key, key: fingerprint(`${framework.id} ${id}`), id, member, role },
      ...{ job: `${framework.folder}/${id}`, part: 'main', resources, ports: [], info: {} },
      ...{ launchedAt: 0, acknowledged: 0 },
    }
    const launched = {
      ...{ task, atUs: this.#simulator.nowUs, updates: [], isKillAsked: false, isAccepted: false },
      runsUs: 1000 * Math.ceil(even(this.#random, durationRangeUs(this.#shape.runs)) / 1000),
      isDoomed: this.#random.chance(sharePpm(this.#shape.kills), 1_000_000),
    }
    this.launched.set(id, launched)
    return launched
  }

  /** The real door drops at once what no longer fits. Here that is left to the member, which is the harder way. */
  #launch({ door, holder }: Stream, launched: Launched): void {
    const task = { ...launched.task, launchedAt: door.machine.core.view().time() }
    const { job: id, member, part: name, resources } = task
    const process = { command: ['sleep', String(launched.runsUs / 1_000_000)] }
    const spec = pinnedJob(holder.framework, { id, member }, [{ name, process, resources }])
    holder.stage(task)
    door.write(commandOf([launching(spec, [task])]), (problem) => {
      launched.isAccepted = problem === undefined
      if (problem === undefined) return
      holder.unstage(task)
      const status = {
        state: refusedState(problem),
        source: 'SOURCE_MASTER',
        at: task.launchedAt,
      } as const
      door.listeners.get(holder)?.({ type: 'update', task, status })
    })
  }

  #onUpdate(stream: Stream, { task: { id }, status }: Update): void {
    const { holder, door } = stream
    const view = () => door.machine.core.view()
    const launched = this.launched.get(id)!
    launched.updates.push(status)
    const { uuid, state } = status
    if (uuid !== undefined) stream.call(() => holder.acknowledge(view(), id, uuid))
    if (!launched.isDoomed || state !== 'TASK_RUNNING') return
    launched.isKillAsked = true
    stream.call(() => holder.kill({ id }, { at: view().time() }))
  }
}
