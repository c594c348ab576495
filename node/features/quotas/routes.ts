/** The quotas of folders, and the switch for preemption. Only an admin of the whole cluster changes them. */

import type { IncomingHttpHeaders } from 'node:http'
import { boolean, list, object, optional, type Schema } from '../../../protocol/base/schema.ts'
import { versionOf } from '../../../protocol/commands/condition.ts'
import type { QuotaView } from '../../../protocol/contract/quota.ts'
import { quotaWarnings } from '../../../protocol/input/cpu-warnings.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { submittedQuotaSchema } from '../../../protocol/records/quota.ts'
import { viewFor } from '../../api/auth/visible.ts'
import type { Backend } from '../../api/backend.ts'
import { consistencyOf, quorumRead, quorumWrite, readByQuorum } from '../../api/consistency.ts'
import { anyText, toWritten, whole, writtenShape } from '../../api/shapes.ts'
import { asWritten } from '../../http/body.ts'
import { copies } from '../../http/parameter.ts'
import { ifMatch, ifMatchOf, ifNoneMatch, putMode } from '../../http/preconditions.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { objectShape, type Route, route } from '../../http/route.ts'

const fraction: Schema<unknown> = { json: { type: 'number' }, read: (value) => value }
const amounts = { cpu: whole, memory: whole, disk: whole, gpu: whole, instances: whole }
const someAmounts = object(
  Object.fromEntries(Object.entries(amounts).map(([name, each]) => [name, optional(each)])),
)

const quotaShape = objectShape('Quota', {
  folder: anyText,
  /** For If-Match. */
  version: anyText,
  limit: optional(someAmounts),
  share: optional(someAmounts),
  weight: optional(whole),
  maxPriority: optional(whole),
  /** What the folder and those within it take, as it counts against the limit. */
  used: object({ ...amounts, gpu: fraction }),
  /** It runs more than its share. */
  borrowing: boolean(),
})

const quotasShape = objectShape('Quotas', {
  preemption: boolean(),
  items: list(quotaShape.schema, 4096),
})

export type ShownQuota = ReturnType<typeof shown>
export interface Quotas {
  readonly preemption: boolean
  readonly items: readonly ShownQuota[]
}

function shown(quota: QuotaView, backend: Backend) {
  const { folder, limit, share, weight, maxPriority, used, isBorrowing } = quota
  const version = versionOf(backend.view().record(kinds.quota.key(folder)))
  return { folder, version, limit, share, weight, maxPriority, used, borrowing: isBorrowing }
}

const written = { 200: { shape: writtenShape }, ...problemAnswers(422, 503, 507) }
const withBody = { ...written, ...problemAnswers(400, 413, 415) }
const switchSchema = object({ on: boolean() })

export function quotaRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/quotas',
      need: { role: 'read', subject: 'own' },
      summary: 'List quotas with their usage, and whether preemption is enabled',
      answers: { 200: { shape: quotasShape } },
      handle({ request }): Quotas {
        const { isPreempting, quotas } = viewFor(backend, request).quotas()
        return { preemption: isPreempting, items: quotas.map((quota) => shown(quota, backend)) }
      },
    }),
    route({
      method: 'GET',
      path: '/v1/quotas/:name',
      need: { role: 'read', subject: 'own' },
      summary: 'Get the quota of a folder. The ETag is its version, for If-Match',
      query: quorumRead,
      answers: { 200: { shape: quotaShape }, ...problemAnswers(404, 503) },
      async handle({ params, query, request, reply }) {
        const key = kinds.quota.key(params.name!)
        if (query.quorum) await readByQuorum(backend, key)
        const { quotas } = viewFor(backend, request).quotas()
        const quota = quotas.find(({ folder }) => folder === params.name)
        if (quota === undefined) throw new RequestProblem('not-found', `no quota of ${params.name}`)
        reply.header('etag', `"${versionOf(backend.view().record(key))}"`)
        return shown(quota, backend)
      },
    }),
    ...writingRoutes(backend),
  ]
}

function writingRoutes(backend: Backend): Route[] {
  const set = async (
    folder: string,
    quota: unknown,
    query: Parameters<typeof consistencyOf>[0],
    headers: IncomingHttpHeaders,
  ) => {
    const condition = { mode: putMode(headers, 'upsert'), ifMatch: ifMatchOf(headers) }
    const terms = { ...condition, ...consistencyOf(query) }
    const done = toWritten(await backend.request({ type: 'set-quota', folder, quota, ...terms }))
    const warnings = quotaWarnings(quota)
    return warnings.length === 0 ? done : { ...done, warnings }
  }
  return [
    route({
      method: 'PUT',
      path: '/v1/quotas/:name',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Replace the quota of a folder. A lower limit stops no running instance',
      query: quorumWrite,
      headers: { ...ifMatch, ...ifNoneMatch },
      body: {
        name: 'QuotaSpec',
        schema: submittedQuotaSchema,
        normalize: asWritten('quota', submittedQuotaSchema),
      },
      answers: { ...withBody, ...problemAnswers(404, 409) },
      handle({ params, query, body, request }) {
        if (body === undefined || body === null)
          throw new RequestProblem('malformed', 'the body is empty')
        return set(params.name!, body, query, request.headers)
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/quotas/:name',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Delete the quota of a folder',
      query: quorumWrite,
      headers: ifMatch,
      answers: { ...written, ...problemAnswers(404, 409) },
      handle: ({ params, query, request }) => set(params.name!, null, query, request.headers),
    }),
    route({
      method: 'PUT',
      path: '/v1/preemption',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Enable or disable preemption',
      query: copies,
      body: { name: 'PreemptionSwitch', schema: switchSchema },
      answers: withBody,
      async handle({ query, body }) {
        const { on: isOn } = (body ?? {}) as { on?: unknown }
        if (typeof isOn !== 'boolean')
          throw new RequestProblem('invalid', 'the body has to be {"on": true} or {"on": false}')
        const command = { type: 'set-preemption', isOn, copies: query.w ?? null } as const
        return toWritten(await backend.request(command))
      },
    }),
  ]
}
