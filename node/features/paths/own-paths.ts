/** The paths from this node to others. */
import type { MemberId } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { MeshPath } from '../../../protocol/contract/mesh.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { askedMax, type NodePath, type Way } from '../../api/network-map.ts'
import type { Network } from '../../cluster/network/network.ts'

export interface PathSources {
  view(): ClusterView
  readonly network: Pick<Network, 'pathTo' | 'measurePath'>
  tunnelPaths(measures: boolean): Promise<readonly MeshPath[]>
}

export interface Question {
  /** Left out, it is about all live nodes. */
  readonly to?: readonly MemberId[] | undefined
  readonly probe: boolean
}

const measureMs = 5000

/** Only the first `askedMax` links are tested. A faulty tunnel is told even if nobody has asked for it. */
export async function ownPaths(sources: PathSources, { to, probe }: Question): Promise<NodePath[]> {
  const { network } = sources
  const view = sources.view()
  const isOther = (member: MemberId) => member !== view.self && isPresent(view.memberState(member))
  const asked = [...new Set(to ?? view.nodeBriefs().map(({ id }) => id))].filter(isOther)
  const tested = probe ? asked.slice(0, askedMax) : []
  const measure = async (member: MemberId) =>
    [member, await network.measurePath(member, AbortSignal.timeout(measureMs))] as const
  const [tunnels, measured] = await Promise.all([
    isOnMesh(view, view.self) ? sources.tunnelPaths(probe) : [],
    Promise.all(tested.map(measure)).then((all) => new Map(all)),
  ])
  const byNode = new Map(
    tunnels.filter(({ node }) => isOnMesh(view, node)).map((path) => [path.node, path]),
  )
  const faulty = [...byNode.values()]
    .filter(({ node, kind, isMtuFaulty }) => isOther(node) && (kind === 'none' || isMtuFaulty))
    .slice(0, askedMax)
  return [...new Set([...asked, ...faulty.map(({ node }) => node)])].map((member) => {
    const link = measured.get(member) ?? network.pathTo(member)
    // Most nodes of a large cluster have no link to each other.
    const isIdle = link.kind === 'none' && !measured.has(member)
    const tunnel = byNode.get(member)
    const agent = wayOf(isIdle ? { kind: 'idle' } : link)
    return { from: view.self, to: member, agent, ...(tunnel && { tunnel: wayOf(tunnel) }) }
  })
}

function isOnMesh(view: ClusterView, member: MemberId): boolean {
  return view.nodeBody(member)?.mesh?.serves !== undefined
}

function wayOf({ kind, via, latencyMs, isMtuFaulty }: Omit<MeshPath, 'node'>): Way {
  return {
    kind,
    ...(via !== undefined && { via }),
    ...(latencyMs !== undefined && { latencyMs }),
    ...(isMtuFaulty && { isMtuFaulty }),
  }
}
