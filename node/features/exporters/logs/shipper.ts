/** Follows the logs of all tasks of this node for one receiver, as `starling logs --follow` would. */
import { join } from 'node:path'
import type { AllocationView } from '../../../../protocol/contract/view.ts'
import { isEnded } from '../../../../protocol/records/allocation.ts'
import { covers } from '../../../api/auth/caller.ts'
import { taskKey } from '../../../tasks/runtime/runtime.ts'
import type { LogsConfig } from '../config.ts'
import type { Surroundings } from '../outlets.ts'
import { outletLimits } from '../send/limits.ts'
import { backOffMs, type Outlet, Tally } from '../send/tally.ts'
import { beginning, type Cursor, sinceOf } from './cursor.ts'
import { Outbox } from './outbox.ts'
import { piecesOf } from './read-task.ts'
import { type Origin, sinkOf } from './sinks.ts'

interface Followed {
  readonly origin: Origin
  /** All lines up to here are in the outbox, or have left it. */
  cursor: Cursor
  /** This is set while the task is read. */
  reader: AbortController | undefined
  failures: number
  retryAt: number
}

const retryMaxMs = 60_000
/** The last lines of tasks that have ended with the agent are read within this time. */
const lastLinesMs = 500

export class LogShipper implements Outlet {
  readonly tally: Tally
  readonly #around: Surroundings
  readonly #folders: string[] | null
  readonly #outbox: Outbox
  readonly #tasks = new Map<string, Followed>()
  #readers = 0
  #endsAt = 0

  constructor(config: LogsConfig, around: Surroundings) {
    this.tally = new Tally(`logs/${config.name}`, around.log)
    this.#around = around
    this.#folders = config.folders ?? null
    const file = join(around.directory, `logs-${config.name}.json`)
    this.#outbox = new Outbox(file, sinkOf(config), this.tally)
  }

  get waiting(): number {
    return this.#outbox.lines
  }

  get isDrained(): boolean {
    return this.waiting === 0 && (this.#readers === 0 || performance.now() > this.#endsAt)
  }

  finish(): void {
    this.reconcile()
    this.#outbox.isHurried = true
    this.#endsAt = performance.now() + lastLinesMs
  }

  async run(stop: AbortSignal): Promise<void> {
    await this.#outbox.run(stop)
    for (const { reader } of this.#tasks.values()) reader?.abort()
  }

  /** Begins to read the tasks that have started, and forgets those that the node has removed. */
  reconcile(): void {
    const view = this.#around.backend.view()
    const own = view.allocations({ member: view.self })
    const kept = new Set<string>()
    for (const { body } of own)
      for (const { name: task, startedAt } of body.tasks) {
        const key = taskKey({ allocation: body.id, task })
        kept.add(key)
        if (startedAt === null || !covers({ folders: this.#folders }, body.job)) continue
        const followed = this.#tasks.get(key) ?? this.#add(body, task)
        if (followed.reader === undefined && followed.cursor.readOut !== startedAt)
          this.#open(followed)
      }
    for (const key of this.#outbox.cursors.keys())
      if (!kept.has(key)) this.#outbox.cursors.delete(key)
    for (const [key, followed] of this.#tasks) if (!kept.has(key)) this.#forget(key, followed)
  }

  #add({ id: allocation, job, slot }: AllocationView['body'], task: string): Followed {
    const { cluster, node } = this.#around
    const origin = { cluster, node, job: job.split('@')[0]!, slot, allocation, task }
    const cursor = this.#outbox.cursors.get(taskKey(origin)) ?? beginning
    const followed = { origin, cursor, reader: undefined, failures: 0, retryAt: 0 }
    this.#tasks.set(taskKey(origin), followed)
    return followed
  }

  /** A reader that still runs ends by itself, with what it can still get. */
  #forget(key: string, { reader, cursor }: Followed): void {
    if (reader !== undefined && this.tally.failures === 0) return
    reader?.abort()
    this.#tasks.delete(key)
    if (cursor.readOut === undefined)
      this.tally.warn(
        'removed',
        `may lack lines of ${key}, whose log was removed before its end was read`,
      )
  }

  #open(followed: Followed): void {
    if (performance.now() < followed.retryAt) return
    if (this.#readers >= outletLimits.followedTasks)
      return this.tally.warn(
        'full',
        `is already reading the logs of ${this.#readers} tasks, so further ones wait`,
      )
    followed.reader = new AbortController()
    this.#readers++
    void this.#read(followed, followed.reader.signal)
      .catch((error: Error) => {
        followed.retryAt = performance.now() + backOffMs(++followed.failures, retryMaxMs)
        // An engine that is restarted breaks every reader once.
        if (followed.failures === 5)
          this.tally.warn('read', `cannot read ${taskKey(followed.origin)}: ${error.message}`)
      })
      .finally(() => {
        followed.reader = undefined
        this.#readers--
      })
  }

  async #read(followed: Followed, signal: AbortSignal): Promise<void> {
    const { backend } = this.#around
    const { origin, cursor: from } = followed
    let readOut: number | undefined
    const isOver = () => {
      readOut = this.#endedAfter(origin)
      return readOut !== undefined
    }
    const options = { stream: 'both', follow: true, tail: undefined, since: sinceOf(from) } as const
    const { allocation, task } = origin
    const batches = backend.logs({ allocation, task }, { ...options, isOver, signal })
    const clockAheadMs = () => backend.view().node(backend.self)?.clockAheadMs ?? 0
    for await (const piece of piecesOf(batches, from, clockAheadMs)) {
      if (signal.aborted) return
      Object.assign(followed, { cursor: piece.cursor, failures: 0 })
      await this.#outbox.put(origin, piece)
    }
    if (signal.aborted || readOut === undefined) return
    followed.cursor = { ...followed.cursor, readOut }
    await this.#outbox.put(origin, {
      entries: [],
      bytes: outletLimits.lineOverheadBytes,
      cursor: followed.cursor,
    })
  }

  /** Returns when the task was last started, if it has ended for good. */
  #endedAfter({ allocation, task }: Origin): number | undefined {
    const body = this.#around.backend.view().allocation(allocation)?.body
    const status = body?.tasks.find(({ name }) => name === task)
    if (body === undefined || status === undefined) return 0
    return isEnded(body.state) || status.state === 'exited' ? (status.startedAt ?? 0) : undefined
  }
}
