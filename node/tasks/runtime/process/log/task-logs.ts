/** The logs that are in use: of tasks that run, and those that somebody reads. Of others nothing is in memory. */

import { Controller } from '../../../../base/controller/controller.ts'
import { type TaskRef, taskKey } from '../../runtime.ts'
import { taskPaths } from '../../task-directory.ts'
import { LogKeeper } from './keeper.ts'
import { keptShare, TaskLog } from './task-log.ts'

/** A task that writes 100 MB/s exceeds its limit by 100 MB. */
const trimIntervalMs = 1000

interface Held {
  readonly log: TaskLog
  /** The task itself, while it runs, and its readers. */
  holders: number
}

export class TaskLogs {
  readonly #dataDir: string
  readonly #bytesMax: number
  readonly #held = new Map<string, Held>()
  readonly #keeper: LogKeeper
  #isKept = false
  readonly controller = new Controller({
    name: 'task-logs',
    resyncMs: trimIntervalMs,
    reconcile: () => this.#trim(),
  })

  constructor(dataDir: string, bytesMax: number) {
    this.#dataDir = dataDir
    this.#bytesMax = bytesMax
    this.#keeper = new LogKeeper({ dataDir, bytesMax, bytesKept: Math.ceil(keptShare * bytesMax) })
  }

  /** Follows the log of a task that runs, until `end`. */
  watch(ref: TaskRef): void {
    const log = this.hold(ref)
    log.watch()
    // The keeper may have freed its beginning while no agent ran.
    log.trimIfFull().catch(() => undefined)
    if (!this.#isKept) this.#keeper.beat()
    this.#isKept = true
  }

  /** Each `hold` needs a `release`. */
  hold(ref: TaskRef): TaskLog {
    const key = taskKey(ref)
    const held = this.#held.get(key) ?? {
      log: new TaskLog(taskPaths(this.#dataDir, ref), this.#bytesMax),
      holders: 0,
    }
    held.holders++
    this.#held.set(key, held)
    return held.log
  }

  release(ref: TaskRef): void {
    const held = this.#held.get(taskKey(ref))
    if (held !== undefined && --held.holders === 0) this.#held.delete(taskKey(ref))
  }

  /** Notes the last output of a task that was watched. */
  async end(ref: TaskRef): Promise<void> {
    await this.#held.get(taskKey(ref))?.log.close()
    this.release(ref)
  }

  #trim(): void {
    if (this.#isKept) this.#keeper.beat()
    // The disk is probably full. The next second brings another attempt.
    for (const { log } of this.#held.values()) log.trimIfFull().catch(() => undefined)
  }

  async close(): Promise<void> {
    this.controller.stop()
    this.#keeper.close()
    await Promise.all([...this.#held.values()].map(({ log }) => log.close()))
  }
}
