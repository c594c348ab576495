/**
 * Counts in a proxy what goes to jobs whose counts follow their requests, and tells its agent twice a second. A meter
 * is there only while it has something to tell, so an idle proxy has no timer.
 */
import type { JobId } from '../../../../protocol/base/id.ts'
import { remembered } from '../../../../protocol/base/remembered.ts'
import type { Metered } from './metered.ts'

export interface Meter {
  /** It only grows. */
  requests: number
  open: number
}

/** What one proxy sees now: the requests of a second, and those that are open. A job with none is left out. */
export type Traffic = readonly {
  readonly job: JobId
  readonly requests: number
  readonly open: number
}[]

interface Kept extends Meter {
  readonly shares: Metered['shares']
  /** The oldest comes first. */
  readonly readings: { readonly at: number; readonly requests: number }[]
}

export const tellMs = 500
/** A rate is over 2.5 s. The agent reports every 2 s, so it misses no request. */
const readingsKept = 5

const keyOf = remembered(({ shares }: Metered) => JSON.stringify(shares))

export class Meters {
  readonly #tell: (traffic: Traffic) => void
  readonly #meters = new Map<string, Kept>()
  #timer: NodeJS.Timeout | undefined
  #soon: NodeJS.Immediate | undefined

  constructor(tell: (traffic: Traffic) => void = () => {}) {
    this.#tell = tell
  }

  /** The caller has to count something at once, and may keep the meter for as long as that is open. */
  of(metered: Metered): Meter {
    return this.#meters.get(keyOf(metered)) ?? this.#add(metered)
  }

  /** The job may sleep, so the agent hears of its first request at once. */
  #add(metered: Metered): Meter {
    const readings = [{ at: performance.now(), requests: 0 }]
    const meter = { requests: 0, open: 0, shares: metered.shares, readings }
    this.#meters.set(keyOf(metered), meter)
    this.#timer ??= setInterval(() => this.#read(), tellMs).unref()
    this.#soon ??= setImmediate(() => {
      this.#soon = undefined
      this.#tell(this.#traffic(performance.now()))
    })
    return meter
  }

  #read(): void {
    const at = performance.now()
    this.#tell(this.#traffic(at))
    for (const [key, { requests, open, readings }] of this.#meters) {
      if (open === 0 && requests === readings[0]!.requests) this.#meters.delete(key)
      if (readings.push({ at, requests }) > readingsKept) readings.shift()
    }
    if (this.#meters.size > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  #traffic(now: number): Traffic {
    return [...this.#meters.values()].flatMap(({ requests, open, shares, readings: [first] }) => {
      const seconds = Math.max(now - first!.at, readingsKept * tellMs) / 1000
      const rate = (requests - first!.requests) / seconds
      if (rate + open === 0) return []
      return Object.entries(shares).map(([job, share]) => ({
        job,
        requests: rate * share,
        open: open * share,
      }))
    })
  }
}
