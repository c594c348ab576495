/** Copies of files, from and to running tasks. They are tar archives, and come from the node that runs the task. */

import { list } from '../../protocol/base/schema.ts'
import type { FilesReport } from '../base/archive/task.ts'
import { httpLimits } from '../base/limits.ts'
import { archiveType, uploadIn } from '../http/archive.ts'
import { filePath, name, oneOf } from '../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../http/problem.ts'
import { objectShape, type Route, route } from '../http/route.ts'
import { sendChunks } from '../http/stream.ts'
import { RuntimeFailure } from '../tasks/runtime/runtime.ts'
import type { Backend } from './backend.ts'
import { findAllocation, findTask } from './find.ts'
import { elsewhere, explain } from './logs.ts'
import { forward, forwardArchive } from './proxy.ts'
import { anyText, whole } from './shapes.ts'

/** Comes behind the archive, and says what is missing in it: the JSON of a report, in base64. */
export const reportTrailer = 'x-starling-left-out'

const reportShape = objectShape('CopyReport', {
  /** How many files could not be copied. */
  leftOut: whole,
  /** The first of them, with the reasons. */
  left: list(anyText, 64),
})

const query = {
  path: filePath(
    'The file or directory, relative to the task directory. Default: the task directory.',
  ),
  task: name('Default: the first task.'),
}

const problems = {
  ...elsewhere,
  ...problemAnswers(400, 403, 415, 422, 507),
}

/** A process has to start first, or a busy engine has to find the file. */
const forwarding = { headers: ['trailer'], timeoutMs: 60_000 }

export function fileRoutes(backend: Backend): Route[] {
  let copies = 0
  const admit = (): void => {
    if (copies >= httpLimits.copies) {
      const detail = `${copies} file copies to or from tasks are already in progress on this node; try again later`
      throw new RequestProblem('overloaded', detail)
    }
    copies++
  }
  return [
    route({
      method: 'GET',
      path: '/v1/allocations/:id/files',
      need: { role: 'operate', subject: 'inside' },
      summary: `Download a path of a running task as a tar archive. ${reportTrailer} names omitted files`,
      query,
      answers: { 200: { mediaType: archiveType }, ...problems },
      endless: true,
      handle({ params, query: { path = '.', task }, request, reply }) {
        const { member, body } = findAllocation(backend.view(), params.id!)
        if (member !== backend.self) return forward(backend, member, request, reply, forwarding)
        const ref = { allocation: body.id, task: findTask(backend.view(), body, task) }
        const onReport = (report: FilesReport) => {
          const said = Buffer.from(JSON.stringify(report)).toString('base64')
          if (report.leftOut > 0) reply.raw.addTrailers({ [reportTrailer]: said })
        }
        admit()
        reply.raw.once('close', () => copies--)
        const headers = { 'content-type': archiveType, trailer: reportTrailer }
        const chunks = backend.copyFrom(ref, { path, onReport })
        return sendChunks(reply, chunks, false, headers).catch(explainCopy)
      },
    }),
    route({
      method: 'PUT',
      path: '/v1/allocations/:id/files',
      need: { role: 'operate', subject: 'inside' },
      summary: 'Extract a tar archive into a running task',
      query: {
        ...query,
        as: oneOf(
          ['cp', 'into'],
          '`into`: the path is a directory, and all of the archive goes there, which is the default. ' +
            '`cp`: the one file or directory of the archive goes where `cp -r` would put it.',
        ),
      },
      upload: archiveType,
      answers: { 200: { shape: reportShape }, ...problems },
      endless: true,
      async handle({ params, query: { path = '.', task, as = 'into' }, request, reply }) {
        const { member, body } = findAllocation(backend.view(), params.id!)
        if (member !== backend.self) return forwardArchive(backend, member, request, reply)
        const ref = { allocation: body.id, task: findTask(backend.view(), body, task) }
        const archive = uploadIn(request, reply, archiveType)
        admit()
        return await backend
          .copyTo(ref, { path, as, archive })
          .catch(explainCopy)
          .finally(() => copies--)
      },
    }),
  ]
}

const codes = {
  'file-missing': 'not-found',
  'file-refused': 'not-permitted',
  'policy-refused': 'not-permitted',
  'disk-full': 'storage-failed',
  'copy-impossible': 'invalid',
} as const

function explainCopy(error: unknown): never {
  if (!(error instanceof RuntimeFailure) || !Object.hasOwn(codes, error.code)) return explain(error)
  throw new RequestProblem(codes[error.code as keyof typeof codes], error.message)
}
