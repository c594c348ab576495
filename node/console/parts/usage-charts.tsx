/** CPU and memory over time. */
import { useMemo } from 'preact/hooks'
import { bytes, cores } from '../../client/units.ts'
import type { Course } from '../../tasks/usage/history.ts'
import { TimeChart } from './time-chart.tsx'

interface UsageChartsProps {
  /** Samples of the same time are added up. */
  readonly samples: Course['samples']
  readonly stepMs?: number
  readonly isPast?: boolean
}

interface Series {
  readonly times: number[]
  readonly cpu: (number | null)[]
  readonly memory: (number | null)[]
}

export function UsageCharts({ samples, stepMs = 30_000, isPast = false }: UsageChartsProps) {
  const { times, cpu, memory } = useMemo(() => seriesOf({ samples, stepMs }), [samples, stepMs])
  if (times.length < 2) return <p class="quiet">A graph needs a minute of samples.</p>
  return (
    <div class="cols charts">
      <TimeChart title="CPU" least={100} times={times} values={cpu} write={cores} isPast={isPast} />
      <TimeChart
        title="Memory"
        least={64}
        times={times}
        values={memory}
        write={bytes}
        isPast={isPast}
      />
    </div>
  )
}

/** Where a time has no figure, the line is interrupted. */
function seriesOf({ stepMs, samples }: Course): Series {
  const byTime = Map.groupBy(samples, ({ at }) => at)
  const times = [...byTime.keys()]
    .sort((a, b) => a - b)
    .flatMap((at, i, all) => (at - (all[i - 1] ?? at) > 2.5 * stepMs ? [at - stepMs, at] : at))
  const sums = (of: 'cpu' | 'memory') =>
    times.map((at) => byTime.get(at)?.reduce((sum, sample) => sum + sample[of], 0) ?? null)
  return { times, cpu: sums('cpu'), memory: sums('memory') }
}
