/** Stops the tasks that an earlier agent has left, for an agent that may not start and so has no view. */

import type { ObservedTask } from '../../protocol/contract/event.ts'
import { durationMs } from '../../protocol/records/job/duration.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { journaledRecords } from '../../protocol/replication/journaled-records.ts'
import { stopSidecarsLast, type TaskToStop } from './own-tasks.ts'
import type { Runtimes } from './runtime/runtimes.ts'

/** For a task whose job the journal does not have. */
const fallbackGrace = '30s'

/** Resolves with whether all have ended. */
export async function endLeftTasks(
  found: readonly ObservedTask[],
  journal: Parameters<typeof journaledRecords>[0],
  runtimes: Runtimes,
): Promise<boolean> {
  const oldestFirst = [...journaledRecords(journal)].sort((a, b) => a.stamp - b.stamp)
  const bodies = new Map(oldestFirst.map(({ key, body }) => [key, body]))
  const allocations = [...bodies].flatMap(
    ([key, body]) => (kinds.allocation.isKindOf(key) && kinds.allocation.read(body)) || [],
  )
  const jobs = new Map(allocations.map(({ id, job }) => [id, job]))
  const describe = ({ allocation, task }: ObservedTask): TaskToStop => {
    const job = kinds.spec.read(bodies.get(kinds.spec.key(jobs.get(allocation) ?? '')) ?? null)
    const spec = job?.spec.tasks.find(({ name }) => name === task)
    return {
      ref: { allocation, task },
      graceMs: durationMs(spec?.stopGrace ?? fallbackGrace),
      role: spec?.role,
      beforeStop: spec?.beforeStop,
    }
  }
  return await stopSidecarsLast(found.filter(({ running }) => running).map(describe), runtimes)
}
