/** Usage graphs side by side, and the choice of their time range. */
import { useMemo } from 'preact/hooks'
import type { DeploymentMark } from '../../api/deployment-marks.ts'
import type { Missing } from '../../api/proxy.ts'
import { type Graph, markText } from '../../client/graphs.ts'
import { address, setQuery } from '../data/address.ts'
import { dateTime } from '../data/amounts.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Select } from './controls.tsx'
import { TimeChart } from './time-chart.tsx'

interface UsageChartsProps {
  readonly graphs: readonly Graph[]
  readonly marks?: readonly DeploymentMark[]
}

export function UsageCharts({ graphs, marks = [] }: UsageChartsProps) {
  if (graphs.every(({ points }) => points.length === 0))
    return <p class="quiet">No samples. Usage is sampled every 30 seconds.</p>
  const last = marks.at(-1)
  return (
    <>
      <div class="charts">
        {graphs.map((graph) => (
          <TimeChart key={graph.title} graph={graph} marks={marks} />
        ))}
      </div>
      {last && (
        <p class="quiet small">
          Dashed lines are deployments. Latest: {markText(last)} at {dateTime(last.at)}.
        </p>
      )}
    </>
  )
}

const ranges = [
  ['1h', 'Last hour'],
  ['6h', 'Last 6 hours'],
  ['1d', 'Last 24 hours'],
  ['7d', 'Last 7 days'],
] as const

function chosenRange(): string {
  return ranges.find(([range]) => range === address.value.query.get('since'))?.[0] ?? '1d'
}

/** The range applies to all graphs of the page. */
export function RangeChoice({ hasWeek = false }: { hasWeek?: boolean }) {
  const options = hasWeek ? ranges : ranges.slice(0, -1)
  return (
    <Select
      label="Time range"
      value={chosenRange()}
      options={options}
      onChange={(since) => setQuery({ since })}
    />
  )
}

/** Reads a route for the chosen range. The text stands in for a missing answer. */
export function useUsage<T>(path: string, query: { node?: string } = {}): [T | undefined, string] {
  const url = `${path}?${new URLSearchParams({ ...query, since: chosenRange() })}`
  const source = useMemo(() => live(() => ask<T>(url), { everyMs: 30_000 }), [url])
  return [useLive(source), source.error.value ? 'Usage history is unavailable.' : 'Loading…']
}

export function MissingNodes({ missing = [] }: { missing: readonly Missing[] | undefined }) {
  const [first] = missing
  if (first === undefined) return null
  return (
    <p class="quiet small">
      No data from {first.node} ({first.reason})
      {missing.length > 1 && ` and ${missing.length - 1} more`}.
    </p>
  )
}
