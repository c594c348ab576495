/**
 * What the network map draws. A small cluster has a point for each node. In a larger one a point stands for the nodes
 * of a site, with those behind NAT apart, and a line for all paths between two such groups.
 */
import type { MapNode, NetworkMap } from '../../api/network-map.ts'
import { compareGrades, type Grade, gradeOf, mainWay } from '../../client/path-words.ts'

const pointsMax = 12

export interface Point {
  readonly name: string
  readonly site: string | undefined
  readonly nodes: readonly MapNode[]
  readonly isBehindNat: boolean
  /** Some node has no relay but one of these. */
  readonly isOnlyRelay: boolean
  /** A path within the group is faulty. */
  readonly hasFault: boolean
}

export interface Line {
  /** Indexes of points. */
  readonly ends: readonly [number, number]
  /** That of the worst path. */
  readonly grade: Grade
  /** The median. */
  readonly latencyMs: number | undefined
}

export function planMap({ nodes, paths }: NetworkMap): { points: Point[]; lines: Line[] } {
  const groups = groupsOf(nodes)
  const indexOf = new Map(groups.flatMap((group, i) => group.nodes.map(({ id }) => [id, i])))
  const known = paths.filter(({ from, to }) => indexOf.has(from) && indexOf.has(to))
  const byEnds = Map.groupBy(known, ({ from, to }) =>
    [indexOf.get(from)!, indexOf.get(to)!].sort((a, b) => a - b).join(),
  )
  const all = [...byEnds].map(([ends, between]): Line => {
    const latencies = between.flatMap((path) => mainWay(path).latencyMs ?? []).sort((a, b) => a - b)
    return {
      ends: ends.split(',').map(Number) as [number, number],
      grade: between.map(gradeOf).sort(compareGrades)[0]!,
      latencyMs: latencies[latencies.length >> 1],
    }
  })
  const onlyRelays = new Set(
    nodes.flatMap(({ alive, relays }) => (alive && relays?.length === 1 ? relays : [])),
  )
  const points = groups.map((group, i) => ({
    ...group,
    isBehindNat: group.nodes.every(({ relays }) => relays !== undefined),
    isOnlyRelay: group.nodes.some(({ id }) => onlyRelays.has(id)),
    hasFault: all.some(({ ends: [a, b], grade }) => a === i && b === i && isBad(grade)),
  }))
  // The worst are drawn last, on top of the others.
  const lines = all.filter(({ ends: [a, b] }) => a !== b)
  return { points, lines: lines.sort((a, b) => compareGrades(b.grade, a.grade)) }
}

function isBad(grade: Grade): boolean {
  return grade === 'none' || grade === 'mtu'
}

function groupsOf(nodes: readonly MapNode[]): Pick<Point, 'name' | 'site' | 'nodes'>[] {
  const bySite = nodes.toSorted((a, b) => (a.site ?? '').localeCompare(b.site ?? ''))
  if (nodes.length <= pointsMax)
    return bySite.map((node) => ({ name: node.name, site: node.site, nodes: [node] }))
  const groups = [
    ...Map.groupBy(bySite, ({ site, relays }) => JSON.stringify([site, !relays])).values(),
  ].map((group) => ({ name: group[0]!.site ?? 'no site', site: undefined, nodes: group }))
  if (groups.length <= pointsMax) return groups
  const largest = groups.toSorted((a, b) => b.nodes.length - a.nodes.length).slice(0, pointsMax - 1)
  const rest = groups.filter((group) => !largest.includes(group)).flatMap((group) => group.nodes)
  const shown = groups.filter((group) => largest.includes(group))
  return [...shown, { name: 'other sites', site: undefined, nodes: rest }]
}
