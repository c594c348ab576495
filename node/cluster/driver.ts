/**
 * The loop around the core: it takes an event, calls `step`, has the effects performed (perform.ts), and sets one
 * timer. It works in slices, so that Node.js can serve sockets between them.
 *
 * If the core or the performer throws, that is a bug of ours. The loop stops for good, and `onBug` is called once.
 */

import type { Millis, RequestId } from '../../protocol/base/id.ts'
import type { Effect } from '../../protocol/contract/effect.ts'
import type { Event } from '../../protocol/contract/event.ts'
import type { Command, Problem, Reply } from '../../protocol/contract/request.ts'
import { outcomeUnknown } from '../../protocol/coordination/coordinator.ts'
import type { Core } from '../../protocol/core.ts'
import type { Clock } from '../base/clock.ts'
import { agentLimits } from '../base/limits.ts'
import { timerMaxMs } from '../base/timer.ts'
import { EventQueue, type Queued } from './event-queue.ts'

export interface DriverInit {
  readonly clock: Pick<Clock, 'now'> & Partial<Clock>
  /** Performs the effects of one step. */
  readonly perform: (effects: readonly Effect[]) => void
  /** Called before each step. */
  readonly onEvent?: (event: Event, now: Millis, bytes: number) => void
  /** Called after each step, before its effects are performed. */
  readonly onEffects?: (effects: readonly Effect[]) => void
  readonly onBug: (error: unknown) => void
}

/** Sockets wait for the core for about this long at most. */
const sliceMs = 8
/** If a timer fires later than this, the process was blocked, and the core must not blame the network. */
const lateMs = 50
/** The same for a core that had more to do at once. A busy agent is often a little behind with that. */
const stalledMs = 1000

export class Driver {
  readonly counters = {
    steps: 0,
    effects: 0,
    /** Time spent in the core and the performer. */
    busySeconds: 0,
    /** Messages that were dropped, and requests that were refused, because the queue was full. */
    overloaded: 0,
    lateTicks: 0,
  }
  readonly #init: DriverInit
  readonly #queue = new EventQueue(agentLimits.queuedEvents)
  /** Requests without an answer yet. */
  readonly #pending = new Map<RequestId, (reply: Reply) => void>()
  readonly #quorumWrites = new Set<RequestId>()
  #core: Core | undefined
  #lastRequest: RequestId = 0
  #now: Millis = 0
  #resumedAt: Millis = 0
  #slice: NodeJS.Immediate | undefined
  #timer: NodeJS.Timeout | undefined
  #timerAt: Millis | undefined
  /** When the core should step again, by the monotonic clock, and how much later counts as a delay. */
  #due: { readonly at: number; readonly toleranceMs: number } | undefined
  #isStopped = false
  #isPaused = false

  constructor(init: DriverInit) {
    this.#init = init
  }

  /** Events that arrived earlier are handled now. */
  start(core: Core): void {
    this.#core = core
    this.tell({ type: 'tick' })
  }

