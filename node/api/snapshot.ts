/**
 * The whole state as this agent knows it, for what-ifs in the simulator and for reports of faults. Each item is a
 * line, written when the client is ready to read it, so that the state of a large cluster is never one string in
 * memory. The simulator reads `nodes`, `config` and `records` (protocol/contract/snapshot.ts). `jobs` and
 * `allocations` say the same in a form for people.
 */
import { Readable } from 'node:stream'
import { snapshotFormat, snapshotRecord } from '../../protocol/contract/snapshot.ts'
import { type Route, route } from '../http/route.ts'
import type { Backend } from './backend.ts'

export function snapshotRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/snapshot',
      need: { role: 'admin', subject: 'cluster' },
      isAudited: true,
      summary: 'Get the whole state: nodes, jobs with their history, allocations and all records',
      answers: { 200: { mediaType: 'application/json' } },
      endless: true,
      handle({ reply }) {
        reply.type('application/json; charset=utf-8')
        return reply.send(Readable.from(writeSnapshot(backend, backend.view().time())))
      },
    }),
  ]
}

export function* writeSnapshot(backend: Backend, at: number): Generator<string> {
  const view = backend.view()
  const head = {
    format: snapshotFormat,
    at,
    self: backend.self,
    version: backend.version,
    digest: view.digest(),
    counts: view.counts(),
    config: backend.config,
  }
  yield JSON.stringify(head).slice(0, -1)
  yield* writeList('nodes', view.nodes())
  yield* writeList(
    'jobs',
    view.jobs().map((job) => ({ ...job, history: view.history(job.id) })),
  )
  yield* writeList('allocations', view.allocations())
  yield* writeList('records', view.records(), snapshotRecord)
  yield '}\n'
}

/** Items are gathered into pieces of about this many characters, since a write costs more than an item. */
const pieceLength = 32_768

function* writeList<T>(
  name: string,
  items: Iterable<T>,
  written: (item: T) => unknown = (item) => item,
): Generator<string> {
  let piece = `,\n"${name}":[`
  let before = '\n'
  for (const item of items) {
    piece += before + JSON.stringify(written(item))
    before = ',\n'
    if (piece.length < pieceLength) continue
    yield piece
    piece = ''
  }
  yield `${piece}]`
}
