/** The setting of the mesh and its status. Only an admin of the whole cluster changes the setting. */
import { boolean, literal, object } from '../../../protocol/base/schema.ts'
import { meshDefaults, tunnelKinds } from '../../../protocol/records/mesh.ts'
import type { Backend } from '../../api/backend.ts'
import { anyText, whole } from '../../api/shapes.ts'
import { type Route, route, type Shape } from '../../http/route.ts'

const statusShape: Shape = {
  name: 'Mesh',
  schema: object({ on: boolean(), cidr: anyText, mtu: whole, tunnel: literal(...tunnelKinds) }),
}

export function meshRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/mesh',
      need: { role: 'read', subject: 'cluster' },
      summary: 'Get the setting and the status of the mesh',
      answers: { 200: { shape: statusShape } },
      handle() {
        const setting = backend.view().meshSetting()
        const { cidr, mtu, tunnel } = setting ?? meshDefaults
        return { on: setting?.isOn ?? false, cidr, mtu, tunnel }
      },
    }),
  ]
}
