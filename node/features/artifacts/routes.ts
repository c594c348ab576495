/** Files that tasks need: what this node keeps of them, and how agents get them from each other. */

import { Readable } from 'node:stream'
import { limits } from '../../../protocol/base/limits.ts'
import {
  type Infer,
  integer,
  literal,
  object,
  optional,
  text,
} from '../../../protocol/base/schema.ts'
import { digestSchema, sourceSchema } from '../../../protocol/records/job/artifact.ts'
import { FilesFailure } from '../../base/archive/failure.ts'
import { fileType, uploadIn } from '../../http/archive.ts'
import { checkBody } from '../../http/body.ts'
import { copies } from '../../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { objectShape, type Route, route } from '../../http/route.ts'
import { sendChunks, signalOf } from '../../http/stream.ts'
import type { Artifacts } from './artifacts.ts'
import { behindHeader, insteadHeader, problemHeader, sizeHeader } from './peers.ts'
import { ArtifactFailure, type ArtifactProblem } from './sources/failure.ts'
import { Uploads } from './uploads.ts'

const fetchShape = objectShape('ArtifactFetch', {
  /** Where the file comes from, as a job names it. A file that was pushed has no source. */
  source: optional(sourceSchema),
  /**
   * What the node may do if it does not have the file. `kept`: nothing. `source`: download it. `anywhere`: also ask
   * other nodes.
   */
  effort: literal('kept', 'source', 'anywhere'),
  /** The id of the node that asks. It may be sent to another one. */
  asker: optional(text({ max: limits.memberIdLength })),
})

const keptShape = objectShape('KeptArtifact', {
  sha256: digestSchema,
  /** How many nodes have it. */
  copies: integer(1, 100_000),
})

export type KeptArtifact = Infer<typeof keptShape.schema>

const copiesWanted = 2

export function artifactRoutes(artifacts: Artifacts): Route[] {
  const uploads = new Uploads()
  return [
    route({
      method: 'PUT',
      path: '/v1/artifacts/:sha256',
      need: { role: 'deploy', subject: 'shared' },
      summary: 'Upload an artifact. Tasks refer to it by its SHA-256',
      query: copies,
      upload: fileType,
      answers: { 200: { shape: keptShape }, ...problemAnswers(415, 422, 507) },
      endless: true,
      async handle({ params, query, request, reply }): Promise<KeptArtifact> {
        const { sha256 } = digestIn(params)
        const upload = uploadIn(request, reply, fileType)
        // If the request itself were destroyed, the client would not hear why.
        const content = Readable.from(upload.iterator({ destroyOnReturn: false }))
        const length = Number(request.headers['content-length'])
        const size = Number.isSafeInteger(length) ? length : undefined
        await artifacts.accept(sha256, { size, content, from: 'the client' }).catch(explain)
        return { sha256, copies: await artifacts.spread(sha256, query.w ?? copiesWanted) }
      },
    }),
    route({
      method: 'POST',
      path: '/v1/artifacts/:sha256/fetch',
      need: { role: 'operate', subject: 'cluster' },
      summary: 'Download an artifact. The node fetches and streams it if it has no copy',
      body: fetchShape,
      answers: { 200: { mediaType: fileType }, ...problemAnswers(404, 422, 502, 507) },
      endless: true,
      async handle({ params, body, request, reply }) {
        const { source, effort, asker } = checkBody('fetch', fetchShape.schema, body)
        const { sha256 } = digestIn(params)
        const signal = signalOf(reply)
        const other = asker && uploads.admit(sha256, asker, signal)
        if (other) return reply.code(503).header(insteadHeader, other).send()
        const { size, behind, content } = await artifacts
          .supply({ sha256, source, behind: behindIn(request.headers) }, effort, signal)
          .catch(explain)
        const headers = {
          'content-type': fileType,
          ...(size !== undefined && { [sizeHeader]: `${size}` }),
          ...(behind && { [behindHeader]: `${behind}` }),
        }
        return await sendChunks(reply, content, true, headers)
      },
    }),
  ]
}

function digestIn(params: { readonly [name: string]: string }): { sha256: string } {
  return checkBody('path', object({ sha256: digestSchema }), params)
}

function behindIn(headers: { readonly [name: string]: unknown }): number {
  const behind = Number(headers[behindHeader] ?? 0)
  return Number.isSafeInteger(behind) && behind > 0 ? behind : 0
}

const codes = {
  'artifact-missing': 'not-found',
  'artifact-changed': 'invalid',
  'artifact-unreachable': 'unreachable',
} as const satisfies { [problem in ArtifactProblem]: string }

function explain(error: unknown): never {
  if ((error as Error).name === 'AbortError')
    throw new RequestProblem('unreachable', 'the client that requested the file has disconnected')
  if (error instanceof FilesFailure) throw new RequestProblem('storage-failed', error.message)
  if (!(error instanceof ArtifactFailure)) throw error
  const headers = { [problemHeader]: error.code }
  throw new RequestProblem(codes[error.code as ArtifactProblem], error.message, { headers })
}
