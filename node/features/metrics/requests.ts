/** Counts the answers of the API and their durations. prom-client cannot, because it loads at the first scrape. */
import type { AnsweredRequest } from '../../api/server.ts'
import { writeFamily, writeLabels } from './family.ts'

const name = 'starling_http_request_duration_seconds'
const bounds = [0.005, 0.025, 0.1, 0.5, 2.5, 10, Number.POSITIVE_INFINITY]

interface Series {
  readonly labels: { readonly method: string; readonly route: string }
  readonly byStatus: Map<number, number>
  /** The counts are cumulative. */
  readonly buckets: number[]
  seconds: number
}

export class RequestMetrics {
  /** Clients cannot add series, because the labels name a registered route. */
  readonly #series = new Map<string, Series>()

  count({ method, route, status, seconds }: AnsweredRequest): void {
    const labels = route === undefined ? { method: 'other', route: 'other' } : { method, route }
    const key = `${labels.method} ${labels.route}`
    const series = this.#series.get(key) ?? {
      labels,
      byStatus: new Map(),
      buckets: bounds.map(() => 0),
      seconds: 0,
    }
    this.#series.set(key, series)
    series.byStatus.set(status, (series.byStatus.get(status) ?? 0) + 1)
    if (seconds === undefined) return
    series.seconds += seconds
    for (const [i, bound] of bounds.entries()) if (seconds <= bound) series.buckets[i]!++
  }

  families(): string[] {
    const all = [...this.#series.values()]
    const answers = all.flatMap(({ labels, byStatus }) =>
      [...byStatus].map(([code, count]) => ({ labels: { ...labels, code }, count })),
    )
    const totals = writeFamily(answers, ({ labels }) => labels, [
      {
        name: 'http_requests_total',
        help: 'Requests that the API has answered',
        isCounter: true,
        read: ({ count }) => count,
      },
    ])
    const head = [`# HELP ${name} Time to answer a request`, `# TYPE ${name} histogram`]
    return [...totals, [...head, ...all.flatMap(histogramLines)].join('\n')]
  }
}

function histogramLines({ labels, buckets, seconds }: Series): string[] {
  const counts = bounds.map((bound, i) => {
    const le = Number.isFinite(bound) ? bound : '+Inf'
    return `${name}_bucket{${writeLabels({ ...labels, le })}} ${buckets[i]}`
  })
  return [
    ...counts,
    `${name}_sum{${writeLabels(labels)}} ${seconds}`,
    `${name}_count{${writeLabels(labels)}} ${buckets.at(-1)}`,
  ]
}
