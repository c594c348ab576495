/**
 * The lag of the event loop, under the names that dashboards for Node.js ask for. Node.js measures the times between
 * the ticks of a timer. prom-client calls those the lag, which then is never less than the period of the timer.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { Gauge, type Registry } from 'prom-client'

type Times = ReturnType<typeof monitorEventLoopDelay>
type Read = (times: Times, period: number) => number

const figures: { readonly [name: string]: Read } = {
  min: ({ min }, period) => min - period,
  max: ({ max }, period) => max - period,
  mean: ({ mean }, period) => mean - period,
  stddev: ({ stddev }) => stddev,
  p50: (times, period) => times.percentile(50) - period,
  p90: (times, period) => times.percentile(90) - period,
  p99: (times, period) => times.percentile(99) - period,
}

export class EventLoopLag {
  readonly #periodMs: number
  readonly #times: Times
  readonly #gauges: readonly { readonly gauge: Gauge; readonly read: Read }[]

  /** The metrics of these names in the registry are replaced. */
  constructor(registry: Registry, periodMs: number) {
    this.#periodMs = periodMs
    this.#times = monitorEventLoopDelay({ resolution: periodMs })
    this.#times.enable()
    this.#gauges = Object.entries(figures).map(([figure, read]) => {
      const name = `nodejs_eventloop_lag_${figure}_seconds`
      registry.removeSingleMetric(name)
      const help = `Event loop lag since the last scrape: ${figure}`
      return { gauge: new Gauge({ name, help, registers: [registry] }), read }
    })
  }

  /** Between two ticks there is nothing new to tell. */
  fill(): void {
    if (this.#times.count === 0) return
    for (const { gauge, read } of this.#gauges)
      gauge.set(Math.max(0, read(this.#times, this.#periodMs * 1e6)) / 1e9)
    this.#times.reset()
  }
}
