/** The records by which a host decides about a slot. They come with the request, and gossip brings the others. */
import type { JobId } from '../../base/id.ts'
import { kinds } from '../../records/kinds.ts'
import type { Job } from '../job/job.ts'
import { scheduleOfRun } from '../job/scheduled-run.ts'
import { newestSettings } from '../job/settings.ts'
import type { PlacementContext } from './context.ts'

const toldOfJobs = [kinds.spec, kinds.count, kinds.scale, kinds.proven, kinds.outcomes]
const toldOfRuns = [kinds.spec, kinds.runs]
/** A request has room for so many. */
const toldMax = 7

export function toldRecords(
  id: JobId,
  job: Job | undefined,
  context: PlacementContext,
  recordOf: (key: string) => unknown,
): unknown[] {
  const schedule = scheduleOfRun(id)
  const told = schedule === undefined ? toldOfJobs : toldOfRuns
  const keys = [
    ...told.map((kind) => kind.key(schedule ?? id)),
    ...newestSettings(job?.spec, context),
  ]
  return keys.flatMap((key) => recordOf(key) ?? []).slice(0, toldMax)
}
