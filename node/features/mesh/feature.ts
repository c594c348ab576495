/** The private network between the nodes. */
import type { MeshPath } from '../../../protocol/contract/mesh.ts'
import type { NodeMesh } from '../../../protocol/records/mesh.ts'
import type { Context, Feature } from '../../api/feature.ts'
import type { Names } from '../discovery/names.ts'
import { MeshNode, type MeshNodeInit } from './mesh-node.ts'
import { pathRoutes } from './path-routes.ts'
import { meshRoutes } from './routes.ts'

export interface MeshFeature extends Feature {
  /** Returns what the node's record says about the mesh. */
  describe(): NodeMesh
  /** Returns the paths of this node's tunnel. With `measures` they are tested first. */
  paths(measures: boolean): Promise<readonly MeshPath[]>
}

export function meshFeature(
  context: Context,
  listenHost: string,
  names: Names,
  tasks: MeshNodeInit['tasks'],
): MeshFeature {
  const node = new MeshNode({ context, listenHost, names, tasks })
  return {
    routes: [...meshRoutes(context.backend), ...pathRoutes((measures) => node.paths(measures))],
    start: () => node.load(),
    onChange: () => node.load(),
    conditions: () => node.conditions(),
    stop: () => node.stop(),
    close: (keepsTasks) => node.close(keepsTasks),
    paths: (measures) => node.paths(measures),
    describe: () => node.describe(),
    taskHooks: { prestart: (start) => ({ network: start.mesh && node.prepare(start) }) },
  }
}
