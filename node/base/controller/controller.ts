/**
 * The one way to write background work. A controller reconciles one key at a time from the current state. A key is
 * queued at most once and never runs twice at once. After an error it is retried with backoff, without end.
 */
import { type Backoff, backoffMs } from '../backoff.ts'
import type { Timers } from './timers.ts'

export interface Requeue {
  readonly requeueAfterMs: number
}

// biome-ignore lint/suspicious/noConfusingVoidType: a reconciler need not return anything.
export type Result = Requeue | void

export interface ControllerSpec {
  /** Appears in metrics, conditions and the log. */
  readonly name: string
  /** May run twice, late, or on both sides of a network partition. The signal aborts at shutdown. */
  reconcile(key: string, signal: AbortSignal): Promise<Result> | Result
  /** The keys that a resync queues. The default is the single key `''`. */
  keys?(): Iterable<string>
  /** The interval of resyncs. Without it there is only the first one. */
  readonly resyncMs?: number
  /** The delay of the first resync. The default is 0. */
  readonly startDelayMs?: number
  /** Also resyncs this long after any record has changed. */
  readonly afterChangeMs?: number
  /** While it is false, there are no resyncs and no timer. It is called after record changes, so it must be cheap. */
  isNeeded?(): boolean
  /** How many keys may run at once. The default is 1. */
  readonly concurrency?: number
  readonly backoff?: Backoff
  /** A reconcile that takes longer is reported as stuck. */
  readonly stuckMs?: number
}

export interface Environment {
  readonly timers: Timers
  /** `failures` counts the consecutive errors of this key. It has no key if `keys` or `isNeeded` threw. */
  onError(error: unknown, key: string | undefined, failures: number): void
}

export interface ControllerStatus {
  readonly runs: number
  readonly errors: number
  readonly busyMs: number
  /** The keys that are due and wait for a worker. */
  readonly queued: number
  readonly isFailing: boolean
  readonly isStuck: boolean
}

/** A resync is an item of the queue, so that its errors are handled like those of a key. */
const resync = Symbol('resync')
type Item = string | typeof resync

const defaultBackoff: Backoff = { firstMs: 1000, maxMs: 60_000 }
const defaultStuckMs = 600_000
/** Fewer consecutive errors are usually a conflict or a restart of a peer. */
const failuresReported = 3
/** After this long, a full queue yields to the event loop. */
const sliceMs = 10

export class Controller {
  readonly name: string
  readonly #spec: ControllerSpec
  readonly #abort = new AbortController()
  readonly #due = new Set<string>()
  readonly #delayed = new Map<Item, { readonly at: number; cancel(): void }>()
  /** When each running key began. */
  readonly #running = new Map<string, number>()
  readonly #failures = new Map<Item, number>()
  readonly #totals = { runs: 0, errors: 0, busyMs: 0 }
  #environment: Environment | undefined
  #isDormant = true
  /** Whether the next resync follows a change, which a running reconcile may have missed. */
  #hasChanged = false
  #isWaking = false
  #wokeAt = 0
  #idle: PromiseWithResolvers<void> | undefined

  constructor(spec: ControllerSpec) {
    this.name = spec.name
    this.#spec = spec
  }

