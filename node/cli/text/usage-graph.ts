/** Draws usage graphs with block characters, in 80 columns. */
import type { DeploymentMark } from '../../api/deployment-marks.ts'
import { type Graph, markText, peakOf, pointAt, spanOf } from '../../client/graphs.ts'
import { clockTime } from './table.ts'

const [columns, rows, labelWidth] = [66, 4, 11]
const blocks = ' ▁▂▃▄▅▆▇█'

export function showGraphs(
  name: string,
  graphs: readonly Graph[],
  marks: readonly DeploymentMark[],
): string {
  if (graphs.every(({ points }) => points.length === 0)) return `${name}: no usage samples\n`
  const legend = marks.map((mark) => `▲ ${minuteOf(mark.at)}  deployed ${markText(mark)}\n`)
  return graphs.map((graph) => showGraph(name, graph, marks)).join('\n') + legend.join('')
}

function showGraph(name: string, graph: Graph, marks: readonly DeploymentMark[]): string {
  const { title, points, top, write } = graph
  const [from, to] = spanOf(graph, marks)
  const columnMs = (to - from) / (columns - 1)
  const columnOf = ({ at }: { at: number }): number => Math.round((at - from) / columnMs)
  const byColumn = Map.groupBy(points, columnOf)
  // In eighths of a row. A sample of 0 has one, so that it differs from a gap.
  const heights = Array.from({ length: columns }, (_, i) => {
    const point = byColumn.has(i) ? peakOf(byColumn.get(i)!) : pointAt(graph, from + i * columnMs)
    return point === undefined ? 0 : Math.max(1, Math.round((8 * rows * point.value) / top))
  })
  const peak = peakOf(points)
  const lines = [`${name}  ${title}: peak ${write(peak.value)} at ${minuteOf(peak.at)}`]
  const add = (label: string, rest: string): number =>
    lines.push(`${label.padStart(labelWidth)} ${rest}`.trimEnd())
  for (let row = rows; row > 0; row--) {
    const cells = heights
      .map((height) => blocks[Math.max(0, Math.min(8, height - 8 * (row - 1)))])
      .join('')
    if (row % 2 === 0) add(write((top * row) / rows), `┤${cells}`)
    else add('', `│${cells}`)
  }
  const marked = new Set(marks.map(columnOf))
  add('0', `└${heights.map((_, i) => (marked.has(i) ? '▲' : '─')).join('')}`)
  add('', ` ${minuteOf(from).padEnd(columns / 2)}${minuteOf(to).padStart(columns / 2)}`)
  return `${lines.join('\n')}\n`
}

function minuteOf(at: number): string {
  return clockTime(at).slice(0, -3)
}
