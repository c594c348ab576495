/** How this node's tunnel reaches the other nodes. */
import { boolean, list, literal, object, optional } from '../../../protocol/base/schema.ts'
import type { MeshPath, MeshPaths } from '../../../protocol/contract/mesh.ts'
import { anyText, measured } from '../../api/shapes.ts'
import { flag } from '../../http/parameter.ts'
import { objectShape, type Route, route } from '../../http/route.ts'

const pathsShape = objectShape('MeshPaths', {
  paths: list(
    object({
      node: anyText,
      kind: literal('direct', 'relayed', 'none', 'idle'),
      via: optional(anyText),
      endpoint: optional(anyText),
      latencyMs: optional(measured),
      isMtuFaulty: optional(boolean()),
    }),
    65_536,
  ),
})

export function pathRoutes(pathsOf: (measures: boolean) => Promise<readonly MeshPath[]>): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/mesh/paths',
      need: { role: 'read', subject: 'cluster' },
      summary: "List the paths of this node's tunnel to the other nodes",
      query: { probe: flag('Test up to 64 paths now, also with packets of the full MTU.') },
      answers: { 200: { shape: pathsShape } },
      handle: async ({ query }): Promise<MeshPaths> => ({
        paths: await pathsOf(query.probe === true),
      }),
    }),
  ]
}
