/** What the usage graphs of the CLI and the console have in common: their series, scales and marks. */

import type { DeploymentMark } from '../api/deployment-marks.ts'
import type { Host } from '../api/host-usage.ts'
import { sumByTime } from '../base/amounts.ts'
import type { Sample } from '../tasks/usage/history.ts'
import { bytes, cores, counted } from './units.ts'

export interface Point {
  readonly at: number
  readonly value: number
}

export interface Graph {
  readonly title: string
  /** The oldest first. */
  readonly points: readonly Point[]
  /** Points that are further apart are not connected. */
  readonly gapMs: number
  /** The top of the scale. */
  readonly top: number
  readonly write: (value: number) => string
}

const gapSteps = 2.5

/** Samples of the same time are added up. */
export function taskGraphs(samples: readonly Sample[], stepMs = 30_000): Graph[] {
  const times = sumByTime(samples)
  const sums = (of: 'cpu' | 'memory'): Point[] =>
    times.map((each) => ({ at: each.at, value: each[of] }))
  const [cpu, memory, gapMs] = [sums('cpu'), sums('memory'), gapSteps * stepMs]
  return [
    { title: 'CPU', points: cpu, gapMs, top: topOf(cpu, 100), write: cores },
    { title: 'Memory', points: memory, gapMs, top: topOf(memory, 16), write: bytes },
  ]
}

export function hostGraphs({ samples, stepMs, total }: Host): Graph[] {
  const graph = (
    title: string,
    of: 'load' | 'memory' | 'disk',
    least: number,
    write = bytes,
  ): Graph => {
    const points = samples.map((each) => ({ at: each.at, value: each[of] }))
    return { title, points, gapMs: gapSteps * stepMs, top: topOf(points, least), write }
  }
  return [
    graph(`Load (${counted(total.cores, 'core')})`, 'load', total.cores, loadText),
    graph('Host memory', 'memory', total.memory),
    graph('Disk', 'disk', total.disk),
  ]
}

export function loadText(load: number): string {
  return String(Math.round(load * 100) / 100)
}

export function peakOf(points: readonly Point[]): Point {
  return points.reduce((a, b) => (b.value > a.value ? b : a), points[0] ?? { at: 0, value: 0 })
}

/** Doubles the least scale until the peak fits. */
function topOf(points: readonly Point[], least: number): number {
  const unit = Math.max(1, least)
  return unit * 2 ** Math.max(0, Math.ceil(Math.log2(peakOf(points).value / unit)))
}

/** Returns the point that a graph shows at a time, or undefined in a gap. */
export function pointAt({ points, gapMs }: Graph, at: number): Point | undefined {
  const distance = (point: Point): number => Math.abs(point.at - at)
  return points
    .filter((each) => distance(each) <= gapMs / 2)
    .sort((a, b) => distance(a) - distance(b))[0]
}

/** Returns the times at both ends of the axis, which has all points and marks and is two minutes long at least. */
export function spanOf(
  { points }: Graph,
  marks: readonly DeploymentMark[],
): [from: number, to: number] {
  const times = [...points, ...marks].map(({ at }) => at)
  const to = Math.max(...times)
  return [Math.min(...times, to - 120_000), to]
}

export function markText({ job, version }: DeploymentMark): string {
  return `${job} version ${Number.parseInt(version, 10)}`
}
