/** Translates a body as the door does, without a cluster. */
import { read } from '../../../../node/compat/dcos/http/call.ts'
import { type App, appUpdateSchema } from '../../../../node/compat/dcos/schema/app.ts'
import { updatedApp } from '../../../../node/compat/dcos/schema/app-update.ts'
import { changedJob } from '../../../../node/compat/dcos/translate/change.ts'
import type { Dialect } from '../../../../node/compat/dcos/translate/dialect.ts'
import { check } from '../../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'

export const digest = 'a'.repeat(64)

export function appOf(body: object, before?: App): App {
  return updatedApp('shop/web', read(appUpdateSchema, body).value, before)
}

export function jobOf(written: object): JobSpec {
  const checked = check(submittedJobSchema, written)
  if (!checked.ok) throw new Error(JSON.stringify(checked.issues))
  return checked.value
}

interface Earlier<T> {
  readonly before?: T
  readonly held?: JobSpec
  readonly needs?: string[]
}

/** The notes are their paths, those of refusals with a `!` before them. A job that is not refused has to be valid. */
export function translated<T extends object>(
  dialect: Dialect<T>,
  definition: T,
  { before, held, needs = [] }: Earlier<T> = {},
) {
  const { job, notes } = changedJob(dialect, before, definition, {
    ...{ id: 'shop/web', held, needs },
    digestOf: (uri) => (uri.startsWith('http') ? digest : undefined),
    nameOfHost: (host) => (host === 'n1.example' ? 'n1' : host),
  })
  const isRefused = notes.some(({ isRefusal }) => isRefusal)
  const paths = notes.map(({ path, isRefusal }) => (isRefusal ? `!${path}` : path))
  return { job: isRefused ? undefined : jobOf(job), notes: paths }
}

/** `path` is like `tasks.0.env`. */
export function at(value: unknown, path: string): unknown {
  return path.split('.').reduce((inner, key) => Object(inner)[key], value)
}
