/** Draws the nodes or sites on an ellipse, with a line for each path between them. */
import { useRef } from 'preact/hooks'
import type { NetworkMap } from '../../api/network-map.ts'
import { describeLatency, type Grade } from '../../client/path-words.ts'
import { counted } from '../../client/units.ts'
import { useWidth } from '../parts/use-width.ts'
import { type Line, type Point, planMap } from './plan.ts'

interface Place {
  readonly x: number
  readonly y: number
}

export const gradeWords: { readonly [grade in Grade]: string } = {
  direct: 'direct',
  relayed: 'relayed',
  mtu: 'MTU fault',
  none: 'no path',
  idle: 'not tested',
}

/** With more lines than this, only the faulty ones have a label. */
const labelledMax = 15
const margin = 64

export function Drawing({ map }: { map: NetworkMap }) {
  const box = useRef<HTMLDivElement>(null)
  const width = Math.min(useWidth(box), 900)
  const { points, lines } = planMap(map)
  const height = points.length <= 2 ? 150 : points.length <= 6 ? 400 : 500
  const places = points.map((_, i): Place => {
    const angle = (2 * Math.PI * i) / points.length - (points.length === 2 ? Math.PI : Math.PI / 2)
    const reach = points.length === 1 ? 0 : 1
    return {
      x: width / 2 + reach * Math.cos(angle) * (width / 2 - margin),
      y: height / 2 + reach * Math.sin(angle) * (height / 2 - margin),
    }
  })
  const isLabelled = ({ grade }: Line) =>
    lines.length <= labelledMax || grade === 'none' || grade === 'mtu'
  return (
    <div class="network-map" ref={box}>
      <svg width={width} height={height} role="img" aria-label="Map of the paths between nodes">
        {lines.map((line) => (
          <Edge key={line.ends.join()} line={line} places={places} points={points} />
        ))}
        {lines.filter(isLabelled).map((line) => (
          <Label key={line.ends.join()} line={line} places={places} />
        ))}
        {points.map((point, i) => (
          <Dot
            key={point.nodes[0]!.id}
            point={point}
            at={places[i]!}
            middle={height / 2}
            isTight={width < 50 * points.length}
          />
        ))}
      </svg>
      <p class="network-key">
        {Object.entries(gradeWords).map(([grade, word]) => (
          <span key={grade}>
            <svg width="28" height="8" aria-hidden="true">
              <line class={`is-${grade}`} x1="0" y1="4" x2="28" y2="4" />
            </svg>{' '}
            {word}
          </span>
        ))}
      </p>
    </div>
  )
}

function Edge({ line, places, points }: { line: Line; places: Place[]; points: Point[] }) {
  const { ends, grade, latencyMs } = line
  const [a, b] = ends.map((end) => places[end]!)
  const latency = latencyMs === undefined ? '' : `, ${describeLatency(latencyMs)}`
  return (
    <line class={`is-${grade}`} x1={a!.x} y1={a!.y} x2={b!.x} y2={b!.y}>
      <title>{`${ends.map((end) => points[end]!.name).join(' and ')}: ${gradeWords[grade]}${latency}`}</title>
    </line>
  )
}

function Label({ line: { ends, grade, latencyMs }, places }: { line: Line; places: Place[] }) {
  const [a, b] = ends.map((end) => places[end]!)
  const isBad = grade === 'none' || grade === 'mtu'
  if (!isBad && latencyMs === undefined) return null
  // Diameters cross in the middle.
  const share = 2 * (ends[1] - ends[0]) === places.length && places.length > 2 ? 0.38 : 0.5
  const along = (from: number, to: number) => from + share * (to - from)
  return (
    <text class={isBad ? 'is-fault' : 'is-note'} x={along(a!.x, b!.x)} y={along(a!.y, b!.y) + 4}>
      {isBad ? gradeWords[grade] : describeLatency(latencyMs!)}
    </text>
  )
}

interface DotProps {
  readonly point: Point
  readonly at: Place
  readonly middle: number
  /** There is room only for the name and for what is wrong. */
  readonly isTight: boolean
}

function Dot({ point, at, middle, isTight }: DotProps) {
  const { name, site, nodes, isBehindNat, isOnlyRelay, hasFault } = point
  const down = nodes.filter(({ alive }) => !alive).length
  const facts = [site, nodes.length > 1 && counted(nodes.length, 'node'), isBehindNat && 'NAT']
  const troubles = [
    down > 0 && (nodes.length === 1 ? 'down' : `${down} down`),
    isOnlyRelay && 'only relay',
    hasFault && 'internal fault',
  ]
  const rows = [
    ['is-name', name.length > 18 ? `${name.slice(0, 17)}…` : name],
    ['is-note', isTight ? '' : facts.filter(Boolean).join(', ')],
    ['is-fault', troubles.filter(Boolean).join(', ')],
  ].filter(([, text]) => text !== '')
  const top = at.y < middle - 1 ? at.y - 2 - 15 * rows.length : at.y + 26
  return (
    <g>
      <title>{name}</title>
      <circle
        class={isBehindNat ? 'is-hidden' : ''}
        cx={at.x}
        cy={at.y}
        r={nodes.length > 1 ? 10 : 7}
      />
      {rows.map(([look, text], i) => (
        <text key={look} class={look} x={at.x} y={top + 15 * i}>
          {text}
        </text>
      ))}
    </g>
  )
}
