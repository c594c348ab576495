/** Events over time, as bars. A click on a bar zooms in on its time. */
import { describeGap } from '../../client/history-words.ts'
import { counted } from '../../client/units.ts'
import type { Gap } from '../../features/history/shapes.ts'
import { setQuery } from '../data/address.ts'
import { dayOf, exactTime } from '../data/amounts.ts'
import type { Told } from './told.ts'

const barCount = 24
const gapsShown = 5

interface TimelineProps {
  readonly events: readonly Told[]
  readonly gaps: readonly Gap[]
  readonly from: number
  readonly to: number
}

export function Timeline({ events, gaps, from, to }: TimelineProps) {
  const barMs = Math.max(1, (to - from) / barCount)
  const byBar = Map.groupBy(events, ({ at }) =>
    Math.max(0, Math.min(barCount - 1, Math.floor((at - from) / barMs))),
  )
  const most = Math.max(1, ...[...byBar.values()].map(({ length }) => length))
  const bars = Array.from({ length: barCount }, (_, i) => {
    const [start, end] = [from + i * barMs, from + (i + 1) * barMs]
    const all = byBar.get(i) ?? []
    const failures = all.filter(({ state }) => state === 'failing').length
    const label = `${moment(start)}: ${counted(all.length, 'event')}, ${counted(failures, 'failure')}`
    return (
      <button
        type="button"
        key={i}
        class={gaps.some((gap) => gap.from < end && gap.to > start) ? 'incomplete' : undefined}
        title={label}
        aria-label={label}
        disabled={all.length === 0}
        onClick={() =>
          setQuery({ since: new Date(start).toISOString(), until: new Date(end + 1).toISOString() })
        }
      >
        {failures > 0 && <i class="failures" style={{ height: `${(100 * failures) / most}%` }} />}
        {all.length > failures && (
          <i style={{ height: `${(100 * (all.length - failures)) / most}%` }} />
        )}
      </button>
    )
  })
  return (
    <section class="event-timeline" aria-label="Timeline">
      <div class="event-bars">{bars}</div>
      <div class="event-axis small quiet">
        <span>{moment(from)}</span>
        <span>{moment(to)}</span>
      </div>
      {gaps.slice(-gapsShown).map((gap) => (
        <p key={gap.to} class="small quiet">
          {moment(gap.from)} to {moment(gap.to)}: {describeGap(gap.code)}.
        </p>
      ))}
    </section>
  )
}

function moment(at: number): string {
  return `${dayOf(at)} ${exactTime(at)}`
}
