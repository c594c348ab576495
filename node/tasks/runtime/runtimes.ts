/**
 * Combines the runtimes of this node: each task goes to the one that its spec names. An engine may come and go, and
 * it may answer for the first time long after the agent has started. What it runs of ours is reported then.
 */

import type { AllocationId } from '../../../protocol/base/id.ts'
import type { ObservedTask } from '../../../protocol/contract/event.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import type { FilesReport } from '../../base/archive/task.ts'
import { Controller } from '../../base/controller/controller.ts'
import { ControllerSet } from '../../base/controller/controller-set.ts'
import { within } from '../../base/within.ts'
import { wasNotRunning } from './exit.ts'
import type { CopyFrom, CopyTo } from './files.ts'
import { DiskUsage } from './machine.ts'
import type { NodePolicy } from './policy/node-policy.ts'
import type { Borrowers, Lender } from './resources/lender.ts'
import type { Holder } from './resources/table.ts'
import {
  type ContainerEngine,
  type ExecResult,
  type LogLine,
  type LogOptions,
  type Runtime,
  RuntimeFailure,
  type TaskExit,
  type TaskFacts,
  type TaskRef,
  type TaskStart,
  type TaskStarted,
  type TaskStats,
  type TextFile,
  taskKey,
} from './runtime.ts'
import type { Session } from './session.ts'

type Kind = Runtime['kind']

export interface RuntimesOptions {
  readonly runtimes: readonly Runtime[]
  /** Runtimes that the operator asked for. It is a trouble if one of them never answers. @default [] */
  readonly required?: readonly Kind[]
  readonly dataDir: string
  readonly controllers?: ControllerSet
  /** The same that the runtimes have. */
  readonly policy?: NodePolicy
  /** Without it tasks are told nothing about GPUs, devices and cores. */
  readonly lender?: (borrowers: Borrowers) => Lender
  /** @default 3000 */
  readonly pollIntervalMs?: number
  /** How long `open` waits for the runtimes to say what they already run. @default 5000 */
  readonly openTimeoutMs?: number
  readonly onKindsChanged?: (kinds: Kind[]) => void
  /** A runtime has answered for the first time after `open`. `takeFound` has its tasks. */
  readonly onFound?: () => void
}

interface Entry {
  readonly runtime: Runtime
  /** It answers or did so a moment ago, so the node accepts tasks for it. */
  isAvailable: boolean
  /** How many times in a row it has not answered. */
  misses: number
  /** It has said what it ran when the agent started. */
  isObserved: boolean
  /** Allocations that are to be removed once the runtime answers again. */
  readonly unremoved: Set<AllocationId>
}

/**
 * An engine that starts many containers does not answer for seconds, and neither does one that is being restarted.
 * It counts as away after the third miss in a row: 9 to 12 s after its last answer, as it is asked every 3 s and
 * may take 2.
 */
const missesMax = 3
/** An engine that has been away for so long that more are waiting will not come back. */
const unremovedMax = 10_000
const stalled = 'the Docker engine does not answer when asked to start a container: restart it'
/** A start is given up after a minute, and tried again soon. So the trouble stays for as long as starts fail. */
const stalledMs = 120_000

export class Runtimes {
  readonly #options: RuntimesOptions
  readonly #entries: readonly Entry[]
  /** The runtime of each task, by `taskKey`. */
  readonly #kindOf = new Map<string, Kind>()
  #found: ObservedTask[] = []
  readonly #disk: DiskUsage
  readonly #lender: Lender | undefined
  /** When the engine last gave no answer to a start, unless one has succeeded since. */
  #stalledAt = Number.NEGATIVE_INFINITY
  readonly #controller: Controller

