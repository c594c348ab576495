/** The nodes, and a line from where instances run to where they would. Thick lines are many instances. */
import { useMemo, useRef } from 'preact/hooks'
import type { Node } from '../../api/nodes.ts'
import type { Prediction } from '../../features/what-if/shapes.ts'
import { groupingOf } from '../nodes/grouping.ts'
import { type MapPlan, type Place, planMap } from '../nodes/map-plan.ts'
import { Section } from '../parts/section.tsx'
import { useWidth } from '../parts/use-width.ts'
import { changes } from './prediction.ts'

/** More lines than this hide the nodes. Those with most instances are drawn. */
const linesMax = 300

interface Line {
  readonly from: string
  readonly to: string
  readonly count: number
}

interface MovesMapProps {
  readonly nodes: readonly Node[]
  readonly prediction: Prediction
}

export function MovesMap({ nodes, prediction }: MovesMapProps) {
  const box = useRef<HTMLDivElement>(null)
  const width = useWidth(box)
  const plan = useMemo(() => {
    const all = [...nodes, ...addedNodes(nodes, prediction)]
    return planMap(all, groupingOf(all, undefined), width)
  }, [nodes, prediction, width])
  const lines = linesOf(prediction)
  return (
    <Section title="Placement" note={<MovesKey />}>
      <div ref={box} class="moves-map">
        <svg
          width={plan.width}
          height={plan.height + 8}
          role="img"
          aria-label="The moves are listed below."
        >
          {plan.blocks.map(({ name, x, y }) => (
            <text key={name} x={x} y={y + 14} class="name">
              {name}
            </text>
          ))}
          <Places plan={plan} gains={new Set(lines.map(({ to }) => to))} />
          <Lines plan={plan} lines={lines} />
        </svg>
      </div>
    </Section>
  )
}

function Places({ plan, gains }: { plan: MapPlan; gains: ReadonlySet<string> }) {
  const lost = new Set(
    changes.value.flatMap((change) =>
      change.type === 'kill' || change.type === 'power-off' ? change.nodes : [],
    ),
  )
  return plan.places.map(({ node: { id, name }, x, y, width, height }) => (
    <g key={id}>
      <rect
        {...{ x, y, width, height }}
        rx="3"
        class={lost.has(name) ? 'lost' : gains.has(name) ? 'gains' : ''}
      >
        <title>{name}</title>
      </rect>
      {plan.isNamed && (
        <text x={x} y={y + height + 14}>
          {name}
        </text>
      )}
    </g>
  ))
}

function Lines({ plan, lines }: { plan: MapPlan; lines: readonly Line[] }) {
  const placeOf = new Map(plan.places.map((place) => [place.node.name, place]))
  return (
    <>
      <marker
        id="arrow"
        {...{ viewBox: '0 0 8 8', refX: 7, refY: 4, markerWidth: 8, markerHeight: 8 }}
        markerUnits="userSpaceOnUse"
        orient="auto"
      >
        <path class="head" d="M0 0L8 4L0 8z" />
      </marker>
      {lines.map(({ from, to, count }) => {
        const [start, end] = [placeOf.get(from), placeOf.get(to)]
        if (start === undefined || end === undefined) return null
        const width = Math.min(8, count + 0.5)
        const way = curve(start, end)
        return <path key={`${from} ${to}`} d={way} stroke-width={width} marker-end="url(#arrow)" />
      })}
    </>
  )
}

function MovesKey() {
  return (
    <span class="key moves-key">
      {(['lost', 'gains'] as const).map((name) => (
        <span key={name}>
          <i class={name} />
          {name === 'lost' ? 'lost' : 'gains instances'}
        </span>
      ))}
    </span>
  )
}

/** The simulator calls them `new1`, `new2` and so on. Only those that get something are known. */
function addedNodes(nodes: readonly Node[], { moves }: Prediction): Node[] {
  const known = new Set(nodes.map(({ name }) => name))
  const names = new Set(moves.flatMap(({ to }) => (to === null || known.has(to) ? [] : [to])))
  const [like] = nodes
  if (like === undefined) return []
  return [...names].map((name) => ({
    ...like,
    id: name,
    name,
    labels: { ...like.labels, zone: 'new' },
  }))
}

function linesOf({ moves }: Prediction): Line[] {
  const counts = new Map<string, Line>()
  for (const { from, to } of moves) {
    if (from === null || to === null || from === to) continue
    const key = `${from} ${to}`
    counts.set(key, { from, to, count: (counts.get(key)?.count ?? 0) + 1 })
  }
  return [...counts.values()].sort((a, b) => b.count - a.count).slice(0, linesMax)
}

/** From top to top, and bent, so that lines between nodes of one row do not cover each other. */
function curve(from: Place, to: Place): string {
  const [x1, y1] = [from.x + from.width / 2, from.y]
  const [x2, y2] = [to.x + to.width / 2, to.y]
  const bend = Math.min(60, 8 + Math.hypot(x2 - x1, y2 - y1) / 5)
  return `M${x1} ${y1}Q${(x1 + x2) / 2} ${(y1 + y2) / 2 - bend} ${x2} ${y2}`
}