  /** No event is handled any more. Pending requests are refused. */
  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
    clearImmediate(this.#slice)
    for (const request of [...this.#pending.keys()]) {
      const isUnknown = this.#quorumWrites.has(request)
      this.reply(request, isUnknown ? { ok: false, problem: outcomeUnknown } : refused('leaving'))
    }
  }

  /** The core stands still, as in a frozen process. Messages are lost, and new requests are refused. */
  pause(): void {
    this.#isPaused = true
    clearImmediate(this.#slice)
    this.#slice = undefined
  }

  /** The events that have waited get the time of now. With their own, the core would act in the past. */
  resume(): void {
    this.#isPaused = false
    this.#resumedAt = this.#init.clock.now()
    this.tell({ type: 'tick' })
  }

  get queued(): number {
    return this.#queue.length
  }

  get dropped(): number {
    return this.#queue.dropped
  }

  get pendingRequests(): number {
    return this.#pending.size
  }

  /** Queues an event of this machine. */
  tell(event: Event): void {
    this.#queue.push(event, this.#init.clock.now())
    this.#schedule()
  }

  /** Counts a message as dropped and returns true, if too much of its sender waits already. */
  dropsUnread(sender: string): boolean {
    const isFull = this.#queue.dropsAllOf(sender)
    if (isFull) this.counters.overloaded++
    return isFull
  }

  /** Queues what another member has sent. `bytes` is what it takes of the memory. */
  receive(event: Event, bytes: number): void {
    if (this.#isPaused) return
    if (this.#queue.push(event, this.#init.clock.now(), bytes)) this.#schedule()
    else this.counters.overloaded++
  }

  request(command: Command): Promise<Reply> {
    if (this.#isStopped) return Promise.resolve(refused('leaving'))
    if (this.#isPaused) return Promise.resolve(refused('storage-failed'))
    const request = ++this.#lastRequest
    const { promise, resolve } = Promise.withResolvers<Reply>()
    this.#pending.set(request, resolve)
    if (command.quorum && command.type !== 'read-latest') this.#quorumWrites.add(request)
    const now = this.#init.clock.now()
    if (this.#queue.push({ type: 'request-received', request, command }, now)) this.#schedule()
    else {
      this.counters.overloaded++
      this.reply(request, refused('overloaded'))
    }
    return promise
  }

  reply(request: RequestId, reply: Reply): void {
    this.#pending.get(request)?.(reply)
    this.#pending.delete(request)
    this.#quorumWrites.delete(request)
  }

  #schedule(): void {
    if (this.#slice !== undefined || this.#core === undefined) return
    if (this.#isStopped || this.#isPaused) return
    this.#slice = setImmediate(() => this.#runSlice())
  }

  #runSlice(): void {
    const core = this.#core!
    this.#slice = undefined
    const startedAt = performance.now()
    try {
      this.#noticeClockStep(core)
      this.#noticeDelay(core)
      do {
        const queued = this.#queue.shift()
        if (queued === undefined) break
        this.#step(core, queued)
      } while (!this.#isStopped && performance.now() - startedAt < sliceMs)
      this.counters.busySeconds += (performance.now() - startedAt) / 1000
    } catch (error) {
      return this.#fail(error)
    }
    process.nextTick(() => this.#endSlice(core, startedAt))
  }

  /** Runs after the messages of the slice have left. */
  #endSlice(core: Core, startedAt: number): void {
    if (this.#isStopped) return
    try {
      this.#arm(core, startedAt)
    } catch (error) {
      return this.#fail(error)
    }
    if (this.#queue.length > 0) this.#schedule()
  }

  #fail(error: unknown): void {
    this.stop()
    this.#init.onBug(error)
  }

  /** Only the wall clock shows that the machine was suspended. The core must know that before it handles other events. */
  #noticeClockStep(core: Core): void {
    const aheadMs = this.#init.clock.takeStep?.()
    if (aheadMs === undefined) return
    this.#step(core, { event: { type: 'clock-set', aheadMs }, bytes: 0, at: this.#now })
  }

  /**
   * After the process was blocked, messages may be handled before the timer, and the first of them would show the
   * core how much time has passed. So the core is told first that it was delayed.
   */
  #noticeDelay(core: Core): void {
    if (this.#due === undefined) return
    const { at, toleranceMs } = this.#due
    const lateByMs = performance.now() - at
    if (lateByMs >= 0) this.#due = { at: at + lateByMs, toleranceMs: stalledMs }
    if (lateByMs <= toleranceMs) return
    this.counters.lateTicks++
    const event: Event = { type: 'loop-delayed', delayMs: Math.floor(lateByMs) }
    this.#step(core, { event, bytes: 0, at: this.#now })
  }

  /** Events may overtake each other in the queue, but the core's time must not go back. */
  #step(core: Core, { event, bytes, at }: Queued): void {
    const now = Math.max(this.#now, this.#resumedAt, at)
    this.#now = now
    this.#init.onEvent?.(event, now, bytes)
    const effects = core.step(event, now)
    this.#init.onEffects?.(effects)
    this.counters.steps++
    this.counters.effects += effects.length
    this.#init.perform(effects)
  }

  #arm(core: Core, sliceStartedAt: number): void {
    const at = core.deadline()
    if (at === undefined) this.#due = undefined
    if (at === this.#timerAt) return
    clearTimeout(this.#timer)
    this.#timerAt = undefined
    if (at === undefined) return
    const leftMs = at - this.#init.clock.now()
    // The core has more to do. A timer would fire a millisecond later, and a chain of jobs would wait for it each time.
    if (leftMs <= 0) {
      this.#due = { at: sliceStartedAt, toleranceMs: stalledMs }
      return this.tell({ type: 'tick' })
    }
    const delayMs = Math.min(timerMaxMs, leftMs)
    this.#timerAt = at
    this.#due = { at: performance.now() + delayMs, toleranceMs: lateMs }
    this.#timer = setTimeout(() => {
      this.#timerAt = undefined
      this.tell({ type: 'tick' })
    }, delayMs)
  }
}

function refused(code: 'leaving' | 'overloaded' | 'storage-failed'): Reply {
  const details = {
    leaving: 'this node is leaving the cluster',
    overloaded: 'this node has too many pending requests; try again, or ask another node',
    'storage-failed':
      'the disk of this node does not answer; nothing was changed, ask another node',
  }
  const problem: Problem = { code, detail: details[code] }
  return { ok: false, problem }
}
