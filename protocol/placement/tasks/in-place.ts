/** With `docker.inPlace`, a new image replaces one container, and its allocation goes on. */

import type { JobSpec } from '../../records/job/job.ts'
import type { Reason } from '../../records/reasons.ts'
import type { TaskRun } from './task-state.ts'

export function withImageOf(job: JobSpec, run: TaskRun): TaskRun {
  const spec = job.tasks.find(({ name }) => name === run.status.name)
  if (!spec?.docker?.inPlace || spec.docker.image === run.spec?.docker?.image) return run
  // The failures of the old image do not delay the new one.
  return { ...run, spec, retryAt: null, failedAt: [], pullFailures: 0 }
}

/** Why the task has to start again with another image. */
export function changedImage({
  spec,
  status,
}: Pick<TaskRun, 'spec' | 'status'>): Reason | undefined {
  const image = spec?.docker?.image
  if (status.imageName === undefined || image === undefined || image === status.imageName)
    return undefined
  return { code: 'image-changed', message: `restarted with the image ${image}` }
}
