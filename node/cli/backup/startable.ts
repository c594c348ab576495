/** Prepares the jobs of a backup so that those which ran when it was taken start again. */
import { check } from '../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../protocol/placement/job/submission.ts'
import { hasOnlyRuns, type JobSpec } from '../../../protocol/records/job/job.ts'
import type { JobItem, Restorable } from '../../features/backup/state/items.ts'

export interface Startable {
  readonly item: Restorable
  /** How it differs from the newest version in the backup, and what it still waits for. */
  readonly notes: readonly string[]
}

export interface Surroundings {
  /** All jobs of the backup, by name. */
  readonly saved: ReadonlyMap<string, JobItem>
  /** The state of a job in the cluster, if it exists. */
  stateOf(job: string): Promise<string | undefined>
  readonly newest: boolean
  readonly batches: boolean
}

export async function startable(item: Restorable, around: Surroundings): Promise<Startable> {
  if (item.kind !== 'job') return { item, notes: [] }
  if (lacksCount(item)) {
    const fixed = await startable(
      { ...item, spec: { ...(item.spec as JobSpec), count: 1 } },
      around,
    )
    const note =
      `${item.name} gets the count 1, because the backup has 0. ` +
      'Submit its file again if its runs need another count'
    return { item: fixed.item, notes: [...fixed.notes, note] }
  }
  const { stable, isWaiting, ...job } = item
  const version = around.newest || stable === undefined ? job : { ...job, ...stable }
  const notes =
    version === job
      ? []
      : [
          `${job.name} has its last stable version. --newest restores that of its unfinished rollout instead`,
        ]
  // The agent says what is wrong with an invalid job.
  if (job.runsOnce || !check(submittedJobSchema, version.spec).ok) return { item: version, notes }
  const { after, needs = [], ...spec } = version.spec as JobSpec
  const unmet: string[] = []
  for (const id of after?.jobs ?? []) if ((await around.stateOf(id)) !== 'complete') unmet.push(id)
  const gone: string[] = []
  for (const id of needs)
    if (!starts(around.saved.get(id)) && !(await around.stateOf(id))) gone.push(id)
  const awaited = [...unmet, ...gone].join(', ')
  if (awaited === '') return { item: version, notes }
  if (isWaiting) {
    const advice = unmet.length > 0 && !around.batches ? '. --batches submits batch jobs' : ''
    return {
      item: version,
      notes: [...notes, `${job.name} had not started, and waits for ${awaited}${advice}`],
    }
  }
  const needed = needs.filter((id) => !gone.includes(id))
  const free = {
    ...spec,
    ...(after && unmet.length === 0 && { after }),
    ...(needed.length > 0 && { needs: needed }),
  }
  return {
    item: { ...version, spec: free },
    notes: [...notes, `${job.name} had started, so it no longer waits for ${awaited}`],
  }
}

/** Releases before 0.3.0 saved scheduled and parameterized jobs with the count 0, with which no run starts. */
function lacksCount(job: JobItem): boolean {
  const spec = job.spec as Partial<JobSpec> | null
  return spec?.count === 0 && hasOnlyRuns(spec)
}

function starts(job: JobItem | undefined): boolean {
  if (job === undefined || job.runsOnce) return false
  const spec = job.spec as Partial<JobSpec> | null
  return spec?.type === 'system' || spec?.count !== 0
}
