/**
 * The runtimes of one machine. They know what really runs, whatever the agents believe. A task begins to run halfway
 * through its start; the agent is told at the end, if it still runs. Tasks survive the death of the agent, but not that
 * of the machine. If a task ends while no agent runs, the next agent finds it ended. Some starts fail, and half of
 * these failures do not say whether the task runs. Delays are drawn from measured ones (measured.ts).
 *
 * Not modelled: the load that tasks put on the machine, memory that runs out, and health checks that fail.
 */

import type { AllocationId } from '../../protocol/base/id.ts'
import { limits } from '../../protocol/base/limits.ts'
import { sortedValues } from '../../protocol/base/order.ts'
import type { Random } from '../../protocol/base/random.ts'
import type {
  RunHandoff,
  StartTask,
  StopTask,
  WatchChecks,
} from '../../protocol/contract/effect.ts'
import type { Event, ObservedTask } from '../../protocol/contract/event.ts'
import { serviceUnavailable } from '../../protocol/placement/tasks/task-answers.ts'
import { sharedGpuKey } from '../../protocol/records/job/device-amounts.ts'
import {
  add,
  noResources,
  type Resources,
  subtract,
  takenByTask,
  withDevices,
} from '../../protocol/records/job/resources.ts'
import type { TaskSpec } from '../../protocol/records/job/task.ts'
import type { Reason } from '../../protocol/records/reasons.ts'
import { containerStart, containerStop, processStart, processStop } from '../base/measured.ts'
import { Delay } from '../base/quantile.ts'
import { Guards } from './guards.ts'
import { HandoffCommands } from './handoff-commands.ts'
import { Images } from './images.ts'
import { HostPorts } from './ports.ts'
import { healthyAfterUs, ignoresStop, lifetimeUs } from './task-life.ts'
import { VolumeCopies } from './volume-copies.ts'
import { VolumeDisk, type VolumeMachine } from './volume-disk.ts'

export interface RunningTask {
  readonly allocation: AllocationId
  readonly job: string
  readonly slot: number
  readonly task: string
  readonly resources: Resources
  readonly ports: { readonly [name: string]: number }
  readonly pid: number | null
  readonly containerId: string | null
  readonly isContainer: boolean
  readonly leavesResult?: boolean
  /** The image of a container with `inPlace`. */
  readonly image?: string
  /** It is of a strict slot, and has a guard. */
  readonly isGuarded: boolean
  readonly isSlowToStop: boolean
}

/** The process or container of a task that already runs, and for how long it has run. */
export type EarlierStart = Pick<RunningTask, 'pid' | 'containerId'> & { readonly ranUs: number }

/** The machine, as its runtimes need it. */
export interface TaskMachine extends VolumeMachine {
  readonly nowUs: number
  /** Counts the starts of the agent. An answer goes only to the agent that has asked. */
  readonly life: number
  /** What its monotonic clock shows, in milliseconds. */
  readonly clockMs: number
  /** Calls `run` later, also if the agent has ended by then. */
  after(delayUs: number, run: () => void): void
  /** Gives the event to the agent of that life. Returns false if it no longer runs. */
  tell(life: number, event: Event): boolean
}

interface Starting {
  /** The life of the agent that asked for it. */
  readonly life: number
  isAbandoned?: boolean
  readonly beginsAtUs: number
  readonly endsAtUs: number
}

const delays = {
  process: { start: new Delay(processStart), stop: new Delay(processStop) },
  container: { start: new Delay(containerStart), stop: new Delay(containerStop) },
}
/** The first health check runs so long after the agent asks for it, as in node/tasks/runtime/health.ts. */
const firstCheckUs = 50_000
const hookUs = 300_000
const killed = 137
const terminated = 143
const million = 1_000_000
/** Longer than any pull of an image takes. */
const oneDayUs = 86_400 * million

export interface Refusal {
  /** The share of starts that are refused, in millionths. */
  readonly ppm: number
  /** A service that they name is down, which is no failure of the task. */
  readonly isOutage: boolean
}

