/**
 * The whole state as this agent knows it, for what-ifs in the simulator and for reports of faults. Each item is a
 * line, written when the client is ready to read it, so that the state of a large cluster is never one string in
 * memory. The simulator reads `nodes`, `config` and `records` (protocol/contract/snapshot.ts). `jobs` and
 * `allocations` say the same in a form for people.
 */

import { Readable } from 'node:stream'
import { snapshotFormat, snapshotRecord } from '../../protocol/contract/snapshot.ts'
import { Slices } from '../base/slices.ts'
import { type Route, route } from '../http/route.ts'
import type { Backend } from './backend.ts'
import { jobAsList, ownAllocations } from './whole-cluster.ts'

export function snapshotRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/snapshot',
      reads: 'all',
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

export async function* writeSnapshot(backend: Backend, at: number): AsyncGenerator<string> {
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
  yield* writeList('nodes', view.nodes(), (node) => [node])
  yield* writeList('jobs', view.jobIds(), (id) =>
    jobAsList(view, id).map((job) => ({ ...job, history: view.history(id) })),
  )
  yield* writeList('allocations', view.placedJobIds(), (id) => ownAllocations(view, id))
  yield* writeList('records', view.records(), (record) => [snapshotRecord(record)])
  yield '}\n'
}

/** Items are gathered into pieces of about this many characters, since a write costs more than an item. */
const pieceLength = 32_768

async function* writeList<T>(
  name: string,
  sources: Iterable<T>,
  itemsOf: (source: T) => readonly unknown[],
): AsyncGenerator<string> {
  const slices = new Slices()
  let piece = `,\n"${name}":[`
  let before = '\n'
  for (const source of sources) {
    for (const item of itemsOf(source)) {
      piece += before + JSON.stringify(item)
      before = ',\n'
    }
    if (piece.length < pieceLength) continue
    yield piece
    piece = ''
    if (slices.isOver) await slices.pause()
  }
  yield `${piece}]`
}
