/** Finds a shortest route by a breadth-first search from both ends. */
import type { MemberId } from '../base/id.ts'
import { limits } from '../base/limits.ts'

export interface Graph {
  neighboursOf(member: MemberId): readonly MemberId[]
  mayForward(member: MemberId): boolean
}

interface Search {
  /** Each member that was reached, with the one before it. */
  readonly previous: Map<MemberId, MemberId | undefined>
  frontier: MemberId[]
}

/** The route includes both ends. Undefined if there is none within the limit of hops. */
export function findRoute(from: MemberId, to: MemberId, graph: Graph): MemberId[] | undefined {
  const outward = searchFrom(from)
  const inward = searchFrom(to)
  for (let hop = 0; hop < limits.forwardHops; hop++) {
    const met = hop % 2 === 0 ? expand(outward, inward, graph) : expand(inward, outward, graph)
    if (met !== undefined)
      return [...pathBack(outward, met).reverse(), ...pathBack(inward, met).slice(1)]
  }
  return undefined
}

function searchFrom(member: MemberId): Search {
  return { previous: new Map([[member, undefined]]), frontier: [member] }
}

/** Goes one hop further. Returns the first member that the other search has reached too. */
function expand(search: Search, other: Search, graph: Graph): MemberId | undefined {
  const { previous, frontier } = search
  search.frontier = []
  for (const member of frontier)
    for (const next of graph.neighboursOf(member)) {
      if (previous.has(next) || !graph.mayForward(next)) continue
      previous.set(next, member)
      if (other.previous.has(next)) return next
      search.frontier.push(next)
    }
  return undefined
}

function pathBack({ previous }: Search, from: MemberId): MemberId[] {
  const path: MemberId[] = []
  for (let at: MemberId | undefined = from; at !== undefined; at = previous.get(at)) path.push(at)
  return path
}