export class TaskRuntime {
  readonly ports = new HostPorts()
  readonly images = new Images()
  readonly handoffs = new HandoffCommands()
  readonly guards: Guards
  readonly volumes: VolumeDisk
  readonly volumeCopies: VolumeCopies
  /** The faults that refuse starts now. The newest one applies. */
  readonly refusals: Refusal[] = []
  /** The share of starts that fail anyway, in millionths. */
  failedPpm = 5000
  /** The mean time until a task crashes; 0 means never. */
  crashMeanUs = 0
  /** When a fault last evicted the tasks. */
  evictedUs = -1
  readonly counts = { started: 0, refused: 0, unknown: 0, exited: 0, crashed: 0, unwatched: 0 }
  /** Called when a task begins (1) or ends (-1) to run. */
  onChange: ((task: RunningTask, change: 1 | -1) => void) | undefined
  /** Called after each start, for the capacity checker. */
  onStart: ((task: RunningTask) => void) | undefined
  /** Called when a task begins to run. */
  onBegun: ((effect: Omit<StartTask, 'type' | 'id'>, isRunning: () => boolean) => void) | undefined
  onStopAsked: ((effect: StopTask) => void) | undefined
  readonly #machine: TaskMachine
  readonly #random: Random
  readonly #running = new Map<string, RunningTask>()
  readonly #ended = new Map<string, ObservedTask>()
  readonly #starting = new Map<string, Starting>()
  readonly #watched = new Map<string, number>()
  /** Counts power failures. What was under way at one never happens. */
  #power = 0
  #lastPid = 100
  #lastWatch = 0
  #used: Resources = noResources

