/**
 * What would happen to the cluster if nodes were lost or added, or jobs changed. The simulator runs the same members
 * with the same records, and nothing happens to the real ones.
 */
import { unknownNames } from '../../../protocol/contract/named-in-changes.ts'
import { type WhatIf, whatIfSchema } from '../../../protocol/contract/what-if.ts'
import type { Backend } from '../../api/backend.ts'
import { writeSnapshot } from '../../api/snapshot.ts'
import { asWritten, checkBody } from '../../http/body.ts'
import { bodyOf, problemAnswers, RequestProblem } from '../../http/problem.ts'
import { type Route, route, type Shape } from '../../http/route.ts'
import { jsonLinesType, sendChunks, signalOf } from '../../http/stream.ts'
import { predictionLineShape } from './shapes.ts'
import { predicted } from './simulator.ts'

const whatIfShape: Shape = {
  name: 'WhatIf',
  schema: whatIfSchema,
  normalize: asWritten('what-if', whatIfSchema),
}
const path = '/v1/what-if'

export function whatIfRoutes(backend: Backend): Route[] {
  let isBusy = false
  return [
    route({
      method: 'POST',
      path,
      reads: 'all',
      need: { role: 'read', subject: 'cluster' },
      summary:
        'Predict the effect of changes. JSON lines report progress, and the last one has the result or an error',
      body: whatIfShape,
      answers: {
        200: { mediaType: jsonLinesType, lines: predictionLineShape },
        ...problemAnswers(400, 422, 503, 507),
      },
      endless: true,
      async handle({ body, reply }) {
        const whatIf = readWhatIf(backend, body)
        if (isBusy) throw new RequestProblem('overloaded', busy)
        isBusy = true
        const { directory } = backend
        const snapshot = writeSnapshot(backend, backend.view().time())
        const signal = signalOf(reply)
        const lines = withProblem(predicted({ directory, snapshot, whatIf, signal }))
        try {
          return await sendChunks(reply, lines, false, { 'content-type': jsonLinesType })
        } finally {
          isBusy = false
        }
      },
    }),
  ]
}

const busy =
  'this agent is already running a prediction; ask another agent, or try again in a few seconds'

/** Once lines have been sent, a problem is the last of them. */
async function* withProblem(lines: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let isBegun = false
  try {
    for await (const chunk of lines) {
      isBegun = true
      yield chunk
    }
  } catch (error) {
    if (!isBegun || !(error instanceof RequestProblem)) throw error
    yield Buffer.from(`{"problem":${bodyOf(error, path)}}\n`)
  }
}

function readWhatIf(backend: Backend, body: unknown): WhatIf {
  const whatIf = checkBody('what-if', whatIfSchema, body)
  const view = backend.view()
  const nodes = view
    .nodes()
    .filter(({ state }) => state === 'alive' || state === 'suspect')
    .map(({ id, body: node }) => [node?.name ?? id, id])
  const present = { nodes, jobs: [...view.jobIds()], place: 'the cluster' }
  const issues = unknownNames(whatIf.changes, present)
  if (issues.length > 0) throw new RequestProblem('invalid', 'the what-if is not valid', { issues })
  return whatIf
}
