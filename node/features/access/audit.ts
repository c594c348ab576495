/** `GET /v1/audit`: the audit logs of all nodes as one. Each agent has the requests that clients have sent to it. */
import { isPresent } from '../../../protocol/base/member-state.ts'
import { list, object, optional } from '../../../protocol/base/schema.ts'
import { isWithin } from '../../../protocol/records/job/job-id.ts'
import type { AuditEntry, AuditLog } from '../../api/auth/audit-log.ts'
import type { Backend } from '../../api/backend.ts'
import { auditAnswer } from '../../api/cluster/answers.ts'
import { findNode, nodeName } from '../../api/find.ts'
import { askNodes, type Missing, wasForwarded } from '../../api/proxy.ts'
import { anyText, whole } from '../../api/shapes.ts'
import { folder } from '../../http/folder-parameter.ts'
import { name, wholeNumber } from '../../http/parameter.ts'
import { problemAnswers } from '../../http/problem.ts'
import { objectShape, type Route, route } from '../../http/route.ts'
import { signalOf } from '../../http/stream.ts'
import { time } from '../../http/time-parameter.ts'

/** 100 nodes × 2,000 entries × 250 B are 50 MB for the agent that gathers them. */
const tailMax = 2000
const tailDefault = 100

const entrySchema = object({
  ...{ at: whole, node: anyText, who: anyText, id: optional(anyText), from: anyText },
  ...{ method: anyText, path: anyText, names: list(anyText, 8), status: whole },
})

const auditShape = objectShape('Audit', {
  items: list(entrySchema, tailMax),
  /** The nodes whose entries are not among them, and why. */
  missing: list(object({ node: anyText, reason: anyText }), 100_000),
})

export interface Audit {
  readonly items: readonly (AuditEntry & { readonly node: string })[]
  readonly missing: readonly Missing[]
}

export function auditRoute(backend: Backend, log: AuditLog): Route {
  return route({
    method: 'GET',
    path: '/v1/audit',
    need: { role: 'admin', subject: 'cluster' },
    summary: 'Get the audit log of all nodes, oldest first',
    query: {
      tail: wholeNumber(1, tailMax, `The number of recent entries. Default: ${tailDefault}.`),
      since: time('Only entries since this time.'),
      until: time('Only entries before this time.'),
      who: name('Only those of the token with this name or id.'),
      folder,
      node: name('Only requests that this node received.'),
    },
    answers: { 200: { shape: auditShape }, ...problemAnswers(404) },
    async handle({ query, request, reply }): Promise<Audit> {
      const view = backend.view()
      const { tail = tailDefault, who, folder } = query
      const [since, until] = [query.since?.(view.time()), query.until?.(view.time())]
      const isWanted = (entry: AuditEntry) =>
        entry.at >= (since ?? 0) &&
        entry.at < (until ?? Infinity) &&
        (who === undefined || entry.who === who || entry.id === who) &&
        (folder === undefined || entry.names.some((each) => isWithin(folder, each)))
      const all = view.nodes().filter(({ state }) => isPresent(state) || state === 'down')
      const asked = (query.node === undefined ? all : [findNode(view, query.node)]).map(
        ({ id }) => id,
      )
      const node = nodeName(view, backend.self)
      const own = asked.includes(backend.self) ? await log.read(isWanted, tail) : []
      const others = wasForwarded(request) ? [] : asked.filter((id) => id !== backend.self)
      const question = { path: request.url, schema: auditAnswer, instead: 'name a node' }
      const { answers, missing } = await askNodes<Audit>(backend, others, question, signalOf(reply))
      const items = [
        ...own.map((each) => ({ ...each, node })),
        ...answers.flatMap((each) => each.items),
      ]
      return { items: items.sort((a, b) => a.at - b.at).slice(-tail), missing }
    },
  })
}