  constructor(machine: TaskMachine, random: Random) {
    this.#machine = machine
    this.#random = random
    this.guards = new Guards(machine, (allocation) => this.#killAll(allocation))
    this.volumes = new VolumeDisk(machine)
    this.volumeCopies = new VolumeCopies(machine, this.volumes, (allocation) =>
      [...this.#running.values()].some((task) => task.allocation === allocation),
    )
  }

  start(effect: StartTask): void {
    const { id } = effect
    const { life } = this.#machine
    const key = keyOf(effect.allocation, effect.task.name)
    if (effect.adopted) return this.#repeatAfterStart(key, effect)
    const starting = this.#starting.get(key) ?? this.#drawStart(key, effect)
    const { beginsAtUs, endsAtUs } = starting
    const outcome = this.#outcome()
    const isDelayed = outcome === 'refused' && this.refusals.at(-1)?.isOutage
    const { nowUs } = this.#machine
    this.#later(beginsAtUs - nowUs, () => {
      if (outcome !== 'refused' && !starting.isAbandoned) this.#begin(key, effect)
    })
    this.#later(endsAtUs - nowUs, () => {
      if (starting.isAbandoned) return
      this.#starting.delete(key)
      if (isDelayed) this.#machine.tell(life, outage(id))
      else if (outcome !== 'started') this.#machine.tell(life, failure(id, outcome === 'refused'))
      else if (effect.guardedUntil !== undefined && !this.#running.has(key))
        this.#machine.tell(life, failure(id, true))
      else this.#machine.tell(life, this.#started(key, effect))
    })
  }

  #repeatAfterStart(key: string, effect: StartTask): void {
    const { life } = this.#machine
    const answer = (): Event =>
      this.#running.has(key) ? this.#started(key, effect) : failure(effect.id, true)
    this.#later(hookUs, () => this.#machine.tell(life, answer()))
  }

  stop(effect: StopTask): void {
    this.onStopAsked?.(effect)
    const { id, allocation, task, delayMs, graceMs } = effect
    const { life, nowUs } = this.#machine
    const key = keyOf(allocation, task)
    const held = this.#running.get(key)
    const delay = held?.isContainer ? delays.container.stop : delays.process.stop
    const beginsInUs = Math.max(0, (this.#starting.get(key)?.beginsAtUs ?? 0) - nowUs)
    const waitMs = delayMs + (held?.isSlowToStop ? graceMs : 0)
    const stopsInUs = Math.max(beginsInUs, waitMs * 1000) + delay.drawUs(this.#random)
    this.#later(stopsInUs, () => {
      const running = this.#running.get(key)
      // A later agent has adopted the task, and sees it exit.
      if (running && this.#machine.life !== life) return this.#exit(key, running, terminated)
      this.#end(key)
      const stopped = { type: 'task-stopped', id, allocation, task, exitCode: terminated } as const
      this.#machine.tell(life, stopped)
    })
  }

  runHandoff(effect: RunHandoff): void {
    const { id, allocation, task } = effect
    const { life, nowUs } = this.#machine
    const isRunning = this.#running.has(keyOf(allocation, task.name))
    const answer: Event = isRunning
      ? { type: 'handoff-ended', id, exitCode: this.handoffs.run(effect, nowUs), output: '' }
      : failure(id, true)
    this.#later(hookUs, () => this.#machine.tell(life, answer))
  }

  /** Adds a task that has already run for a while. */
  restore(effect: Omit<StartTask, 'type' | 'id'>, earlier: EarlierStart): void {
    const { allocation, ports, task } = effect
    const wanted = Object.entries(ports).map(([name, host]) => ({ name, host }))
    this.ports.reserve(allocation, wanted)
    if (task.docker) this.images.waitUs(task.docker.image, 'missing', -oneDayUs)
    this.#begin(keyOf(allocation, task.name), effect, earlier)
  }

  /** Reports each check of the task once, as passing. An `alert` check fails, which must change nothing else. */
  watch({ allocation, task }: WatchChecks): void {
    const { life } = this.#machine
    const key = keyOf(allocation, task.name)
    const watch = ++this.#lastWatch
    this.#watched.set(key, watch)
    task.checks.forEach((spec, check) => {
      this.#later(firstCheckUs + healthyAfterUs(task) + check, () => {
        if (this.#watched.get(key) !== watch || !this.#running.has(key)) return
        const report = {
          allocation,
          task: task.name,
          check,
          passing: spec.for !== 'alert',
          output: '',
        }
        this.#machine.tell(life, { type: 'check-reported', ...report })
      })
    })
  }

  unwatch(allocation: AllocationId, task: string): void {
    this.#watched.delete(keyOf(allocation, task))
  }

  remove(allocation: AllocationId): void {
    for (const [key, task] of this.#running) if (task.allocation === allocation) this.#end(key)
    for (const [key, task] of this.#ended)
      if (task.allocation === allocation) this.#ended.delete(key)
    this.ports.release(allocation)
    this.handoffs.latest.delete(allocation)
  }

  running(): RunningTask[] {
    return sortedValues(this.#running)
  }

  used(): Resources {
    return this.#used
  }

  /** What a new agent finds: all tasks that run or have ended. */
  observe(): ObservedTask[] {
    this.#watched.clear()
    this.#abandonEarlierStarts()
    const running = this.running().map(({ allocation, task, pid, containerId, ports }) => {
      return { allocation, task, running: true, pid, containerId, ports, exitCode: null }
    })
    return [...running, ...sortedValues(this.#ended)]
  }

  /** The machine has lost its power, and all tasks with it. */
  clear(): void {
    this.#power++
    this.#starting.clear()
    for (const key of [...this.#running.keys()]) this.#end(key)
    this.ports.clear()
  }

  /**
   * A dead agent creates no container after its pull, and the next one removes those that were only created. A process
   * begins only after its agent has recorded it.
   */
  #abandonEarlierStarts(): void {
    const { life } = this.#machine
    for (const [key, starting] of this.#starting) {
      if (starting.life === life || this.#running.has(key)) continue
      starting.isAbandoned = true
      this.#starting.delete(key)
    }
  }

  /** Draws the times of a new start. */
  #drawStart(key: string, { task }: StartTask): Starting {
    const { nowUs, life } = this.#machine
    const held = this.#running.has(key)
    const delay = task.docker ? delays.container.start : delays.process.start
    const pullUs = task.docker ? this.images.waitUs(task.docker.image, task.docker.pull, nowUs) : 0
    const us = held ? 1 : pullUs + delay.drawUs(this.#random)
    const starting = { life, beginsAtUs: nowUs + Math.ceil(us / 2), endsAtUs: nowUs + us }
    this.#starting.set(key, starting)
    return starting
  }

  #outcome(): 'started' | 'refused' | 'unknown' {
    const refusedPpm = this.refusals.at(-1)?.ppm ?? 0
    const isRefused = refusedPpm > 0 && this.#random.chance(refusedPpm, million)
    const isFailed = this.#random.chance(this.failedPpm, million)
    const outcome = isRefused ? 'refused' : isFailed ? this.#random.pick(failed)! : 'started'
    this.counts[outcome]++
    return outcome
  }

  #begin(key: string, effect: Omit<StartTask, 'type' | 'id'>, earlier?: EarlierStart): void {
    if (this.#running.has(key)) return
    const { allocation, job, slot, ports, guardedUntil } = effect
    if (guardedUntil !== undefined && !this.guards.begin(allocation, guardedUntil)) return
    const { name: task, docker } = effect.task
    const resources = takenByRun(effect)
    const isContainer = docker !== undefined
    const { pid, containerId, ranUs } = earlier ?? this.#newProcess()
    const running = {
      ...{ allocation, job, slot, task, resources, ports },
      ...{ pid, containerId, isContainer, isGuarded: guardedUntil !== undefined },
      ...(docker?.inPlace && { image: docker.image }),
      ...(docker?.resultFile && { leavesResult: true }),
      isSlowToStop: ignoresStop in effect.task.env,
    }
    this.#running.set(key, running)
    this.#ended.delete(key)
    this.#used = add(this.#used, resources)
    this.volumes.open(allocation, effect.volumes ?? [])
    this.volumeCopies.begin(effect)
    this.onChange?.(running, 1)
    this.onStart?.(running)
    this.onBegun?.(effect, () => this.#running.get(key) === running)
    this.#endInTime(key, running, effect.task, ranUs)
  }

  #killAll(allocation: AllocationId): boolean {
    const left = [...this.#running].filter(([, task]) => task.allocation === allocation)
    for (const [key, task] of left) this.#exit(key, task, killed)
    return left.length > 0
  }

  #newProcess(): EarlierStart {
    this.#lastPid += 1
    return { pid: this.#lastPid, containerId: null, ranUs: 0 }
  }

  /** Schedules the end of a task that ends by itself. */
  #endInTime(key: string, running: RunningTask, task: TaskSpec, ranUs: number): void {
    const { untilUs, exitCode } = lifetimeUs(task, this.crashMeanUs, this.#random)
    if (!Number.isFinite(untilUs)) return
    this.#later(untilUs - ranUs, () => {
      if (this.#running.get(key) !== running) return
      this.counts[exitCode === killed ? 'crashed' : 'exited']++
      this.#exit(key, running, exitCode)
    })
  }

  #exit(key: string, running: RunningTask, code: number): void {
    const { allocation, task, ports, isContainer } = running
    const result = running.leavesResult && {
      result: allocation.padEnd(limits.taskResultBytes, 'é'),
    }
    this.#end(key)
    const { life } = this.#machine
    const reason: Reason = { code: 'exited', message: `exited with ${code}` }
    const exited = {
      type: 'task-exited',
      allocation,
      task,
      exitCode: code,
      reason,
      ...result,
    } as const
    const wasHeard = this.#machine.tell(life, exited)
    if (!wasHeard) this.counts.unwatched++
    // If no agent runs, only a container engine remembers the exit code.
    const exitCode = wasHeard || isContainer ? code : null
    const ended = {
      allocation,
      task,
      running: false,
      pid: null,
      containerId: null,
      ports,
      exitCode,
      ...result,
    }
    this.#ended.set(key, ended)
  }

  #started(key: string, { id, allocation, task }: StartTask): Event {
    const pid = this.#running.get(key)?.pid ?? null
    return { type: 'task-started', id, allocation, task: task.name, pid, containerId: null }
  }

  #end(key: string): void {
    const held = this.#running.get(key)
    if (held === undefined) return
    this.#running.delete(key)
    this.#used = subtract(this.#used, held.resources)
    this.onChange?.(held, -1)
  }

  /** Calls `run` later, unless the machine loses its power before. */
  #later(delayUs: number, run: () => void): void {
    const power = this.#power
    this.#machine.after(Math.max(0, delayUs), () => {
      if (this.#power === power) run()
    })
  }
}

const failed = ['refused', 'unknown'] as const

function keyOf(allocation: AllocationId, task: string): string {
  return `${allocation}/${task}`
}

function failure(id: number, definite: boolean): Event {
  const [code, detail] = definite
    ? [id % 2 === 0 ? 'image-missing' : 'start-failed', 'the engine refused']
    : ['engine-unreachable', 'the engine hung up before it answered']
  return { type: 'effect-failed', id, code: code!, detail: detail!, definite }
}

function outage(id: number): Event {
  const detail = 'waiting for a healthy instance of a service'
  return { type: 'effect-failed', id, code: serviceUnavailable, detail, definite: true }
}

function takenByRun({ task, sharedGpu }: Pick<StartTask, 'task' | 'sharedGpu'>): Resources {
  const taken = takenByTask(task.resources)
  if (sharedGpu === undefined) return taken
  return withDevices(taken, {
    ...taken.devices,
    [sharedGpuKey(sharedGpu)]: task.resources.gpuShare!,
  })
}
