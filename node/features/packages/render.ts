/** Makes jobs from a package. */

import { type Issue, isPlainObject } from '../../../protocol/base/schema.ts'
import { normalize } from '../../../protocol/input/normalize.ts'
import { jobSchema } from '../../../protocol/records/job/job.ts'
import { type Labels, labelsOf, splitVersion } from './labels.ts'
import { type Package, PackageFailure } from './package.ts'
import { fill, type Values, valuesOf } from './values.ts'
import { jobsOf, versionOf } from './versions.ts'

export interface Rendered {
  readonly jobs: readonly { readonly [field: string]: unknown }[]
  /** The names of secrets that the jobs need. */
  readonly secrets: readonly string[]
  readonly ready: string | undefined
}

function normalized(value: unknown): unknown {
  const issues: Issue[] = []
  const job = normalize(jobSchema.json, { value, asTexts: () => value }, issues)
  if (issues[0] === undefined) return job
  throw new PackageFailure(
    `a job of the package is not valid: ${issues[0].path} ${issues[0].message}`,
  )
}

export function render(
  from: Package,
  name: string,
  given: Values,
  moreLabels: Labels = {},
): Rendered {
  const values = valuesOf(from, name, given)
  const options = Object.keys(from.options).map((option) => [option, values[option]])
  const secrets = (fill(from.secrets, values) as unknown[]).map(String)
  const chosen = versionOf(from, values.version)
  const templates = chosen ? jobsOf(from, chosen) : from.jobs
  const version = chosen ? chosen.version + splitVersion(from.version).revision : from.version
  const jobs = (fill(templates, values) as unknown[]).map(normalized).map((job) => {
    if (!isPlainObject(job) || typeof job.id !== 'string')
      throw new PackageFailure(
        `each job of ${from.package} must have fields, and a string as its id`,
      )
    const labels = labelsOf(
      job.id,
      { ...from, name, version },
      Object.fromEntries(options),
      secrets,
    )
    return {
      ...job,
      labels: { ...(job.labels as object | undefined), ...labels, ...moreLabels },
    }
  })
  const ready = from.ready === undefined ? undefined : [fill(from.ready, values)].flat().join('\n')
  return { jobs, secrets, ready }
}
