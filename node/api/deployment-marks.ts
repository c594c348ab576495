/** The deployments that a usage graph marks. */
import { type Infer, list, object } from '../../protocol/base/schema.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { anyText, whole } from './shapes.ts'

const marksMax = 50
const markSchema = object({ job: anyText, version: anyText, at: whole })

export const deploymentMarksSchema = list(markSchema, marksMax)

export type DeploymentMark = Infer<typeof markSchema>

/** Returns the latest deployments of these jobs, the oldest first. */
export function deploymentMarks(
  view: ClusterView,
  jobs: readonly string[],
  since: number,
): DeploymentMark[] {
  return [...new Set(jobs)]
    .flatMap((job) => view.deployments(job))
    .map(({ job, version, submittedAt: at }) => ({ job, version, at }))
    .filter(({ at }) => at >= since)
    .sort((a, b) => a.at - b.at)
    .slice(-marksMax)
}
