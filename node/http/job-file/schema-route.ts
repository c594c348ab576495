/** Serves the JSON Schema of a job, which is built for the first request. */
import { type Route, route } from '../route.ts'
import { jobFileSchema } from './schema.ts'

/** It needs no token, since an editor has none, and says nothing about the cluster. */
export const jobSchemaRoute: Route = route({
  method: 'GET',
  path: '/v1/job-schema.json',
  summary: 'The JSON Schema of a job, for editors',
  open: true,
  answers: { 200: { mediaType: 'application/json' } },
  handle: () => jobFileSchema,
})
