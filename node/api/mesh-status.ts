/** The status of the mesh for people: its setting, the part of each node, and how far the instances have changed. */
import { isPresent } from '../../protocol/base/member-state.ts'
import { boolean, type Infer, list, literal, nullable, object } from '../../protocol/base/schema.ts'
import type { MeshUse } from '../../protocol/contract/mesh.ts'
import type { ClusterView, NodeBrief } from '../../protocol/contract/view.ts'
import { conditionOf } from '../../protocol/records/condition.ts'
import { lacksFor, meshDefaults, tunnelKinds } from '../../protocol/records/mesh.ts'
import { nodeAddressIn } from '../../protocol/records/mesh-range.ts'
import { anyText, whole } from './shapes.ts'

/** The status names so many of the jobs that have outdated instances. */
const jobsMax = 100
const nodesMax = 100_000

const nodeSchema = object({
  id: anyText,
  name: anyText,
  /** `starting`: it has not set up its tunnel yet. `unable`: it lacks something. `full`: no block is free for it. */
  state: literal('up', 'starting', 'unable', 'full', 'down', 'off'),
  block: nullable(anyText),
  address: nullable(anyText),
  /** The codes `upgrade`, `root`, `ip`, `nft`, `wg` and `wireguard`. Later releases may add more. */
  lacks: list(anyText, 16),
  /** Why it cannot set up its tunnel, for a person. */
  trouble: nullable(anyText),
  /** The start of the mesh waits for this node. */
  awaited: boolean(),
})

export const statusSchema = object({
  on: boolean(),
  /** `starting`: the tunnels come up. `rolling`: instances get mesh addresses. `stopping`: some still have one. */
  state: literal('off', 'starting', 'rolling', 'on', 'stopping'),
  cidr: anyText,
  mtu: whole,
  tunnel: literal(...tunnelKinds),
  /** How many have a mesh address, how many have a plain one, and how many of both are still to be replaced. */
  instances: object({
    mesh: whole,
    plain: whole,
    outdated: whole,
    /** Instances of services that are not healthy yet, and still have time for that. */
    starting: whole,
  }),
  outdatedJobs: list(anyText, jobsMax),
  nodes: list(nodeSchema, nodesMax),
})

export type MeshStatus = Infer<typeof statusSchema>
export type MeshNode = Infer<typeof nodeSchema>

export function meshStatus(view: ClusterView): MeshStatus {
  const { isOn: on = false, cidr, mtu, tunnel } = { ...meshDefaults, ...view.meshSetting() }
  const { meshed: mesh, plain } = useIn(view)
  const outdated = view.meshOutdated()
  const awaited = new Set(view.meshAwaits())
  const nodeOf = (node: NodeBrief): MeshNode => {
    const { id, body } = node
    const block = view.blockOf(id) ?? null
    const lacks = body === undefined ? [] : [...lacksFor(body.mesh, tunnel)]
    const state = stateOfNode(node, { block, lacks }, on)
    const address = block && nodeAddressIn(block)
    const trouble = conditionOf(body ?? {}, 'mesh-failing')?.message ?? null
    const name = body?.name ?? id
    return { id, name, state, block, address, lacks, trouble, awaited: awaited.has(id) }
  }
  const whileOn = view.isMeshReady() ? (outdated.length > 0 ? 'rolling' : 'on') : 'starting'
  const whileOff = mesh > 0 ? 'stopping' : 'off'
  return {
    on,
    state: on ? whileOn : whileOff,
    cidr,
    mtu,
    tunnel,
    instances: { mesh, plain, outdated: outdated.length, starting: view.meshStarting() },
    outdatedJobs: [...new Set(outdated.map(({ job }) => job))].sort().slice(0, jobsMax),
    nodes: view
      .nodeBriefs()
      .filter(({ state }) => state !== 'left')
      .map(nodeOf),
  }
}

/** If the mesh was never on, the totals of the nodes make up for sharded records. */
function useIn(view: ClusterView): MeshUse {
  if (view.meshSetting() !== undefined || view.shards().holders === null) return view.meshUse()
  return { meshed: 0, plain: view.nodes().reduce((sum, { instances }) => sum + instances, 0) }
}

function stateOfNode(
  { state, body }: NodeBrief,
  { block, lacks }: Pick<MeshNode, 'block' | 'lacks'>,
  isOn: boolean,
): MeshNode['state'] {
  if (!isPresent(state)) return 'down'
  if (body?.mesh?.serves !== undefined && body.mesh.serves === block) return 'up'
  if (lacks.length > 0) return 'unable'
  if (!isOn) return 'off'
  return body?.lacksBlock ? 'full' : 'starting'
}
