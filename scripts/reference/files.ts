/** The generated files, by their paths in the checkout. A test checks that they are up to date. */

import { jobFileFields, jobFileSchema } from '../../node/http/job-file/schema.ts'
import { agentReference } from './agent-reference.ts'
import { apiReference, openApiOfAgent } from './api-reference.ts'
import { apiTypes } from './api-types.ts'
import { cliReference } from './cli-reference.ts'
import { codesReference } from './codes-reference.ts'
import { jobReference } from './job-reference.ts'
import { kubernetesFieldsReference } from './kubernetes-reference.ts'
import { limitsReference } from './limits-reference.ts'

export const generatedFiles: { readonly [path: string]: () => string | Promise<string> } = {
  'docs/reference/job.md': () => jobReference(jobFileFields),
  'docs/reference/cli.md': cliReference,
  'docs/reference/agent.md': agentReference,
  'docs/reference/http-api.md': apiReference,
  'docs/reference/api-types.d.ts': async () => apiTypes(await openApiOfAgent()),
  'docs/reference/codes.md': codesReference,
  'docs/reference/kubernetes-fields.md': kubernetesFieldsReference,
  'docs/reference/limits.md': limitsReference,
  'node/job.schema.json': () => `${JSON.stringify(jobFileSchema, null, 2)}\n`,
}