  constructor(options: RuntimesOptions) {
    this.#options = options
    const { pollIntervalMs: resyncMs = 3000 } = options
    this.#controller = new Controller({
      name: 'runtimes',
      startDelayMs: resyncMs,
      resyncMs,
      reconcile: () => this.#poll(),
    })
    this.#disk = new DiskUsage(options.dataDir)
    this.#lender = options.lender?.({
      mayRun: (holder) => this.#mayRun(holder),
      pin: async (coresOf) => {
        await Promise.all(options.runtimes.map((runtime) => runtime.pin(coresOf)))
      },
    })
    this.#entries = options.runtimes.map((runtime) => ({
      runtime,
      isAvailable: false,
      misses: 0,
      isObserved: false,
      unremoved: new Set<AllocationId>(),
    }))
  }

  /**
   * Finds out which runtimes there are and what already runs. It must be called first, and once. An engine that is
   * busy for a minute does not hold up the start of the agent: `onFound` tells later what it runs.
   */
  async open(): Promise<ObservedTask[]> {
    await this.policy?.open()
    const checks = this.#entries.map((entry) => this.#check(entry))
    const limitMs = this.#options.openTimeoutMs ?? 5000
    const isLate = await Promise.all(checks.map((check) => within(check, limitMs, () => true)))
    const late = checks.filter((_, i) => isLate[i] === true)
    const { controllers = new ControllerSet(console) } = this.#options
    if (this.#lender) controllers.run(this.#lender.controller)
    void this.#awaitLate(late).then(() => controllers.run(this.#controller))
    return [...this.#found]
  }

  /**
   * Returns the tasks that were found since the last call. Both parts are from one moment, because a task counts as
   * ended if its runtime has answered and it is not listed.
   */
  takeFound(): { tasks: ObservedTask[]; unanswered: Kind[] } {
    return { tasks: this.#found.splice(0), unanswered: this.unanswered() }
  }

  /** A task may end between its listing and `takeFound`. */
  noteExit(ref: TaskRef, { exitCode }: TaskExit): void {
    this.#found = this.#found.map((task) =>
      taskKey(task) === taskKey(ref) ? { ...task, running: false, pid: null, exitCode } : task,
    )
  }

  /** The runtimes are not polled until all have answered. */
  async #awaitLate(checks: readonly Promise<void>[]): Promise<void> {
    if (checks.length === 0) return
    await Promise.all(checks)
    if (this.#controller.isStopped) return
    this.#options.onKindsChanged?.(this.kinds())
    this.#options.onFound?.()
  }

  get policy(): NodePolicy | undefined {
    return this.#options.policy
  }

  kinds(): Kind[] {
    return this.#entries.filter((each) => each.isAvailable).map((each) => each.runtime.kind)
  }

  /** The runtimes that have not said yet what they ran when the agent started. */
  unanswered(): Kind[] {
    return this.#entries.filter((each) => !each.isObserved).map((each) => each.runtime.kind)
  }

  /** Reports runtimes that should be available and are not, and the conditions of devices, the disk and the policy. */
  conditions(): Condition[] {
    const { required = [] } = this.#options
    const isStalled = performance.now() - this.#stalledAt < stalledMs
    const ofRuntimes = this.#entries.flatMap(({ runtime, isAvailable, isObserved }) => {
      const { kind, hangs, warnings = [] } = runtime
      if (isAvailable && kind === 'docker' && isStalled)
        return raise(nodeConditions.engineDead, stalled)
      if (isAvailable) return warnings.map((each) => raise(nodeConditions.limitsUnavailable, each))
      const trouble = isObserved || hangs || required.includes(kind) ? runtime.trouble() : undefined
      if (trouble === undefined) return []
      const { engineDead, processesUnavailable } = nodeConditions
      return raise(kind === 'docker' ? engineDead : processesUnavailable, trouble)
    })
    return [
      ...ofRuntimes,
      ...(this.#lender?.conditions(this.kinds().includes('process')) ?? []),
      ...this.#disk.conditions(),
      ...(this.policy?.conditions() ?? []),
    ]
  }

  async #poll(): Promise<void> {
    const before = this.kinds().join()
    const unanswered = this.unanswered().length
    await Promise.all(this.#entries.map((entry) => this.#check(entry)))
    if (this.#controller.isStopped) return
    this.#lender?.review()
    if (before !== this.kinds().join()) this.#options.onKindsChanged?.(this.kinds())
    if (this.unanswered().length < unanswered) this.#options.onFound?.()
  }

  /** Lists the runtime's tasks the first time that it answers. Never rejects. */
  async #check(entry: Entry): Promise<void> {
    const isThere = await entry.runtime.available()
    entry.misses = isThere ? 0 : entry.misses + 1
    entry.isAvailable = isThere || (entry.isAvailable && entry.misses < missesMax)
    if (!isThere) return
    for (const allocation of [...entry.unremoved]) await this.#removeFrom(entry, allocation)
    if (!entry.isObserved) await this.#observe(entry)
  }

  async #observe(entry: Entry): Promise<void> {
    try {
      const tasks = await entry.runtime.observe()
      entry.isObserved = true
      for (const task of tasks) this.#kindOf.set(taskKey(task), entry.runtime.kind)
      this.#found = this.#found.concat(tasks)
    } catch {
      // It went away meanwhile.
      entry.isAvailable = false
    }
  }

  async start(task: TaskStart): Promise<TaskStarted> {
    const kind: Kind = task.spec.docker ? 'docker' : 'process'
    const runtime = this.#runtime(kind)
    this.#kindOf.set(taskKey(task), kind)
    try {
      const started = await (this.#lender?.lend(task, (lent) => runtime.start({ ...task, lent })) ??
        runtime.start(task))
      if (kind === 'docker') this.#stalledAt = Number.NEGATIVE_INFINITY
      return started
    } catch (error) {
      const { code, definite } = error as RuntimeFailure
      if (code === 'engine-unavailable' && !definite) this.#stalledAt = performance.now()
      throw error
    }
  }

  /** A container may run while its engine does not answer. */
  async #mayRun({ kind, ...ref }: Holder): Promise<boolean> {
    try {
      await this.#runtime(kind).environment(ref)
      return true
    } catch (error) {
      return !['not-running', 'runtime-missing'].includes((error as RuntimeFailure).code)
    }
  }

  /** Undefined if this node is not set up to run containers. */
  get engine(): ContainerEngine | undefined {
    return this.#entries.find(({ runtime }) => runtime.engine)?.runtime.engine
  }

  async stop(ref: TaskRef, graceMs: number): Promise<TaskExit> {
    const kind = this.#kindOf.get(taskKey(ref))
    if (kind) return await this.#runtime(kind).stop(ref, graceMs)
    // The task is unknown, so every runtime is asked that is there. One that hangs, or is still listing, may have it.
    const asked = this.#entries.filter(
      (each) => each.isObserved || each.isAvailable || each.runtime.hangs,
    )
    const exits = await Promise.all(asked.map(({ runtime }) => runtime.stop(ref, graceMs)))
    return exits.find((exit) => exit !== wasNotRunning) ?? wasNotRunning
  }

  /** Never rejects. What an engine that is away still has is removed when it is back. */
  async remove(allocation: AllocationId): Promise<void> {
    for (const key of this.#kindOf.keys())
      if (key.startsWith(`${allocation}/`)) this.#kindOf.delete(key)
    await Promise.all(this.#entries.map((entry) => this.#removeFrom(entry, allocation)))
    this.#lender?.forget(allocation)
  }

  async #removeFrom(entry: Entry, allocation: AllocationId): Promise<void> {
    try {
      await entry.runtime.remove(allocation)
      entry.unremoved.delete(allocation)
    } catch {
      if (entry.unremoved.size < unremovedMax) entry.unremoved.add(allocation)
    }
  }

  /** What an engine that is away still has stays there, and the next agent finds it. */
  async leave(): Promise<void> {
    const there = this.#entries.filter(({ isAvailable }) => isAvailable)
    await Promise.allSettled(there.map(({ runtime }) => runtime.leave()))
  }

  async signal(ref: TaskRef, signal: NodeJS.Signals): Promise<void> {
    await this.#runtimeOf(ref).signal(ref, signal)
  }

  async writeTexts(ref: TaskRef, texts: readonly TextFile[]): Promise<void> {
    await this.#runtimeOf(ref).writeTexts(ref, texts)
  }

  logs(ref: TaskRef, options: LogOptions): AsyncIterable<readonly LogLine[]> {
    return this.#runtimeOf(ref).logs(ref, options)
  }

  readonly resize: Runtime['resize'] = async (ref, to) => await this.#runtimeOf(ref).resize(ref, to)

  async repairLimits(ref: TaskRef): Promise<readonly string[]> {
    const repairs = this.#entries.map(({ runtime }) => runtime.repairLimits?.(ref) ?? [])
    return (await Promise.all(repairs)).flat()
  }

  async stats(ref: TaskRef): Promise<TaskStats | undefined> {
    return await this.#runtimeOf(ref).stats(ref)
  }

  async examine(ref: TaskRef): Promise<TaskFacts | undefined> {
    return await this.#runtimeOf(ref).examine(ref)
  }

  async environment(ref: TaskRef): Promise<{ readonly [name: string]: string }> {
    return await this.#runtimeOf(ref).environment(ref)
  }

  async exec(...[ref, ...rest]: Parameters<Runtime['exec']>): Promise<ExecResult> {
    return await this.#runtimeOf(ref).exec(ref, ...rest)
  }

  async converse(ref: TaskRef, session: Session): Promise<number> {
    this.policy?.requireEntry(ref)
    return await this.#runtimeOf(ref).converse(ref, session)
  }

  async *copyFrom(ref: TaskRef, from: CopyFrom): AsyncIterable<Uint8Array> {
    this.policy?.requireEntry(ref)
    yield* this.#runtimeOf(ref).copyFrom(ref, from)
  }

  async copyTo(ref: TaskRef, to: CopyTo): Promise<FilesReport> {
    this.policy?.requireEntry(ref)
    return await this.#runtimeOf(ref).copyTo(ref, to)
  }

  #runtimeOf(ref: TaskRef): Runtime {
    const kind = this.#kindOf.get(taskKey(ref))
    if (!kind) throw new RuntimeFailure('task-missing', `${taskKey(ref)} is not on this node`, true)
    return this.#runtime(kind)
  }

  #runtime(kind: Kind): Runtime {
    const entry = this.#entries.find((each) => each.runtime.kind === kind)
    if (entry) return entry.runtime
    const what = kind === 'docker' ? 'containers' : 'processes'
    throw new RuntimeFailure('runtime-missing', `this node is not set up to run ${what}`, true)
  }

  /** The free space of the data disk, in MiB. */
  freeDisk(): Promise<number> {
    return this.#disk.measure()
  }

  async close(): Promise<void> {
    this.#controller.stop()
    this.#lender?.controller.stop()
    await Promise.all(this.#entries.map(({ runtime }) => runtime.close()))
  }
}
