/** Jobs and records for the tests of network policies. */
import { check } from '../../../protocol/base/schema.ts'
import type { Value } from '../../../protocol/base/value.ts'
import type { PolicyRecords } from '../../../protocol/network-policy/restrictions.ts'
import { type JobSpec, jobSchema } from '../../../protocol/records/job/job.ts'

export const container = (name: string, docker: object = {}, more: object = {}) => ({
  name,
  docker: { image: 'app', ...docker },
  ...more,
})

export function jobOf(id: string, fields: object = {}): JobSpec {
  const checked = check(jobSchema, { id, tasks: [container('main')], ...fields })
  if (!checked.ok) throw new Error(JSON.stringify(checked.issues))
  return checked.value
}

export function recordsOf(bodies: { readonly [key: string]: unknown }): PolicyRecords {
  return {
    record: (key) => (key in bodies ? { body: bodies[key] as Value } : undefined),
    keys: (prefix) => Object.keys(bodies).filter((key) => key.startsWith(prefix)),
  }
}
