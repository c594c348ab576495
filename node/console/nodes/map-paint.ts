/** Draws the map of nodes on a canvas: thousands of elements would take longer than anybody waits. */
import { counted } from '../../client/units.ts'
import type { Dimension } from '../data/amounts.ts'
import type { Colours } from '../parts/colours.ts'
import type { State } from '../parts/states.ts'
import { conditionOf, type Deviation } from './condition.ts'
import type { Block, MapPlan, Place } from './map-plan.ts'
import { quantityOf, quantityOfNode, totalsOf } from './totals.ts'

export interface Marking {
  /** Nodes that are outlined, with the state of what runs there. All others fade. */
  readonly states: ReadonlyMap<string, State>
}

export interface MapLook {
  /** What fills the vessels. */
  readonly fill: Dimension | 'health'
  readonly marking: Marking | undefined
  /** The ids of nodes that somebody looks for. All others fade. */
  readonly found: ReadonlySet<string> | undefined
  readonly colours: Colours
}

/** Outlines of nodes at the edge reach so far out of the map. */
export const mapMargin = 4

type Context = CanvasRenderingContext2D

const fadedAlpha = 0.38

export function paintMap(context: Context, plan: MapPlan, look: MapLook): void {
  const { colours, marking, found, fill } = look
  for (const block of plan.blocks) paintHead(context, block, look)
  context.fillStyle = colours['ink-2']
  context.textBaseline = 'middle'
  context.font = '12px Geist, sans-serif'
  context.textAlign = 'left'
  for (const { text, x, y } of plan.rowNames)
    context.fillText(fit(context, text, plan.rowNameWidth - 4), x, y)
  context.font = '11px Geist, sans-serif'
  context.textAlign = 'center'
  for (const { text, x, y } of plan.columnNames) context.fillText(text, x, y)
  for (const place of plan.places) {
    const { state, deviation } = conditionOf(place.node)
    const isTrouble = state === 'failing' || state === 'waiting'
    const mark = marking?.states.get(place.node.id)
    const isMarked = marking === undefined || mark !== undefined
    const isFound = found === undefined || found.has(place.node.id)
    context.globalAlpha = isTrouble || (isMarked && isFound) ? 1 : fadedAlpha
    paintVessel(context, place, fill, deviation, colours)
    paintState(context, place, state, deviation, look)
    if (mark) paintMark(context, place, mark, colours)
    context.globalAlpha = 1
    if (plan.isNamed) paintName(context, place, colours)
  }
}

function paintHead(context: Context, { name, nodes, x, y, width }: Block, look: MapLook): void {
  const { colours, fill } = look
  context.textBaseline = 'alphabetic'
  context.font = '500 14px Geist, sans-serif'
  const share = fill === 'health' ? '' : `${quantityOf(totalsOf(nodes), fill).allocated} %`
  context.textAlign = 'right'
  context.fillStyle = colours.ink
  context.fillText(share, x + width, y + 15)
  context.textAlign = 'left'
  const title = fit(context, name === '' ? 'without' : name, width - 120)
  const end = x + context.measureText(title).width
  context.fillText(title, x, y + 15)
  context.font = '12px Geist, sans-serif'
  context.fillStyle = colours['ink-2']
  context.fillText(counted(nodes.length, 'node'), end + 8, y + 15)
}

function shape(context: Context, { x, y, width, height }: Place, corners: number | number[]): void {
  context.beginPath()
  context.roundRect(x, y, width, height, corners)
}

function paintVessel(
  context: Context,
  place: Place,
  fill: MapLook['fill'],
  deviation: Deviation | undefined,
  colours: Colours,
): void {
  if (deviation === 'down') return
  const { x, y, width, height, node } = place
  shape(context, place, 2)
  context.fillStyle = colours.free
  context.fill()
  if (deviation === 'drained') return paintHatch(context, place, colours)
  if (fill === 'health') return paintHealth(context, place, colours)
  const { allocated, used } = quantityOfNode(node, fill)
  for (const [share, colour] of [
    [Math.max(allocated, used), colours.alloc],
    [used, colours.used],
  ] as const) {
    const part = (height * share) / 100
    if (part <= 0) continue
    context.fillStyle = colour
    shape(
      context,
      { ...place, x, y: y + height - part, width, height: part },
      part > 4 ? [0, 0, 2, 2] : 0,
    )
    context.fill()
  }
}

