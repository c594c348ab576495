/** The ended instances of a job. The cluster state has forgotten where they ran, so the list asks the nodes. */

import type { Backend } from '../../api/backend.ts'
import { askEveryNode } from '../../api/every-node.ts'
import { findNode, nodeName } from '../../api/find.ts'
import { jsonWriter } from '../../api/lines/json.ts'
import { type Line, lineShape } from '../../api/lines/line.ts'
import { admitReader, elsewhere } from '../../api/logs.ts'
import { forward, wasForwarded } from '../../api/proxy.ts'
import { pathOf } from '../../client/requests.ts'
import { name } from '../../http/parameter.ts'
import { RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { jsonLinesType, sendChunks, signalOf } from '../../http/stream.ts'
import { time, timeQuery } from '../../http/time-parameter.ts'
import type { EndedFiles } from './files.ts'
import { jobUsageRoute } from './job-usage.ts'
import {
  type EndedList,
  type EndedUsage,
  endedLimits,
  endedListSchema,
  endedUsageSchema,
} from './shapes.ts'

const need = { role: 'read', subject: 'name' } as const
const node = name('The node that ran the instance. Default: this one.')

export function endedRoutes(backend: Backend, files: EndedFiles, isOpen: () => boolean): Route[] {
  const memberOf = (named: string | undefined): string =>
    named === undefined ? backend.self : findNode(backend.view(), named).id
  const requireKept = async (job: string, allocation: string): Promise<EndedUsage> => {
    const usage = files.has(job, allocation) ? await files.usage(allocation) : undefined
    // The file may have expired while it was read.
    if (usage !== undefined && files.has(job, allocation)) return usage
    throw new RequestProblem('not-found', `the node keeps no instance ${allocation} of ${job}`)
  }
  return [
    listRoute(backend, files, isOpen),
    jobUsageRoute(backend, files),
    route({
      method: 'GET',
      path: '/v1/jobs/:id/ended/:allocation/usage',
      need,
      summary: 'Get the usage of an ended instance in its last day, in millicores and MiB',
      query: { node },
      answers: { 200: { shape: { name: 'EndedUsage', schema: endedUsageSchema } }, ...elsewhere },
      handle({ params, query, request, reply }) {
        const member = memberOf(query.node)
        if (member !== backend.self) return forward(backend, member, request, reply)
        return requireKept(params.id!, params.allocation!)
      },
    }),
    route({
      method: 'GET',
      path: '/v1/jobs/:id/ended/:allocation/logs',
      need,
      summary: 'Get the log of an ended instance, as JSON lines',
      query: { node, search: name('Only lines with this text, ignoring case.') },
      answers: { 200: { mediaType: jsonLinesType, lines: lineShape }, ...elsewhere },
      endless: true,
      async handle({ params, query, request, reply }) {
        const member = memberOf(query.node)
        if (member !== backend.self) return forward(backend, member, request, reply)
        await requireKept(params.id!, params.allocation!)
        const log = files.log(params.allocation!)
        admitReader(backend, reply)
        const headers = { 'content-type': `${jsonLinesType}; charset=utf-8` }
        return sendChunks(reply, matching(log, query.search?.toLowerCase() ?? ''), true, headers)
      },
    }),
  ]
}

function listRoute(backend: Backend, files: EndedFiles, isOpen: () => boolean): Route {
  return route({
    method: 'GET',
    path: '/v1/jobs/:id/ended',
    need,
    summary: `List the newest ${endedLimits.listed} instances of a job that ended in the last seven days`,
    query: {
      node: name('Only those of this node.'),
      until: time('Only those that ended until this time.'),
    },
    answers: { 200: { shape: { name: 'EndedInstances', schema: endedListSchema } }, ...elsewhere },
    async handle({ params, query, request, reply }) {
      const view = backend.view()
      const until = query.until?.(view.time())
      const readOwn = async (): Promise<EndedList> => ({
        items: await files.list(params.id!, until ?? Infinity),
        missing: isOpen() ? [] : [{ node: nodeName(view, backend.self), reason: 'it is starting' }],
      })
      if (wasForwarded(request)) return await readOwn()
      const path = `${pathOf('jobs', params.id!, 'ended')}${timeQuery('until', until)}`
      const question = { path, schema: endedListSchema, node: query.node, readOwn }
      const { answers, missing } = await askEveryNode(backend, question, signalOf(reply))
      const items = answers.flatMap((each) => each.items).sort((a, b) => b.endedAt - a.endedAt)
      return { items: items.slice(0, endedLimits.listed), missing }
    },
  })
}

async function* matching(log: AsyncIterable<Line[]>, search: string): AsyncGenerator<Uint8Array> {
  const toJson = jsonWriter()
  for await (const lines of log) {
    const found = lines.filter(
      ({ stream, text }) => stream === 'notice' || text.toLowerCase().includes(search),
    )
    if (found.length > 0) yield Buffer.from(found.map(toJson).join(''))
  }
}
