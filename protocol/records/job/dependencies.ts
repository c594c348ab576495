/**
 * What has to be true of other jobs before a job begins. A record names jobs by their whole ids. They count only for
 * the beginning: what runs already is not stopped, and is replaced without them.
 */
import {
  described,
  type Infer,
  list,
  literal,
  object,
  type Schema,
  withDefault,
} from '../../base/schema.ts'
import { jobIdSchema } from './job-id.ts'

export const jobsMax = 32

export const needsSchema = list(jobIdSchema, jobsMax, 1)

const afterFields = object({
  jobs: described('The batch jobs to wait for.', list(jobIdSchema, jobsMax, 1), [
    'import',
    'clean',
  ]),
  when: described(
    'The required outcome of those jobs.',
    withDefault(literal('all-succeeded', 'any-succeeded', 'any-failed'), 'all-succeeded'),
  ),
})

export type After = Infer<typeof afterFields>

/** People write only the jobs, as in `needs`. */
export const afterSchema: Schema<After> = {
  ...afterFields,
  read(value, path, issues) {
    if (typeof value !== 'string' && !Array.isArray(value))
      return afterFields.read(value, path, issues)
    issues.push({
      path,
      message: `must be an object: write { jobs: [${[value].flat().join(', ')}] }`,
    })
    return { jobs: [], when: 'all-succeeded' }
  },
}

/** The jobs that this one waits for, once or each time that it runs. */
export function awaitedBy({
  needs = [],
  after,
  schedule,
}: {
  readonly needs?: readonly string[] | undefined
  readonly after?: After | undefined
  readonly schedule?: { readonly after?: readonly string[] | undefined } | undefined
}): readonly string[] {
  if (after === undefined && schedule?.after === undefined) return needs
  return [...needs, ...(after?.jobs ?? []), ...(schedule?.after ?? [])]
}