/** The colour of the state fills all. Its shape stands on it, so that it does not rely on the colour. */
function paintHealth(context: Context, place: Place, colours: Colours): void {
  const { state } = conditionOf(place.node)
  context.fillStyle = colours[`${state}-fill`]
  const alpha = context.globalAlpha
  context.globalAlpha = alpha * (state === 'healthy' ? 0.45 : 0.9)
  shape(context, place, 2)
  context.fill()
  context.globalAlpha = alpha
}

function paintHatch(context: Context, place: Place, colours: Colours): void {
  const { x, y, width, height } = place
  context.save()
  shape(context, place, 2)
  context.clip()
  context.strokeStyle = colours.alloc
  context.lineWidth = 2
  context.beginPath()
  for (let at = -height; at < width; at += 6) {
    context.moveTo(x + at, y + height)
    context.lineTo(x + at + height, y)
  }
  context.stroke()
  context.restore()
}

/** Down: crossed out. Under suspicion: an amber frame. Another trouble: an amber circle. */
function paintState(
  context: Context,
  place: Place,
  state: State,
  deviation: Deviation | undefined,
  { fill, colours }: MapLook,
): void {
  const { x, y, width, height } = place
  if (deviation === 'down') {
    context.strokeStyle = colours['failing-fill']
    context.lineWidth = 1.5
    shape(context, inset(place, 0.75), 2)
    context.moveTo(x + 1, y + height - 1)
    context.lineTo(x + width - 1, y + 1)
    context.stroke()
  } else if (state === 'waiting') {
    const isDoubt = deviation === 'suspect'
    context.strokeStyle = fill === 'health' && !isDoubt ? colours.ground : colours['waiting-fill']
    context.lineWidth = 2
    if (isDoubt) shape(context, inset(place, -2), 3)
    else circle(context, place, Math.min(4, width / 3))
    context.stroke()
  }
}

function circle(context: Context, { x, y, width }: Place, radius: number): void {
  context.beginPath()
  context.arc(x + width / 2, y + radius + 4, radius, 0, 2 * Math.PI)
}

function inset(place: Place, by: number): Place {
  const { x, y, width, height } = place
  return { ...place, x: x + by, y: y + by, width: width - 2 * by, height: height - 2 * by }
}

/** The outline of a node that runs the job, and a diamond where its instance fails. */
function paintMark(context: Context, place: Place, state: State, colours: Colours): void {
  context.strokeStyle = colours.ink
  context.lineWidth = 2
  shape(context, inset(place, -2), 4)
  context.stroke()
  if (state !== 'failing') return
  const [x, y] = [place.x + place.width / 2, place.y + place.height / 2]
  const size = Math.min(7, place.width / 2)
  context.beginPath()
  context.moveTo(x, y - size)
  context.lineTo(x + size, y)
  context.lineTo(x, y + size)
  context.lineTo(x - size, y)
  context.closePath()
  context.strokeStyle = colours.ground
  context.lineWidth = 3
  context.stroke()
  context.fillStyle = colours['failing-fill']
  context.fill()
}

function paintName(context: Context, { node, x, y, width, height }: Place, colours: Colours): void {
  context.font = '500 13px Geist, sans-serif'
  context.textAlign = 'left'
  context.textBaseline = 'alphabetic'
  context.fillStyle = colours.ink
  context.fillText(fit(context, node.name, width), x, y + height + 18)
}

const textMax = 100

/** Cuts a text that is too wide. The end says more than the beginning: names of nodes begin alike. */
function fit(context: Context, text: string, width: number): string {
  let shown = text.slice(-textMax)
  if (shown === text && context.measureText(text).width <= width) return text
  while (shown.length > 1 && context.measureText(`…${shown}`).width > width) shown = shown.slice(1)
  return `…${shown}`
}
