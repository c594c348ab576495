/** How an amount went over time: a line, and in words how it is now, what the most was, and what the pointer is on. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { clockTime } from '../data/amounts.ts'
import { colours } from './colours.ts'
import './time-chart.css'

interface TimeChartProps {
  readonly title: string
  /** Unix times in milliseconds, the oldest first. */
  readonly times: readonly number[]
  /** Null where nothing is known. */
  readonly values: readonly (number | null)[]
  /** The top of the scale is at least this. */
  readonly least: number
  /** Writes a value with its unit. */
  readonly write: (value: number) => string
  /** The last value is not the current one. */
  readonly isPast?: boolean
}

const height = 150

export function TimeChart({ title, times, values, least, write, isPast = false }: TimeChartProps) {
  const place = useRef<HTMLDivElement>(null)
  const [pointed, setPointed] = useState<number>()
  const theme = colours.value
  useEffect(() => {
    let take = () => {}
    let isGone = false
    const draw = async () => {
      const { plot } = await import('./plot.ts')
      if (isGone || place.current === null) return
      take()
      const width = place.current.clientWidth
      const init = {
        times,
        values,
        least,
        write,
        colours: theme,
        width,
        height,
        onPoint: setPointed,
      }
      take = plot(place.current, init)
    }
    const observer = new ResizeObserver(() => void draw())
    observer.observe(place.current!)
    return () => {
      isGone = true
      observer.disconnect()
      take()
    }
  }, [times, values, least, write, theme])
  const summary = summaryOf(times, isPast ? [...values, null] : values, write)
  const value = pointed === undefined ? null : values[pointed]
  return (
    <figure class="chart">
      <figcaption>
        <b>{title}</b>{' '}
        <span class="quiet num">
          {value == null ? summary : `${write(value)} at ${clockTime(times[pointed!]!)}`}
        </span>
      </figcaption>
      <div ref={place} role="img" aria-label={`${title}: ${summary}`} />
    </figure>
  )
}

function summaryOf(
  times: readonly number[],
  values: readonly (number | null)[],
  write: (value: number) => string,
): string {
  const last = values.at(-1)
  const most = values.reduce<number>((a, b) => Math.max(a, b ?? 0), 0)
  const at = times[values.indexOf(most)]
  const now = last == null ? '' : `${write(last)} now, `
  return at === undefined ? 'no data yet' : `${now}at most ${write(most)} at ${clockTime(at)}`
}
