/** Describes the paths between nodes, for the CLI and the console. */
import type { NetworkMap, NodePath, Way } from '../api/network-map.ts'
import { named } from '../base/named.ts'
import { counted } from './units.ts'

export type NameOf = (id: string) => string

/** From the worst to the best. */
const grades = ['none', 'mtu', 'relayed', 'direct', 'idle'] as const
export type Grade = (typeof grades)[number]

export function namesIn(nodes: readonly { id: string; name: string }[]): NameOf {
  const names = new Map(nodes.map(({ id, name }) => [id, name]))
  return (id) => names.get(id) ?? id.slice(-8)
}

export function describeLatency(ms: number): string {
  return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`
}

export function describeWay(way: Way | undefined, nameOf: NameOf): string {
  if (way === undefined) return '-'
  const { kind, via, latencyMs, isMtuFaulty } = way
  return [
    kind === 'relayed' && via !== undefined ? `via ${nameOf(via)}` : kind,
    ...(latencyMs === undefined ? [] : [describeLatency(latencyMs)]),
    ...(isMtuFaulty ? ['MTU fault'] : []),
  ].join(', ')
}

/** The way of tasks counts, unless the agents have none, or the tunnel has not been used. */
export function mainWay({ agent, tunnel }: NodePath): Way {
  return tunnel === undefined || tunnel.kind === 'idle' || agent.kind === 'none' ? agent : tunnel
}

export function gradeOf(path: NodePath): Grade {
  const { kind, isMtuFaulty } = mainWay(path)
  return isMtuFaulty ? 'mtu' : kind
}

export function compareGrades(a: Grade, b: Grade): number {
  return grades.indexOf(a) - grades.indexOf(b)
}

export function isFaulty(path: NodePath): boolean {
  return compareGrades(gradeOf(path), 'mtu') <= 0
}

/** The worst come first. */
export function sortPaths(paths: readonly NodePath[], nameOf: NameOf): NodePath[] {
  return paths.toSorted(
    (a, b) =>
      compareGrades(gradeOf(a), gradeOf(b)) ||
      nameOf(a.from).localeCompare(nameOf(b.from)) ||
      nameOf(a.to).localeCompare(nameOf(b.to)),
  )
}

/** Says what the paths leave out, and which nodes depend on one relay or have none. */
export function notesOn({ nodes, answered, silent }: NetworkMap): string[] {
  const nameOf = namesIn(nodes)
  const alive = nodes.filter((node) => node.alive)
  const atRisk = alive.filter(({ relays }) => relays !== undefined && relays.length < 2)
  const ofRelays = [...Map.groupBy(atRisk, ({ relays }) => relays![0])].map(([relay, group]) => {
    const names = named(group.map(({ name }) => name))
    return relay === undefined
      ? `No node relays for ${names}.`
      : `${nameOf(relay)} is the only relay for ${names}.`
  })
  const asked = answered + silent.length
  return [
    ...ofRelays.slice(0, 5),
    ...(silent.length > 0 ? [`No paths are known from ${named(silent.map(nameOf))}.`] : []),
    ...(asked < alive.length
      ? [`The paths are a sample: ${asked} of ${counted(alive.length, 'live node')} were asked.`]
      : []),
  ]
}