  /** `ControllerSet.run` calls it. */
  start(environment: Environment): void {
    if (this.#environment !== undefined) return
    this.#environment = environment
    this.onRecordsChanged()
    this.#wake()
  }

  /** Aborts what runs, and starts nothing more. */
  stop(): void {
    this.#abort.abort()
    for (const { cancel } of this.#delayed.values()) cancel()
    this.#delayed.clear()
    this.#due.clear()
    this.#dispatch()
  }

  get isStopped(): boolean {
    return this.#abort.signal.aborted
  }

  /** Queues the key, even during its backoff. A key that is running runs again. Of two delays the earlier counts. */
  enqueue(key = '', delayMs = 0): void {
    if (this.isStopped) return
    if (delayMs > 0 && this.#environment !== undefined) this.#delay(key, delayMs)
    else {
      this.#due.add(key)
      this.#wake()
    }
  }

  /** Queues all keys but those in backoff. */
  resync(delayMs = 0): void {
    this.#hasChanged = true
    this.#delay(resync, delayMs)
  }

  onRecordsChanged(): void {
    if (this.#environment === undefined || this.#failures.has(resync)) return
    const { startDelayMs = 0, afterChangeMs } = this.#spec
    try {
      if (this.#isDormant) {
        this.#isDormant = this.#spec.isNeeded?.() === false
        if (!this.#isDormant) this.resync(startDelayMs)
      } else if (afterChangeMs !== undefined) this.resync(afterChangeMs)
    } catch (error) {
      this.#fail(resync, error)
    }
  }

  /** Resolves when no key runs or is due. Delayed keys do not count. */
  async idle(): Promise<void> {
    if (this.#running.size + this.#due.size === 0) return
    this.#idle ??= Promise.withResolvers()
    await this.#idle.promise
  }

  status(): ControllerStatus {
    const stuckBefore =
      (this.#environment?.timers.now() ?? 0) - (this.#spec.stuckMs ?? defaultStuckMs)
    return {
      ...this.#totals,
      queued: this.#due.size,
      isFailing: [...this.#failures.values()].some((count) => count >= failuresReported),
      isStuck: [...this.#running.values()].some((startedAt) => startedAt < stuckBefore),
    }
  }

  #delay(item: Item, delayMs: number): void {
    if (this.#environment === undefined || this.isStopped) return
    const { timers } = this.#environment
    const at = timers.now() + delayMs
    const earlier = this.#delayed.get(item)
    if (earlier !== undefined && earlier.at <= at) return
    earlier?.cancel()
    const cancel = timers.after(delayMs, () => {
      this.#delayed.delete(item)
      if (item === resync) this.#queueAll()
      else this.#due.add(item)
      this.#wokeAt = timers.now()
      this.#dispatch()
    })
    this.#delayed.set(item, { at, cancel })
  }

  #queueAll(): void {
    const spec = this.#spec
    try {
      this.#isDormant = spec.isNeeded?.() === false
      if (!this.#isDormant) {
        for (const key of spec.keys?.() ?? [''])
          if (!this.#failures.has(key) && (this.#hasChanged || !this.#running.has(key)))
            this.#due.add(key)
        this.#hasChanged = false
        if (spec.resyncMs !== undefined)
          this.#delay(resync, this.#environment!.timers.coalesce?.(spec.resyncMs) ?? spec.resyncMs)
      }
      this.#failures.delete(resync)
    } catch (error) {
      this.#fail(resync, error)
    }
  }

  /** A reconcile never runs on the stack of whoever queued it. */
  #wake(): void {
    if (this.#environment === undefined || this.#isWaking || this.#due.size === 0) return
    const { timers } = this.#environment
    this.#isWaking = true
    timers.after(0, () => {
      this.#isWaking = false
      this.#wokeAt = timers.now()
      this.#dispatch()
    })
  }

  #dispatch(): void {
    for (const key of this.#due) {
      if (this.#running.size >= (this.#spec.concurrency ?? 1)) break
      if (!this.#running.has(key)) void this.#run(key)
    }
    if (this.#running.size + this.#due.size > 0) return
    this.#idle?.resolve()
    this.#idle = undefined
  }

  async #run(key: string): Promise<void> {
    const { timers } = this.#environment!
    const startedAt = timers.now()
    this.#due.delete(key)
    this.#running.set(key, startedAt)
    try {
      const result = await this.#reconcile(key)
      this.#failures.delete(key)
      if (result?.requeueAfterMs !== undefined) this.#delay(key, result.requeueAfterMs)
    } catch (error) {
      // A resync that came meanwhile must not skip the backoff.
      this.#due.delete(key)
      this.#fail(key, error)
    }
    const now = timers.now()
    this.#running.delete(key)
    this.#totals.runs++
    this.#totals.busyMs += now - startedAt
    const mustYield = this.#isWaking || now - this.#wokeAt >= sliceMs
    if (mustYield && this.#due.size > 0) this.#wake()
    else this.#dispatch()
  }

  /** Turns a throw into a rejection, so that a queue of failing keys does not grow the stack. */
  async #reconcile(key: string): Promise<Result> {
    return await this.#spec.reconcile(key, this.#abort.signal)
  }

  #fail(item: Item, error: unknown): void {
    if (this.isStopped) return
    const failures = (this.#failures.get(item) ?? 0) + 1
    this.#failures.set(item, failures)
    this.#totals.errors++
    this.#delay(item, backoffMs(this.#spec.backoff ?? defaultBackoff, failures))
    this.#environment!.onError(error, item === resync ? undefined : item, failures)
  }
}
