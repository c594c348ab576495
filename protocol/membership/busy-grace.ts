/**
 * How long the death of a silent member waits because its port accepts connections. Each answered knock renews the
 * grace, up to `busyMaxMs` in all. A member that has crashed or lost power answers no knock, and gets none.
 */
import type { Config } from '../base/config.ts'
import type { Millis } from '../base/id.ts'
import { clamp, mulDiv } from '../base/integer.ts'
import type { ProbeTimeout } from './probe-timeout.ts'

/** So many knocks in a row must fail before the grace ends, because packets get lost. */
const tries = 3
/** In an overloaded cluster, the limit is up to this many times `busyMaxMs`. */
const stretchMax = 10

export class BusyGrace {
  readonly #config: Config
  readonly #timeout: Pick<ProbeTimeout, 'ms'>
  #since: Millis
  #renewedUntil: Millis
  /** Whether the latest result of a knock was a failure. A slow observer may not even have sent its knock yet. */
  #hasFailed = false

  constructor(config: Config, timeout: Pick<ProbeTimeout, 'ms'>, now: Millis) {
    this.#config = config
    this.#timeout = timeout
    this.#since = now
    this.#renewedUntil = now
  }

  /** The member is not declared down before this. */
  get until(): Millis {
    const limit = this.#since + this.#limitMs
    return this.#hasFailed ? Math.min(this.#renewedUntil, limit) : limit
  }

  /** Whether a knock was answered lately. */
  isRenewed(now: Millis): boolean {
    return now < this.#renewedUntil
  }

  /** When even usual answers take longer than `busyMs`, the limit grows in proportion. */
  get #limitMs(): Millis {
    const { busyMs, busyMaxMs, probeTimeoutMs } = this.#config
    const usualMs = Math.max(1, busyMs, probeTimeoutMs)
    return mulDiv(busyMaxMs, clamp(this.#timeout.ms, usualMs, stretchMax * usualMs), usualMs)
  }

  /**
   * Returns when to knock next. Knocks are rare, because a busy process accepts one connection in each turn of its
   * event loop, and real dials wait behind them.
   */
  onAnswered(now: Millis): Millis {
    const { busyMs, probeTimeoutMs } = this.#config
    const { ms } = this.#timeout
    const nextAt = now + Math.max(ms, busyMs - probeTimeoutMs)
    this.#hasFailed = false
    this.#renewedUntil = nextAt + tries * ms
    return nextAt
  }

  onFailed(): void {
    this.#hasFailed = true
  }

  /** Earlier answers count for little more, because the process may have ended. */
  onLinkClosed(now: Millis): void {
    this.#renewedUntil = Math.min(this.#renewedUntil, now + mulDiv(this.#timeout.ms, 3, 2))
  }

  /** The observer's own stall does not use up the grace. */
  postpone(byMs: Millis): void {
    this.#since += byMs
    this.#renewedUntil += byMs
  }
}
