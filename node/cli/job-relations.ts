/** Resolves and checks the dependencies among jobs that are submitted together. An agent sees only one at a time. */
import { possibleSiblings, withSiblings } from '../../protocol/input/siblings.ts'
import { cycleOf, relationIssues } from '../../protocol/placement/job/dependencies.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'
import type { BriefJob } from '../api/jobs.ts'
import type { Client } from '../client/client.ts'
import { Refusal } from '../client/failure.ts'
import { placed, type WrittenJob } from './job-file.ts'

/** Without a client, only the given jobs exist. */
export async function resolveSiblings(
  jobs: readonly WrittenJob[],
  client?: Client,
): Promise<readonly WrittenJob[]> {
  const names = new Set(jobs.flatMap(({ job }) => [...possibleSiblings(job.id, job).keys()]))
  if (names.size === 0) return jobs
  const held = (await client?.list<BriefJob>('/v1/jobs', { brief: true })) ?? []
  const ids = new Set([...held.map(({ id }) => id), ...jobs.map(({ job }) => job.id)])
  // A named top-level job goes first. Otherwise the agent would miss it, and take the one in the folder.
  const rank = ({ job }: WrittenJob): number => (names.has(job.id as string) ? 0 : 1)
  return jobs
    .map((each) => ({ ...each, job: withSiblings(each.job.id, each.job, (id) => ids.has(id)) }))
    .sort((a, b) => rank(a) - rank(b))
}

/** Each job must be valid by itself. `held` are those of the cluster. */
export function checkRelations(jobs: readonly WrittenJob[], held: readonly JobSpec[]): void {
  const given = jobs.map(({ job }) => job as unknown as JobSpec)
  const specs = new Map([...held, ...given].map((spec) => [spec.id, spec]))
  const jobOf = (id: string): JobSpec | undefined => specs.get(id)
  for (const [i, spec] of given.entries()) {
    const cycle = cycleOf(spec, jobOf)
    if (cycle !== undefined)
      throw placed(jobs[i]!.source, new Refusal(`the job would wait for itself: ${cycle}`, []))
    const issues = relationIssues(spec, jobOf)
    if (issues.length > 0)
      throw placed(jobs[i]!.source, new Refusal('the job is not valid', issues))
  }
}
