/**
 * Runs tasks as processes of this machine, which go on when the agent ends. See launch.ts for how they are started,
 * task.ts for how they end, cgroups.ts for how they are limited, and task-directory.ts for what they have on the
 * disk.
 */

import { readdir } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { AllocationId } from '../../../../protocol/base/id.ts'
import type { ObservedTask } from '../../../../protocol/contract/event.ts'
import { wishesOfTask } from '../../../../protocol/placement/fit/policy/wishes.ts'
import type { FilesReport } from '../../../base/archive/task.ts'
import { Controller } from '../../../base/controller/controller.ts'
import { ControllerSet } from '../../../base/controller/controller-set.ts'
import { removeTree } from '../../../base/remove-tree.ts'
import { groupName } from '../cgroup.ts'
import { defaultPath, requireProgram } from '../command.ts'
import { tagVariable } from '../exec-tag.ts'
import { execute } from '../execute.ts'
import { killedCode, wasNotRunning } from '../exit.ts'
import { archiveOfTexts, type CopyFrom, type CopyTo } from '../files.ts'
import { removeIsolatedWork } from '../isolation/own-files.ts'
import { Cgroups, detectCgroups, type Limits } from '../limits/cgroups.ts'
import { NodePolicy } from '../policy/node-policy.ts'
import { isRunning, kill, readBootId } from '../process-identity.ts'
import {
  type ExecOptions,
  type ExecResult,
  type ExitListener,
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
} from '../runtime.ts'
import { endedMeanwhile, type Session } from '../session.ts'
import {
  allocationDirectory,
  readRecord,
  readRecords,
  type TaskRecord,
  takesAnyUser,
  taskPaths,
  wishesIn,
  writeRecord,
} from '../task-directory.ts'
import { runExclusively } from './exclusive.ts'
import { copyFrom, copyTo } from './files.ts'
import { invocationOf } from './invocation.ts'
import { readLines } from './log/read.ts'
import { TaskLogs } from './log/task-logs.ts'
import { endOrphans } from './orphans.ts'
import { converse } from './session.ts'
import { SpareShell } from './spare-shell.ts'
import { startProcess } from './start.ts'
import { ProcessTask, type TaskOrigin } from './task.ts'

export interface ProcessRuntimeOptions {
  readonly dataDir: string
  /** Part of the name of the control groups, so each agent of a machine needs another one. */
  readonly nodeId: string
  readonly onExit: ExitListener
  readonly controllers?: ControllerSet
  /** @default the usual policy */
  readonly policy?: NodePolicy
  /** The size at which the log of a task is full. Three quarters of it stay. @default 32 MiB */
  readonly logBytesMax?: number
  /** @default 'auto' */
  readonly limits?: 'auto' | 'none'
  /** Whether the node lends cores, so that each task has to be told where it runs. @default false */
  readonly pins?: boolean
}

export interface ProcessRuntime extends Runtime {
  describe(): { readonly limits: Limits }
}

export function createProcessRuntime(options: ProcessRuntimeOptions): ProcessRuntime {
  return new LocalProcesses(options)
}

interface EndedTask extends TaskRef {
  readonly ports: { readonly [name: string]: number }
  readonly exit: TaskExit
  /** Resolves once its control group is removed. */
  readonly isCleared: Promise<void>
}

