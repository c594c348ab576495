/** Gathers the paths between nodes from their agents. In a large cluster it asks a sample. */
import { json as readJson } from 'node:stream/consumers'
import type { MemberId } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import { check } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { siteOf } from '../../../protocol/records/node.ts'
import type { Backend } from '../../api/backend.ts'
import {
  askedMax,
  type MapNode,
  type NetworkMap,
  type NodePath,
  pathsSchema,
} from '../../api/network-map.ts'
import { ask } from '../../api/proxy.ts'
import { ownPaths, type PathSources } from './own-paths.ts'

export const ownPathsRoute = '/v1/network/paths'

/** A link may have to be opened first, and the tests take some seconds more. */
const answerMs = { read: 2500, probe: 15_000 }

export async function gatherMap(
  backend: Backend,
  sources: PathSources,
  probe: boolean,
  signal: AbortSignal,
): Promise<NetworkMap> {
  const view = sources.view()
  const nodes = mapNodes(view)
  const to = sampleOf(nodes, view.self)
  const query = new URLSearchParams([['probe', String(probe)], ...to.map((id) => ['to', id])])
  const timeoutMs = answerMs[probe ? 'probe' : 'read']
  const askAgent = async (member: MemberId): Promise<readonly NodePath[] | undefined> => {
    if (member === view.self) return await ownPaths(sources, { to, probe })
    try {
      const limit = AbortSignal.any([signal, AbortSignal.timeout(2 * timeoutMs)])
      const answer = await ask(backend, member, `${ownPathsRoute}?${query}`, limit, timeoutMs)
      const checked = check(pathsSchema, await readJson(answer))
      return checked.ok ? checked.value.items.slice(0, 2 * askedMax) : undefined
    } catch {
      return undefined
    }
  }
  const answers = await Promise.all(to.map(askAgent))
  const silent = to.filter((_, i) => answers[i] === undefined)
  const paths = answers.flatMap((answer) => answer ?? [])
  return { nodes, answered: to.length - silent.length, silent, paths }
}

function mapNodes(view: ClusterView): MapNode[] {
  const isAlive = (member: MemberId) => isPresent(view.memberState(member))
  return view
    .nodeBriefs()
    .filter(({ state }) => state !== 'left')
    .map(({ id, body }) => {
      const site = body && siteOf(body)
      return {
        id,
        name: body?.name ?? id,
        alive: isAlive(id),
        ...(site !== undefined && { site }),
        ...(body?.relays && { relays: body.relays.filter(isAlive) }),
      }
    })
}

/** Sites take turns, and so do their nodes with and without NAT, so that the sample has each kind of path. */
export function sampleOf(nodes: readonly MapNode[], self: MemberId): MemberId[] {
  const others = nodes.filter(({ id, alive }) => alive && id !== self)
  const groups = Map.groupBy(others, ({ site, relays }) => JSON.stringify([site, !relays]))
  const turns = [...groups.values()].flatMap((group) =>
    group.slice(0, askedMax).map(({ id }, turn) => ({ id, turn })),
  )
  return [self, ...turns.sort((a, b) => a.turn - b.turn).map(({ id }) => id)].slice(0, askedMax)
}
