/**
 * The JSON Schema of a job as a document of its own, from which editors complete job files. It says draft 7, because
 * that is what they know best, and it uses nothing newer.
 */
import type { JsonSchema } from '../../../protocol/base/schema.ts'
import { jobSchema } from '../../../protocol/records/job/job.ts'
import { type Route, route } from '../route.ts'

export const jobFileSchema: JsonSchema = {
  $schema: 'http://json-schema.org/draft-07/schema#',
  title: 'A Starling job',
  ...jobSchema.json,
}

/** It needs no token, since an editor has none, and says nothing about the cluster. */
export const jobSchemaRoute: Route = route({
  method: 'GET',
  path: '/v1/job-schema.json',
  summary: 'The JSON Schema of a job, for editors',
  open: true,
  answers: { 200: { mediaType: 'application/json' } },
  handle: () => jobFileSchema,
})
