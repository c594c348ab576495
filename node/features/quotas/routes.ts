/** The quotas of folders, and the switch for preemption. Only an admin of the whole cluster changes them. */
import { boolean, list, object, optional, type Schema } from '../../../protocol/base/schema.ts'
import type { QuotaView } from '../../../protocol/contract/quota.ts'
import { submittedQuotaSchema } from '../../../protocol/records/quota.ts'
import { viewFor } from '../../api/auth/visible.ts'
import type { Backend } from '../../api/backend.ts'
import { anyText, toWritten, whole, writtenShape } from '../../api/shapes.ts'
import { copies } from '../../http/parameter.ts'
import { problemShape, RequestProblem } from '../../http/problem.ts'
import { type Route, route, type Shape } from '../../http/route.ts'

const fraction: Schema<unknown> = { json: { type: 'number' }, read: (value) => value }
const amounts = { cpu: whole, memory: whole, disk: whole, gpu: whole, instances: whole }
const someAmounts = object(
  Object.fromEntries(Object.entries(amounts).map(([name, each]) => [name, optional(each)])),
)

const quotaShape: Shape = {
  name: 'Quota',
  schema: object({
    folder: anyText,
    ...{ limit: optional(someAmounts), share: optional(someAmounts) },
    ...{ weight: optional(whole), maxPriority: optional(whole) },
    /** What the folder and those within it take, as it counts against the limit. */
    used: object({ ...amounts, gpu: fraction }),
    /** It runs more than its share. */
    borrowing: boolean(),
  }),
}

const quotasShape: Shape = {
  name: 'Quotas',
  schema: object({ preemption: boolean(), items: list(quotaShape.schema, 4096) }),
}

export type ShownQuota = ReturnType<typeof shown>
export interface Quotas {
  readonly preemption: boolean
  readonly items: readonly ShownQuota[]
}

function shown({ folder, limit, share, weight, maxPriority, used, isBorrowing }: QuotaView) {
  return { folder, limit, share, weight, maxPriority, used, borrowing: isBorrowing }
}

const problem = { shape: problemShape }
const written = { 200: { shape: writtenShape }, 422: problem, 503: problem, 507: problem }
const withBody = { ...written, 400: problem, 413: problem, 415: problem }
const switchSchema = object({ on: boolean() })

export function quotaRoutes(backend: Backend): Route[] {
  const set = async (folder: string, quota: unknown, w: number | undefined) =>
    toWritten(await backend.request({ type: 'set-quota', folder, quota, copies: w ?? null }))
  return [
    route({
      method: 'GET',
      path: '/v1/quotas',
      need: { role: 'read', subject: 'own' },
      summary: 'List quotas with their usage, and whether preemption is enabled',
      answers: { 200: { shape: quotasShape } },
      handle({ request }): Quotas {
        const { isPreempting, quotas } = viewFor(backend, request).quotas()
        return { preemption: isPreempting, items: quotas.map(shown) }
      },
    }),
    route({
      method: 'PUT',
      path: '/v1/quotas/:name',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Replace the quota of a folder. A lower limit stops no running instance',
      query: copies,
      body: { name: 'QuotaSpec', schema: submittedQuotaSchema },
      answers: withBody,
      handle({ params, query, body }) {
        if (body === undefined || body === null)
          throw new RequestProblem('malformed', 'the body is empty')
        return set(params.name!, body, query.w)
      },
    }),
    route({
      method: 'DELETE',
      path: '/v1/quotas/:name',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Delete the quota of a folder',
      query: copies,
      answers: { ...written, 404: problem },
      handle: ({ params, query }) => set(params.name!, null, query.w),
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
