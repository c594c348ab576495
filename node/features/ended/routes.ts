/** The ended instances of a job. The cluster state has forgotten where they ran, so the list asks the nodes. */
import type { Backend } from '../../api/backend.ts'
import { findNode, nodeName } from '../../api/find.ts'
import { type Line, lineShape } from '../../api/lines/line.ts'
import { admitReader, elsewhere } from '../../api/logs.ts'
import { askNodes, forward, wasForwarded } from '../../api/proxy.ts'
import { pathOf } from '../../client/requests.ts'
import { name } from '../../http/parameter.ts'
import { RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { jsonLinesType, sendChunks, signalOf } from '../../http/stream.ts'
import { time } from '../../http/time-parameter.ts'
import type { EndedFiles } from './files.ts'
import { type EndedList, endedLimits, endedListSchema, endedUsageSchema } from './shapes.ts'

const need = { role: 'read', subject: 'name' } as const
const node = name('The node that ran the instance. Default: this one.')

export function endedRoutes(backend: Backend, files: EndedFiles, isOpen: () => boolean): Route[] {
  const memberOf = (named: string | undefined): string =>
    named === undefined ? backend.self : findNode(backend.view(), named).id
  const requireKept = (job: string, allocation: string): string => {
    if (files.has(job, allocation)) return allocation
    throw new RequestProblem('not-found', `the node keeps no instance ${allocation} of ${job}`)
  }
  return [
    listRoute(backend, files, isOpen),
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
        return files.usage(requireKept(params.id!, params.allocation!))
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
      handle({ params, query, request, reply }) {
        const member = memberOf(query.node)
        if (member !== backend.self) return forward(backend, member, request, reply)
        const log = files.log(requireKept(params.id!, params.allocation!))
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
      const members =
        query.node === undefined
          ? view.nodeBriefs().flatMap(({ id, state }) => (state === 'left' ? [] : id))
          : [findNode(view, query.node).id]
      const search = until === undefined ? '' : `?until=${new Date(until).toISOString()}`
      const path = `${pathOf('jobs', params.id!, 'ended')}${search}`
      const others = members.filter((member) => member !== backend.self)
      const question = { path, schema: endedListSchema, instead: 'name a node' }
      const { answers, missing } = await askNodes(backend, others, question, signalOf(reply))
      const all = members.includes(backend.self) ? [await readOwn(), ...answers] : answers
      const items = all.flatMap((each) => each.items).sort((a, b) => b.endedAt - a.endedAt)
      return {
        items: items.slice(0, endedLimits.listed),
        missing: [...missing, ...all.flatMap((each) => each.missing)],
      }
    },
  })
}

async function* matching(log: AsyncIterable<Line[]>, search: string): AsyncGenerator<Uint8Array> {
  for await (const lines of log) {
    const found = lines.filter(
      ({ stream, text }) => stream === 'notice' || text.toLowerCase().includes(search),
    )
    if (found.length > 0) yield Buffer.from(found.map((it) => `${JSON.stringify(it)}\n`).join(''))
  }
}
