/** Makes jobs from a package. */
import { isPlainObject } from '../../../protocol/base/schema.ts'
import { labelsOf } from './labels.ts'
import { type Package, PackageFailure } from './package.ts'
import { fill, type Values, valuesOf } from './values.ts'

export interface Rendered {
  readonly jobs: readonly { readonly [field: string]: unknown }[]
  /** The names of secrets that the jobs need. */
  readonly secrets: readonly string[]
  readonly ready: string | undefined
}

/** An environment has only texts, and an option may be a number. What has another form is left to the job's check. */
function withTextsInEnv(task: unknown): unknown {
  if (!isPlainObject(task) || !isPlainObject(task.env)) return task
  const asText = (value: unknown) => (typeof value === 'object' ? value : String(value))
  const entries = Object.entries(task.env).map(([name, value]) => [name, asText(value)])
  return { ...task, env: Object.fromEntries(entries) }
}

export function render(from: Package, name: string, given: Values): Rendered {
  const values = valuesOf(from, name, given)
  const options = Object.keys(from.options).map((option) => [option, values[option]])
  const secrets = from.secrets.map((secret) => String(fill(secret, values)))
  const jobs = (fill(from.jobs, values) as unknown[]).map((job) => {
    if (!isPlainObject(job) || typeof job.id !== 'string')
      throw new PackageFailure(
        `each job of ${from.package} must have fields, and a string as its id`,
      )
    const labels = labelsOf(job.id, { ...from, name }, Object.fromEntries(options), secrets)
    return {
      ...job,
      ...(Array.isArray(job.tasks) && { tasks: job.tasks.map(withTextsInEnv) }),
      labels: { ...(job.labels as object | undefined), ...labels },
    }
  })
  const ready = from.ready === undefined ? undefined : String(fill(from.ready, values))
  return { jobs, secrets, ready }
}
