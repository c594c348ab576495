/** The event history: seven days of events and failure counts, in files outside the replicated state. */
import { join } from 'node:path'
import type { AgentEvent } from '../../api/backend.ts'
import {
  combinePeriods,
  countFailures,
  type FailureCounting,
  type Failures,
  fillPeriods,
} from '../../api/cluster/failure-counts.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import { within } from '../../base/within.ts'
import type { Route } from '../../http/route.ts'
import type { TaskHooks } from '../../tasks/task-hooks.ts'
import { Archives } from './archives.ts'
import { type Filter, matches } from './filter.ts'
import { historyLimits } from './limits.ts'
import { mergeParts } from './merge.ts'
import { EventRecorder } from './recorder.ts'
import { type HistorySource, historyRoutes } from './routes.ts'
import type { Entry, History, Part } from './shapes.ts'
import { HistoryStore } from './store.ts'
import { type TaskFailure, TaskFailures } from './task-failures.ts'

const tickMs = 1000
/** A disk or a peer that hangs does not hold up a shutdown or an answer for longer. */
const stopMs = 1000
const diskMs = 10_000
/** Each open console asks for the failure counts whenever an instance changes. */
const peerCountsMs = 10_000

export function historyFeature(context: Context): EventHistory {
  return new EventHistory(context)
}

class EventHistory implements Feature, HistorySource {
  readonly routes: readonly Route[] = historyRoutes(this)
  /** A disk that hangs does not hold up the recording. */
  readonly #controller = new Controller({
    name: 'history',
    resyncMs: tickMs,
    keys: () => ['record', 'flush'],
    concurrency: 2,
    reconcile: (key) => {
      if (key === 'flush') return this.#flush(false)
      this.#update()
      return void this.#archives.send()
    },
  })
  readonly controllers = [this.#controller]
  readonly taskHooks: TaskHooks = {
    exited: (end) => this.#record(end.allocation, this.#taskFailures.describe(end)),
    adopted: (tasks) => {
      for (const found of tasks.filter(({ running }) => !running))
        this.#record(found.allocation, this.#taskFailures.describeFound(found, this.#begun.promise))
    },
  }
  readonly #begun = Promise.withResolvers<void>()
  readonly #context: Context
  readonly #store: HistoryStore
  readonly #archives: Archives
  readonly #recorder: EventRecorder
  readonly #taskFailures: TaskFailures
  #counting: FailureCounting | undefined
  #isStarted = false
  #peerCounts: { readonly parts: Promise<Part[]>; readonly expiresAt: number } | undefined
  #isDiskFailing = false
  #hasCaughtUp = false

  constructor(context: Context) {
    this.#context = context
    this.#store = new HistoryStore(join(context.dataDir, 'history'))
    this.#archives = new Archives(context.backend)
    this.#recorder = new EventRecorder(context, this.#store, this.#archives)
    this.#taskFailures = new TaskFailures(context.backend)
  }

  get life(): string {
    return this.#recorder.life
  }

  async open(): Promise<void> {
    await this.#store.open()
    this.#counting = countFailures(this.#context.backend)
  }

  start(): void {
    this.#isStarted = true
    this.#begun.resolve()
    this.#update()
  }

  async stop(): Promise<void> {
    this.#counting?.close()
    if (!this.#isStarted) return
    this.#counting?.read()
    this.#update()
    const flushed = this.#controller.idle().then(() => this.#flush(true))
    await within(Promise.all([flushed, this.#archives.send()]), stopMs, () => undefined)
  }

  onEvent(event: AgentEvent): void {
    const { notification } = event
    if (notification.type === 'member-changed')
      this.#archives.onMemberChanged(notification.update.member)
    this.#recorder.add(event)
  }

  #record(allocation: string, described: Promise<TaskFailure | undefined>): void {
    described
      .then((failure) => {
        if (failure === undefined) return
        this.#recorder.recordFailure(failure)
        this.#counting?.onTaskFailed(allocation, String(failure.job))
        // The node may be about to fail, too.
        return this.#archives.send()
      })
      .catch((error) => this.#context.onError(error, 'recording a task failure'))
  }

  now(): number {
    return Math.floor(this.#context.view().time())
  }

  receive(entry: Entry): void {
    this.#store.add(entry)
    const { type, allocation, job } = entry.event
    if (type === 'task-failed') this.#counting?.onTaskFailed(String(allocation), String(job))
  }

  async readOwn(filter: Filter): Promise<Part> {
    this.#update()
    const entries = await within(this.#store.read(filter), diskMs, () => undefined)
    const part = { ...this.#store.summary(this.now()), member: this.#context.self }
    return entries === undefined ? { ...part, spans: [], entries: [] } : { ...part, entries }
  }

  async readCluster(filter: Filter): Promise<History> {
    const parts = await this.#archives.gather(await this.readOwn(filter), filter)
    const history = mergeParts(
      parts,
      { from: filter.since, to: filter.until },
      filter.tail,
      this.life,
    )
    // This agent has authenticated the caller, so it has the last word on what is shown.
    return { ...history, items: history.items.filter((event) => matches(filter, event)) }
  }

  /** The archive nodes count the whole cluster, so the highest count of each half hour is the most complete. */
  async failures(periods: number): Promise<Failures> {
    this.#update()
    this.#counting?.read()
    const now = this.now()
    const filter = { since: Math.max(0, now - historyLimits.keptMs), until: now, tail: 0 }
    const own = await this.readOwn(filter)
    if (this.#peerCounts === undefined || performance.now() > this.#peerCounts.expiresAt)
      this.#peerCounts = {
        parts: this.#archives.gather(own, filter),
        expiresAt: performance.now() + peerCountsMs,
      }
    const parts = [own, ...(await this.#peerCounts.parts)]
    const counted = combinePeriods(
      parts.flatMap((part) => part.periods),
      Math.max,
    )
    const since = Math.min(now, ...parts.flatMap(({ spans }) => spans.map(({ from }) => from)))
    return { since, periods: fillPeriods(counted, now, periods) }
  }

  #update(): void {
    this.#recorder.recordWaiting()
    const now = this.now()
    if (now === 0) return
    if (!this.#hasCaughtUp && this.#context.isReady()) {
      this.#hasCaughtUp = true
      this.#counting?.skipPast()
    }
    this.#store.cover(now, this.#archives.current())
    this.#store.count(this.#counting?.counted() ?? [])
  }

  async #flush(isLast: boolean): Promise<void> {
    try {
      await this.#store.flush(this.now(), isLast)
      this.#isDiskFailing = false
    } catch (err) {
      if (!this.#isDiskFailing)
        this.#context.logger.warn({ err }, 'the event history cannot be written')
      this.#isDiskFailing = true
    }
  }
}
