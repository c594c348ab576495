/** A line over time, with axes and marks for deployments. The caption has the peak, or the value under the pointer. */
import { useMemo, useRef, useState } from 'preact/hooks'
import type { DeploymentMark } from '../../api/deployment-marks.ts'
import { type Graph, markText, type Point, peakOf, pointAt, spanOf } from '../../client/graphs.ts'
import { dateTime } from '../data/amounts.ts'
import { timeTicks } from './time-ticks.ts'
import { useWidth } from './use-width.ts'
import './time-chart.css'

interface TimeChartProps {
  readonly graph: Graph
  readonly marks: readonly DeploymentMark[]
}

/** The edges of the plot, in pixels. */
const [left, right, upper, lower] = [68, 20, 18, 128]

export function TimeChart({ graph, marks }: TimeChartProps) {
  const { title, points, gapMs, top, write } = graph
  const box = useRef<HTMLElement>(null)
  const width = Math.max(1, useWidth(box) - left - right)
  const [pointed, setPointed] = useState<Point>()
  const [from, to] = spanOf(graph, marks)
  const x = (at: number): number => left + (width * (at - from)) / (to - from)
  const y = (value: number): number => lower - ((lower - upper) * value) / top
  // `h0` draws a point that has no neighbour as a dot.
  const step = ({ at, value }: Point, i: number): string =>
    `${i > 0 && at - points[i - 1]!.at <= gapMs ? 'L' : 'M'}${x(at).toFixed(1)} ${y(value).toFixed(1)}h0`
  const line = useMemo(() => points.map(step).join(''), [graph, width, from, to])
  const describe = ({ at, value }: Point): string => `${write(value)} at ${dateTime(at)}`
  const peak = `peak ${describe(peakOf(points))}`
  const point = ({ clientX }: PointerEvent): void => {
    const share = (clientX - box.current!.getBoundingClientRect().left - left) / width
    setPointed(pointAt(graph, from + share * (to - from)))
  }
  return (
    <figure class="chart" ref={box}>
      <figcaption>
        <b>{title}</b> <span class="quiet small num">{pointed ? describe(pointed) : peak}</span>
      </figcaption>
      <svg
        role="img"
        aria-label={`${title}: ${peak}`}
        onPointerMove={point}
        onPointerLeave={() => setPointed(undefined)}
      >
        {[0, top / 2, top].map((value) => (
          <g key={value} class="value-tick">
            <path d={`M${left} ${y(value)}h${width}`} />
            <text x={left - 8} y={y(value) + 4}>
              {value && write(value)}
            </text>
          </g>
        ))}
        {timeTicks(from, to, width / 56).map(({ at, label }) => (
          <g key={at}>
            <path d={`M${x(at)} ${lower}v4`} />
            <text x={x(at)} y={lower + 18}>
              {label}
            </text>
          </g>
        ))}
        <Marks marks={marks} x={x} />
        <path class="series" d={line} />
        {pointed && <circle cx={x(pointed.at)} cy={y(pointed.value)} r="3.5" />}
      </svg>
    </figure>
  )
}

/** Of marks that are close together, only the last has a label. */
function Marks({ marks, x }: { marks: readonly DeploymentMark[]; x: (at: number) => number }) {
  return marks.map((mark, i) => (
    <g key={`${mark.job} ${mark.version}`} class="deployed">
      <title>{`Deployed ${markText(mark)} at ${dateTime(mark.at)}`}</title>
      <path d={`M${x(mark.at)} ${upper - 4}V${lower}`} />
      {x(marks[i + 1]?.at ?? Infinity) - x(mark.at) > 24 && (
        <text x={x(mark.at)} y={upper - 8}>
          v{Number.parseInt(mark.version, 10)}
        </text>
      )}
    </g>
  ))
}