class LocalProcesses implements ProcessRuntime {
  readonly kind = 'process'
  readonly #dataDir: string
  readonly #onExit: ExitListener
  readonly #policy: NodePolicy
  readonly #cgroups: Cgroups
  readonly #bootId = readBootId()
  readonly #tasks = new Map<string, ProcessTask>()
  /** Tasks that have ended. An hour of short jobs leaves thousands, so little is kept of each. */
  readonly #ended = new Map<string, EndedTask>()
  readonly #starting = new Map<string, Promise<TaskStarted>>()
  readonly #startingGroups = new Set<string>()
  readonly #adopting = new Map<string, Promise<ProcessTask | undefined>>()
  readonly #logs: TaskLogs
  readonly warnings: readonly string[]
  readonly #spareShell: SpareShell
  readonly #controller = new Controller({
    name: 'processes',
    resyncMs: 500,
    reconcile: () => this.#poll(),
  })
  #isClosed = false

  constructor(options: ProcessRuntimeOptions) {
    this.#dataDir = resolve(options.dataDir)
    this.#onExit = options.onExit
    this.#policy = options.policy ?? new NodePolicy()
    const parent = `starling-${options.nodeId.replace(/[^A-Za-z0-9]/g, '').slice(-12)}`
    this.#cgroups =
      options.limits === 'none'
        ? new Cgroups('none', [], parent)
        : detectCgroups(parent, options.pins)
    this.warnings = options.limits === 'none' ? [] : this.#cgroups.warnings(options.pins)
    this.#spareShell = new SpareShell(this.#cgroups)
    this.#logs = new TaskLogs(this.#dataDir, options.logBytesMax ?? 32 * 1024 * 1024)
    const { controllers = new ControllerSet(console) } = options
    controllers.run(this.#controller, this.#logs.controller)
  }

  describe(): { limits: Limits } {
    return { limits: this.#cgroups.limits }
  }

  async available(): Promise<boolean> {
    return this.trouble() === undefined
  }

  trouble(): string | undefined {
    return process.platform === 'linux' ? undefined : 'processes need Linux'
  }

  async start(task: TaskStart): Promise<TaskStarted> {
    const key = taskKey(task)
    const underWay = this.#starting.get(key)
    if (underWay) return await underWay
    this.#startingGroups.add(groupName(task))
    const starting = this.#start(task).finally(() => {
      this.#starting.delete(key)
      this.#startingGroups.delete(groupName(task))
    })
    this.#starting.set(key, starting)
    return await starting
  }

  async #start(task: TaskStart): Promise<TaskStarted> {
    const known = await this.#find(task)
    if (known) return { pid: known.record.command.pid, containerId: null }
    await this.#policy.require(wishesOfTask(task.spec))
    // The new control group has the name of the old one.
    await this.#ended.get(taskKey(task))?.isCleared
    this.#ended.delete(taskKey(task))
    const paths = taskPaths(this.#dataDir, task)
    const { record, wrapper, open } = await startProcess(task, {
      paths,
      dataDir: this.#dataDir,
      bootId: this.#bootId,
      cgroups: this.#cgroups,
      spareShell: this.#spareShell,
      isolation: this.#policy.isolation,
    })
    const started = this.#remember(record, 'started')
    started.watchChild(wrapper)
    this.#logs.watch(task)
    open()
    return { pid: record.command.pid, containerId: null }
  }

  #remember(record: TaskRecord, origin: TaskOrigin): ProcessTask {
    const paths = taskPaths(this.#dataDir, record)
    const task = new ProcessTask(record, paths, origin, (ended, exit) => {
      void this.#logs.end(ended.record)
      this.#retire(ended, exit)
      this.#onExit({ allocation: record.allocation, task: record.task }, exit)
    })
    this.#tasks.set(taskKey(record), task)
    return task
  }

  #retire(task: ProcessTask, exit: TaskExit): void {
    const { allocation, task: name, ports } = task.record
    const key = taskKey(task.record)
    this.#tasks.delete(key)
    this.#ended.set(key, { allocation, task: name, ports, exit, isCleared: task.cleared() })
  }

  /** Resolves with a task that runs. It also finds one that an earlier agent has started. */
  async #find(ref: TaskRef): Promise<ProcessTask | undefined> {
    const key = taskKey(ref)
    const known = this.#tasks.get(key)
    if ((known && !this.#adopting.has(key)) || this.#ended.has(key)) return known
    const record = await readRecord(taskPaths(this.#dataDir, ref))
    return record && (await this.#adopt(record))
  }

  /** Resolves with undefined if the task has ended meanwhile. */
  #adopt(record: TaskRecord): Promise<ProcessTask | undefined> {
    const key = taskKey(record)
    const underWay = this.#adopting.get(key)
    if (underWay) return underWay
    const known = this.#tasks.get(key)
    if (known || this.#ended.has(key)) return Promise.resolve(known)
    const task = this.#remember(record, 'adopted')
    const adopting = task
      .adopt(this.#bootId)
      .then(() => {
        if (task.exit === undefined) {
          this.#logs.watch(record)
          return task
        }
        this.#retire(task, task.exit)
        return undefined
      })
      .finally(() => this.#adopting.delete(key))
    this.#adopting.set(key, adopting)
    return adopting
  }

  async stop(ref: TaskRef, graceMs: number): Promise<TaskExit> {
    await this.#starting.get(taskKey(ref))?.catch(() => undefined)
    const task = await this.#find(ref)
    if (task) return await task.stop(graceMs)
    const ended = this.#ended.get(taskKey(ref))
    await ended?.isCleared
    return ended?.exit ?? wasNotRunning
  }

  async signal(ref: TaskRef, signal: NodeJS.Signals): Promise<void> {
    const { command } = (await this.#running(ref)).record
    if (isRunning(command)) kill(command.pid, signal)
  }

  async pin(coresOf: (ref: TaskRef) => string): Promise<void> {
    for (const { record, cgroup } of this.#tasks.values()) cgroup.pin(coresOf(record))
  }

  readonly resize: Runtime['resize'] = async (ref, resources) => {
    const { cgroup, record, paths } = await this.#running(ref)
    record.bounds = this.#cgroups.resize(cgroup, resources)
    await writeRecord(paths, record)
  }

  async repairLimits(ref: TaskRef): Promise<readonly string[]> {
    const task = this.#tasks.get(taskKey(ref))
    return task?.record.bounds ? this.#cgroups.repair(task.cgroup, task.record.bounds) : []
  }

  async writeTexts(ref: TaskRef, texts: readonly TextFile[]): Promise<void> {
    const { record, paths, exit } = await this.#running(ref)
    const own = { record: { ...record, directory: paths.work }, exit }
    await copyTo(ref, own, { path: '.', as: 'into', archive: await archiveOfTexts(texts) })
  }

  async observe(): Promise<ObservedTask[]> {
    const records = await readRecords(this.#dataDir)
    await Promise.all(records.map((record) => this.#adopt(record)))
    await this.#sweep()
    for (const { record } of this.#tasks.values())
      await this.#policy.adopt(record, wishesIn(record), takesAnyUser(record))
    const running = [...this.#tasks.values()].map(
      ({ record: { allocation, task, ...record } }) => ({
        ...{ allocation, task, running: true, pid: record.command.pid },
        ...{ containerId: null, ports: record.ports, exitCode: null },
      }),
    )
    const ended = [...this.#ended.values()].map(({ allocation, task, ports, exit }) => ({
      ...{ allocation, task, running: false, pid: null, containerId: null, ports },
      exitCode: exit.exitCode,
    }))
    return [...running, ...ended]
  }

  /** Ends what belongs to no task. Each is looked up just before that, as tasks start meanwhile. */
  async #sweep(): Promise<void> {
    if (this.#cgroups.limits === 'none')
      await endOrphans(this.#dataDir, this.#tasks, this.#starting)
    const isOfTask = (name: string): boolean =>
      [...this.#tasks.values()].some(({ cgroup }) => cgroup.isNamed(name))
    await this.#cgroups.sweep(
      (name) => this.#startingGroups.has(name) || this.#spareShell.hasMade(name) || isOfTask(name),
    )
  }

  async remove(allocation: AllocationId): Promise<void> {
    const directory = allocationDirectory(this.#dataDir, allocation)
    const tasks = await readdir(directory).catch(() => [])
    await Promise.all(tasks.map((task) => this.stop({ allocation, task }, 0)))
    for (const task of tasks) this.#ended.delete(taskKey({ allocation, task }))
    for (const task of tasks)
      await removeIsolatedWork(taskPaths(this.#dataDir, { allocation, task }))
    await removeTree(directory)
  }

  /** Processes leave nothing outside of the data directory. */
  async leave(): Promise<void> {}

  async *logs(ref: TaskRef, options: LogOptions): AsyncGenerator<readonly LogLine[], void, void> {
    const hasEnded = () => this.#isClosed || (!this.#tasks.has(taskKey(ref)) && options.isOver())
    const log = this.#logs.hold(ref)
    try {
      yield* readLines({ ...options, log, hasEnded })
    } finally {
      this.#logs.release(ref)
    }
  }

  #poll(): void {
    for (const task of this.#tasks.values()) task.poll()
  }

  async stats(ref: TaskRef): Promise<TaskStats | undefined> {
    return (await this.#find(ref))?.usage.measure()
  }

  async examine(ref: TaskRef): Promise<TaskFacts | undefined> {
    const task = await this.#find(ref)
    if (!task) return undefined
    const { record, cgroup } = task
    const isPaused = cgroup.isFrozen() ?? false
    return { pid: record.command.pid, cgroup, isPaused, env: record.env, publishedAt: [] }
  }

  async environment(ref: TaskRef): Promise<{ readonly [name: string]: string }> {
    return (await this.#running(ref)).record.env
  }

  async #running(ref: TaskRef): Promise<ProcessTask> {
    const task = await this.#find(ref)
    if (task) return task
    throw new RuntimeFailure('not-running', `${taskKey(ref)} is not running`, true)
  }

  async exec(
    ref: TaskRef,
    command: readonly string[],
    timeoutMs: number,
    { signal, tag, exclusive }: ExecOptions = {},
  ): Promise<ExecResult> {
    const task = await this.#running(ref)
    const { record, cgroup, end: taskEnd } = task
    await requireProgram(command[0] ?? '', record.env.PATH ?? defaultPath, record.directory)
    const env = { ...record.env, ...(tag && { [tagVariable]: tag }) }
    const invocation = invocationOf(command, { ...record, env })
    const execution = { ...invocation, cgroup, timeoutMs, taskEnd, signal }
    if (!exclusive) return await execute(execution)
    return await runExclusively(task, (options) => execute({ ...execution, ...options }))
  }

  async converse(ref: TaskRef, session: Session): Promise<number> {
    const { record, cgroup } = await this.#running(ref)
    const code = await converse(session, { ...record, cgroup })
    if (code === killedCode && !isRunning(record.wrapper)) throw endedMeanwhile(ref)
    return code
  }

  async *copyFrom(ref: TaskRef, from: CopyFrom): AsyncGenerator<Uint8Array> {
    yield* copyFrom(ref, await this.#running(ref), from)
  }

  async copyTo(ref: TaskRef, to: CopyTo): Promise<FilesReport> {
    return await copyTo(ref, await this.#running(ref), to)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#controller.stop()
    await Promise.allSettled(this.#starting.values())
    await this.#spareShell.close()
    for (const task of this.#tasks.values()) task.close()
    await Promise.all([...this.#ended.values()].map(({ isCleared }) => isCleared))
    await this.#logs.close()
    await this.#cgroups.removeParents()
  }
}
