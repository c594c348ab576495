/** Stops the tasks that an earlier agent has left, for an agent that may not start and so has no view. */
import type { ObservedTask } from '../../protocol/contract/event.ts'
import { durationMs } from '../../protocol/records/job/duration.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { journaledRecords } from '../../protocol/replication/journaled-records.ts'
import { stopTask } from './runtime/hooks.ts'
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
  const stop = ({ allocation, task }: ObservedTask): Promise<unknown> => {
    const job = kinds.spec.read(bodies.get(kinds.spec.key(jobs.get(allocation) ?? '')) ?? null)
    const spec = job?.spec.tasks.find(({ name }) => name === task)
    return stopTask(
      runtimes,
      { allocation, task },
      durationMs(spec?.stopGrace ?? fallbackGrace),
      spec?.beforeStop,
    )
  }
  const stops = await Promise.allSettled(found.filter(({ running }) => running).map(stop))
  return stops.every(({ status }) => status === 'fulfilled')
}
