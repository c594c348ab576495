/** Makes jobs from a package. */
import { labelsOf } from './labels.ts'
import type { Package } from './package.ts'
import { fill, type Values, valuesOf } from './values.ts'

export interface Rendered {
  readonly jobs: readonly { readonly [field: string]: unknown }[]
  /** The names of secrets that the jobs need. */
  readonly secrets: readonly string[]
  readonly ready: string | undefined
}

interface Filled {
  readonly [field: string]: unknown
  readonly tasks?: readonly { readonly env?: { readonly [name: string]: unknown } }[]
}

/** An environment has only texts, and an option may be a number. */
function withTextsInEnv(job: Filled): Filled {
  const asText = (value: unknown) => (typeof value === 'object' ? value : String(value))
  const withTexts = (env: object) =>
    Object.fromEntries(Object.entries(env).map(([name, value]) => [name, asText(value)]))
  const tasks = job.tasks?.map((task) => ({
    ...task,
    ...(task.env && { env: withTexts(task.env) }),
  }))
  return { ...job, ...(tasks && { tasks }) }
}

export function render(from: Package, name: string, given: Values): Rendered {
  const values = valuesOf(from, name, given)
  const options = Object.keys(from.options).map((option) => [option, values[option]])
  const secrets = from.secrets.map((secret) => String(fill(secret, values)))
  const jobs = (fill(from.jobs, values) as Filled[]).map(withTextsInEnv).map((filled) => {
    const labels = labelsOf(
      String(filled.id),
      { ...from, name },
      Object.fromEntries(options),
      secrets,
    )
    return { ...filled, labels: { ...(filled.labels as object | undefined), ...labels } }
  })
  const ready = from.ready === undefined ? undefined : String(fill(from.ready, values))
  return { jobs, secrets, ready }
}
