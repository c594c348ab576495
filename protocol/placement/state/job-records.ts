/** The records by which a host decides about a slot. A request has room for seven, and gossip brings the others. */
import type { JobId } from '../../base/id.ts'
import { kinds } from '../../records/kinds.ts'
import { scheduleOfRun } from '../job/scheduled-run.ts'
import { newestSettings } from '../job/settings.ts'
import type { PlacementContext } from './context.ts'
import type { Inventory } from './inventory.ts'

const toldOfJobs = [kinds.spec, kinds.count, kinds.scale, kinds.proven, kinds.outcomes]
const toldOfRuns = [kinds.spec, kinds.runs]
const toldMax = 7

interface Sources {
  readonly context: PlacementContext
  readonly inventory: Inventory
  readonly recordOf: (key: string) => unknown
}

export function recordsOfJob(job: JobId, { context, inventory, recordOf }: Sources): unknown[] {
  const schedule = scheduleOfRun(job)
  const told = schedule === undefined ? toldOfJobs : toldOfRuns
  return [
    ...told.flatMap((kind) => recordOf(kind.key(schedule ?? job)) ?? []),
    ...newestSettings(inventory.job(job)?.spec, context).map(recordOf),
  ].slice(0, toldMax)
}
