/** Builds a valid task specification from a few fields. */
import { check } from '../../protocol/base/schema.ts'
import { jobSchema } from '../../protocol/records/job/job.ts'
import type { TaskSpec } from '../../protocol/records/job/task.ts'

/** As a user would write it; the defaults are the schema's. */
export function taskSpec(task: object): TaskSpec {
  const checked = check(jobSchema, { id: 'job', tasks: [{ name: 'main', ...task }] })
  if (!checked.ok) throw new Error(JSON.stringify(checked.issues))
  return checked.value.tasks[0]!
}
