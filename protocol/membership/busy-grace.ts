/**
 * How long the death of a silent member waits because its port accepts connections. Each answered knock renews the
 * grace, up to `busyMaxMs` in all. A member that has crashed or lost power answers no knock, and gets none.
 */
import type { Config } from '../base/config.ts'
import type { Millis } from '../base/id.ts'

export class BusyGrace {
  readonly #config: Config
  #limit: Millis
  #until: Millis

  constructor(config: Config, now: Millis) {
    this.#config = config
    this.#limit = now + config.busyMaxMs
    this.#until = now
  }

  /** The member is not declared down before this. */
  get until(): Millis {
    return this.#until
  }

  /**
   * A knock was answered. Returns when to knock next. That leaves time for three knocks, in case packets are lost. It
   * is no sooner, because each knock stays in the accept queue of a blocked process, and a full queue answers none.
   */
  renew(now: Millis): Millis {
    const { busyMs, suspicionMinMs, probeTimeoutMs } = this.#config
    this.#until = Math.min(now + busyMs + suspicionMinMs, this.#limit)
    return now + Math.max(probeTimeoutMs, busyMs - probeTimeoutMs)
  }

  /** Earlier answers count until then at most. */
  endBy(at: Millis): void {
    this.#until = Math.min(this.#until, at)
  }

  /** The observer's own stall does not use up the grace. */
  postpone(byMs: Millis): void {
    this.#limit += byMs
    this.#until += byMs
  }
}
