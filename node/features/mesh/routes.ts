/** The setting of the mesh and its status. Only an admin of the whole cluster changes the setting. */

import {
  boolean,
  described,
  literal,
  object,
  optional,
  text,
} from '../../../protocol/base/schema.ts'
import { meshDefaults, mtuSchema, tunnelKinds } from '../../../protocol/records/mesh.ts'
import type { Backend } from '../../api/backend.ts'
import { meshStatus, statusSchema } from '../../api/mesh-status.ts'
import { toWritten, writtenShape } from '../../api/shapes.ts'
import { checkBody } from '../../http/body.ts'
import { copies } from '../../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { chooseMeshRange } from '../ranges/choice.ts'

const switchSchema = object({
  on: boolean(),
  cidr: described(
    `The range of addresses. At first it is ${meshDefaults.cidr}, or another one if that is in use.`,
    optional(text({ max: 64 })),
  ),
  mtu: described(`At first it is ${meshDefaults.mtu}.`, optional(mtuSchema)),
  tunnel: described(
    '`none` uses plain routes, which encrypt nothing.',
    optional(literal(...tunnelKinds)),
  ),
  force: described(
    'Do it although some nodes cannot run it, or are cut off behind NAT.',
    optional(boolean()),
  ),
})

export function meshRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/mesh',
      need: { role: 'read', subject: 'cluster' },
      summary: 'Get the setting and the status of the mesh',
      answers: { 200: { shape: { name: 'Mesh', schema: statusSchema } }, ...problemAnswers(503) },
      async handle() {
        if (backend.view().meshSetting()) await backend.interests.require({ prefix: '' })
        return meshStatus(backend.view())
      },
    }),
    route({
      method: 'PUT',
      path: '/v1/mesh',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Switch the mesh on or off. Fields that are left out keep their values',
      query: copies,
      body: { name: 'MeshSwitch', schema: switchSchema },
      answers: {
        200: { shape: writtenShape },
        ...problemAnswers(400, 409, 413, 415, 422, 503, 507),
      },
      async handle({ query, body }) {
        const command = { type: 'set-mesh', ...readSwitch(body), copies: query.w ?? null } as const
        const view = backend.view()
        const needsRange = (): boolean =>
          command.isOn && command.cidr === undefined && !view.meshSetting()
        const cidr = needsRange() ? await chooseMeshRange(view) : undefined
        // The setting may have come meanwhile.
        return toWritten(await backend.request(needsRange() ? { ...command, cidr } : command))
      },
    }),
  ]
}

function readSwitch(body: unknown) {
  const { on: isOn, force: isForced, ...values } = checkBody('mesh', switchSchema, body ?? {})
  if (!isOn && Object.values(values).some((value) => value !== undefined))
    throw new RequestProblem('invalid', 'cidr, mtu and tunnel only go with "on": true')
  return { isOn, isForced, ...values }
}
