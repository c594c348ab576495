/**
 * One task of the process runtime, from its start or its adoption to its end.
 *
 * The task ends when its wrapper ends. If this agent has started the wrapper, it is told so by the system. If an
 * earlier agent has, the exit file is watched, and the pid is looked at twice a second in case the wrapper was
 * killed. Then the processes that are left are killed, and only after that is the exit reported, so that the task's
 * ports are free by then.
 */
import type { ChildProcess } from 'node:child_process'
import { type FSWatcher, watch } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { constants } from 'node:os'
import { within } from '../../../base/within.ts'
import { Cgroup } from '../cgroup.ts'
import { describeExit, killedCode } from '../exit.ts'
import { isRunning, kill, type ProcessIdentity } from '../process-identity.ts'
import { RuntimeFailure, type TaskExit } from '../runtime.ts'
import { readExit, type TaskPaths, type TaskRecord } from '../task-directory.ts'
import {
  awaitEnd,
  killProcesses,
  killSession,
  markersIn,
  type TaskProcesses,
} from '../task-processes.ts'
import { ProcessUsage } from './usage.ts'

export type TaskOrigin = 'started' | 'adopted'

export class ProcessTask {
  readonly record: TaskRecord
  readonly paths: TaskPaths
  readonly usage: ProcessUsage
  readonly #processes: TaskProcesses
  readonly #origin: TaskOrigin
  readonly #onExit: (task: ProcessTask, exit: TaskExit) => void
  readonly #end = new AbortController()
  readonly #ended = Promise.withResolvers<void>()
  #exit: TaskExit | undefined
  #removal: Promise<void> | undefined
  #watcher: FSWatcher | undefined
  #wrapper: ChildProcess | undefined
  /** Its end was noticed. */
  #isSettling = false
  #isStopping = false
  #isClosed = false
  /** Monotonic time until which the other processes may end by themselves, if they got the stop signal too. */
  #othersUntilMs = 0

  constructor(
    record: TaskRecord,
    paths: TaskPaths,
    origin: TaskOrigin,
    onExit: (task: ProcessTask, exit: TaskExit) => void,
  ) {
    const cgroup = new Cgroup(record.cgroups)
    this.record = record
    this.paths = paths
    this.usage = new ProcessUsage(record, cgroup)
    this.#processes = {
      markers: markersIn(record.env),
      wrapper: record.wrapper,
      cgroup,
    }
    this.#origin = origin
    this.#onExit = onExit
  }

  /** Undefined while it runs. */
  get exit(): TaskExit | undefined {
    return this.#exit
  }

  get end(): AbortSignal {
    return this.#end.signal
  }

  get cgroup(): Cgroup {
    return this.#processes.cgroup
  }

  killSession(leader: ProcessIdentity): Promise<number[]> {
    return killSession(this.#processes, leader)
  }

  /**
   * Resolves once the control group of a task that has ended is removed. It stays busy for some milliseconds, which
   * whoever waits for the task need not wait for.
   */
  async cleared(): Promise<void> {
    await this.#removal
  }

  /** Watches a task that an earlier agent has started, or finds out how it has ended meanwhile. */
  async adopt(bootId: string): Promise<void> {
    const isOfThisBoot = this.record.bootId === bootId
    if (isOfThisBoot && isRunning(this.record.wrapper)) {
      this.#watch()
      return
    }
    this.#isSettling = true
    if (isOfThisBoot) await killProcesses(this.#processes)
    const written = readExit(this.paths)
    // What a shutdown of the machine has interrupted is lost, as after a loss of power, whatever its code says.
    const isLost = written === undefined || (written.isInterrupted && !isOfThisBoot)
    this.#conclude(isLost ? null : written.code, false)
  }

  #watch(): void {
    const look = (): void => {
      if (readExit(this.paths) !== undefined) void this.#settle(null)
    }
    try {
      this.#watcher = watch(this.paths.exit, { persistent: false }, look)
      this.#watcher.on('error', () => this.#watcher?.close())
      look()
    } catch {
      // The system may have no watches left. Then `poll` notices the end.
    }
  }

  /** Notices the end of an adopted wrapper that was killed before it could write the exit file. */
  poll(): void {
    if (this.#origin === 'adopted' && !this.#isSettling && !isRunning(this.record.wrapper))
      void this.#settle(null)
  }

  /** Notices the end of a wrapper that this agent has started. Its exit code is that of the command. */
  watchChild(wrapper: ChildProcess): void {
    this.#wrapper = wrapper
    wrapper.once('exit', (code, signal) => {
      void this.#settle(code ?? (signal ? 128 + constants.signals[signal] : null))
    })
  }

  async #settle(wrapperCode: number | null): Promise<void> {
    if (this.#isSettling || this.#isClosed) return
    this.#isSettling = true
    this.#watcher?.close()
    await awaitEnd(this.#processes, this.#othersUntilMs - performance.now())
    await killProcesses(this.#processes)
    const written = readExit(this.paths)?.code
    const code = written ?? wrapperCode ?? (this.#isStopping ? killedCode : null)
    if (written === undefined && code !== null)
      await writeFile(this.paths.exit, `${code}\n`).catch(() => undefined)
    const exit = this.#conclude(code, true)
    this.#ended.resolve()
    this.#end.abort()
    if (!this.#isClosed) this.#onExit(this, exit)
  }

  #conclude(code: number | null, wasWatched: boolean): TaskExit {
    const outOfMemory = this.cgroup.outOfMemoryKills() > 0
    this.#removal = this.cgroup.remove()
    this.#exit = describeExit({ code, outOfMemory, memory: this.record.memory, wasWatched })
    return this.#exit
  }

  async stop(graceMs: number): Promise<TaskExit> {
    if (this.#exit === undefined && graceMs > 0) await this.#terminate(graceMs)
    if (this.#exit === undefined) await this.#kill()
    await this.cleared()
    return this.#exit!
  }

  async #terminate(graceMs: number): Promise<void> {
    if (!this.#isStopping) this.#askToEnd(graceMs)
    this.#isStopping = true
    await within(this.#ended.promise, graceMs, () => undefined)
  }

  /** Many programs manage their children, and break if these get the signal too. So `main` is the default. */
  #askToEnd(graceMs: number): void {
    const { stopSignal = 'SIGTERM', stopSignalTo, command } = this.record
    if (stopSignalTo === 'all') {
      this.#othersUntilMs = performance.now() + graceMs
      this.#signalGroup(stopSignal)
    } else if (isRunning(command)) kill(command.pid, stopSignal)
    // A suspended process handles no signal until it continues.
    this.#signalGroup('SIGCONT')
  }

  async #kill(): Promise<void> {
    this.#isStopping = true
    this.#othersUntilMs = 0
    this.#signalGroup('SIGKILL')
    const left = await killProcesses(this.#processes)
    if (left.length > 0)
      throw new RuntimeFailure('stop-failed', `process ${left.join(', ')} cannot be killed`, false)
    // The system reports the end of our own child by itself.
    if (this.#origin === 'adopted') void this.#settle(killedCode)
    await this.#ended.promise
  }

  #signalGroup(signal: NodeJS.Signals): void {
    // Programs such as `timeout` start their own process group.
    for (const leader of [this.record.wrapper, this.record.command])
      if (isRunning(leader)) kill(-leader.pid, signal)
  }

  close(): void {
    this.#isClosed = true
    this.#watcher?.close()
    // Otherwise the agent would not end before its child does.
    this.#wrapper?.unref()
  }
}
