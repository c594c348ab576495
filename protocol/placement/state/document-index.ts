/** Finds the jobs that use a secret or a variable, by the key of its record. */
import { kinds } from '../../records/kinds.ts'
import { newestVersionOf } from '../job/deployment.ts'
import { secretsOf, variablesOf } from '../job/documents.ts'
import type { Job } from '../job/job.ts'
import { byTerms } from './job-index.ts'

/** It covers the version that runs, the newest one, and the settings of the last healthy one. */
export const byDocument = byTerms((job: Job): string[] => [
  ...keysOf(job.spec),
  ...keysOf(newestVersionOf(job).spec),
  ...Object.keys(job.proven?.settings?.values ?? {}),
])

function keysOf(spec: Job['spec']): string[] {
  return [
    ...secretsOf(spec).map((name) => kinds.secret.key(name)),
    ...variablesOf(spec).map((name) => kinds.variable.key(name)),
  ]
}
