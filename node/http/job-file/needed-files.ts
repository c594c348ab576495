/** Which files a node has to get for a job. The console uses this, too. */
import type { ArtifactSpec } from '../../../protocol/records/job/artifact.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'

/** An image counts as a file that is not unpacked. */
export function filesNeededBy({ tasks }: Pick<JobSpec, 'tasks'>): ArtifactSpec[] {
  return tasks.flatMap(({ artifacts = [], docker }) => [
    ...artifacts,
    ...(docker?.archive ? [{ sha256: docker.archive, destination: 'image' }] : []),
  ])
}
