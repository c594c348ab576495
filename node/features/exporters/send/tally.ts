/** Counts what an outlet has sent and lost, and tells the agent's log when its receiver fails and when that is over. */
import { setTimeout as sleep } from 'node:timers/promises'
import { backoffMs } from '../../../base/backoff.ts'
import type { Logger } from '../../../base/logger.ts'
import { PartialFailure, type SendFailure } from './post.ts'

export type Log = Pick<Logger, 'info' | 'warn'>

const warningPauseMs = 60_000
const retryMaxMs = 30_000

export class Tally {
  /** It is the label of the outlet's metrics, such as `logs/archive`. */
  readonly name: string
  sent = 0
  dropped = 0
  /** So many attempts in a row have failed. */
  failures = 0
  lastFailure = ''
  readonly #log: Log
  readonly #warnedAt = new Map<string, number>()

  constructor(name: string, log: Log) {
    this.name = name
    this.#log = log
  }

  succeed(count: number): void {
    if (this.failures > 0) this.#log.info(`the exporter ${this.name} reaches its receiver again`)
    this.failures = 0
    this.sent += count
  }

  /** Returns how long to wait before the next attempt. */
  fail({ message, retryAfterMs }: Pick<SendFailure, 'message' | 'retryAfterMs'>): number {
    this.lastFailure = message
    this.warn('failure', `cannot send to its receiver, and will retry: ${message}`)
    return Math.max(retryAfterMs, backOffMs(++this.failures, retryMaxMs))
  }

  drop(count: number, why: string): void {
    this.dropped += count
    this.warn('drop', `drops ${why}`)
  }

  /** The log gets one warning of each kind a minute. */
  warn(kind: string, text: string): void {
    const now = performance.now()
    if (now < (this.#warnedAt.get(kind) ?? -Infinity) + warningPauseMs) return
    this.#warnedAt.set(kind, now)
    this.#log.warn(`the exporter ${this.name} ${text}`)
  }
}

/** Doubles from one second on. Up to a quarter is left out by chance, so that agents do not all come back at once. */
export function backOffMs(failures: number, maxMs: number): number {
  return backoffMs({ firstMs: 1000, maxMs }, failures) * (1 - Math.random() / 4)
}

/** Ends early when the signal aborts. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await sleep(Math.max(0, ms), undefined, { signal }).catch(() => undefined)
}

/** What webhooks, logs and traces have in common. */
export interface Outlet {
  readonly tally: Tally
  /** How many events, lines or spans this agent holds for the receiver. */
  readonly waiting: number
  /** Whether nothing is left that could be sent before the agent ends. */
  readonly isDrained: boolean
  /** Sends until the signal aborts. It rejects only after a bug. */
  run(stop: AbortSignal): Promise<void>
  /** Finds new things to send. It is called every second. */
  reconcile?(): void
  /** The agent is about to end. */
  finish?(): void
}

/** Tries until the receiver has taken so many things, or has refused them for good. Returns false if it was stopped. */
export async function sendBatch(
  tally: Tally,
  count: number,
  attempt: () => Promise<SendFailure | undefined>,
  stop: AbortSignal,
): Promise<boolean> {
  while (!stop.aborted) {
    const failure = await attempt()
    if (failure === undefined) tally.succeed(count)
    else if (failure instanceof PartialFailure) {
      const rejected = Math.min(failure.rejected, count)
      tally.succeed(count - rejected)
      tally.drop(rejected, `what its receiver refuses: ${failure.message}`)
    } else if (failure.isAboutContent)
      tally.drop(count, `what its receiver refuses: ${failure.message}`)
    else {
      if (!stop.aborted) await pause(tally.fail(failure), stop)
      continue
    }
    return true
  }
  return false
}
