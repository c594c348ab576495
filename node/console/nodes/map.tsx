/**
 * All nodes at once. What the pointer or an arrow key is on is told in one fixed line, and nothing covers the map. The
 * table below it tells the same to those who cannot see it.
 */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { Node } from '../../api/nodes.ts'
import { goTo, linkTo } from '../data/address.ts'
import { colours } from '../parts/colours.ts'
import { useWidth } from '../parts/use-width.ts'
import type { Grouping } from './grouping.ts'
import { type MapLook, type Marking, mapMargin, paintMap } from './map-paint.ts'
import { type MapPlan, type Place, placeAt, placeBeside, planMap } from './map-plan.ts'

interface MapProps {
  readonly nodes: readonly Node[]
  readonly grouping: Grouping
  readonly fill: MapLook['fill']
  readonly marking: Marking | undefined
  readonly found: MapLook['found']
  /** Called with the node that the pointer or the keyboard is on. */
  readonly onPoint: (node: Node) => void
}

export function NodeMap({ nodes, grouping, fill, marking, found, onPoint }: MapProps) {
  const box = useRef<HTMLDivElement>(null)
  const canvas = useRef<HTMLCanvasElement>(null)
  const width = useWidth(box)
  const { block, row } = grouping
  const plan = useMemo(() => planMap(nodes, { block, row }, width), [nodes, block, row, width])
  const [at, setAt] = useState<string>()
  const place = plan.places.find(({ node }) => node.id === at)
  usePainting(canvas, plan, { fill, marking, found, colours: colours.value })

  const point = (next: Place | undefined) => {
    if (next === undefined || next.node.id === at) return
    setAt(next.node.id)
    onPoint(next.node)
  }
  const below = (event: MouseEvent) =>
    placeAt(plan.places, event.offsetX - mapMargin, event.offsetY - mapMargin)
  const open = (next: Place | undefined) => next && goTo(linkTo('nodes', next.node.name))
  const press = (event: KeyboardEvent) => {
    if (event.key === 'Enter') return open(place)
    const next = place ? placeBeside(plan.places, place, event.key) : plan.places[0]
    if (!event.key.startsWith('Arrow')) return
    event.preventDefault()
    point(next)
  }
  return (
    <div
      ref={box}
      class="map"
      role="application"
      // biome-ignore lint/a11y/noNoninteractiveTabindex: an application takes keys by definition
      tabIndex={0}
      aria-label="Node map. Arrow keys select a node, and Enter opens it."
      aria-describedby="node-told"
      onPointerMove={(event) => point(below(event))}
      onClick={(event) => open(below(event))}
      onFocus={() => point(place ?? plan.places[0])}
      onKeyDown={press}
    >
      <canvas ref={canvas} />
      {place && <i class="here" style={boxAround(place)} />}
    </div>
  )
}

/** Drawn above the map, so that the map is not drawn again for each step of the pointer. */
function boxAround({ x, y, width, height }: Place) {
  return { left: `${x}px`, top: `${y}px`, width: `${width}px`, height: `${height}px` }
}

function usePainting(
  of: { readonly current: HTMLCanvasElement | null },
  plan: MapPlan,
  { fill, marking, found, colours }: MapLook,
): void {
  const [hasFonts, setHasFonts] = useState(false)
  useEffect(() => {
    void document.fonts.load('12px Geist').then(() => setHasFonts(true))
  }, [])
  useEffect(() => {
    // The width is known only once the page has been laid out.
    if (plan.width === 0) return
    const canvas = of.current!
    const scale = devicePixelRatio
    const [width, height] = [plan.width + 2 * mapMargin, plan.height + 2 * mapMargin]
    // This also empties the canvas.
    canvas.width = Math.round(width * scale)
    canvas.height = Math.round(height * scale)
    canvas.style.width = `${width}px`
    canvas.style.height = `${height}px`
    canvas.style.margin = `${-mapMargin}px`
    const context = canvas.getContext('2d')!
    context.scale(scale, scale)
    context.translate(mapMargin, mapMargin)
    paintMap(context, plan, { fill, marking, found, colours })
  }, [of, plan, fill, marking, found, colours, hasFonts])
}
