/** What a job can know of others, by what this member knows of them now. */
import type { JobId, MemberId, Millis } from '../../base/id.ts'
import { jobOfRun } from '../../records/job/job-id.ts'
import { failedForGood } from '../job/batch.ts'
import { endOfBatch } from '../job/batch-end.ts'
import { type OtherJobs, resultOf } from '../job/dependencies.ts'
import { isExclusive } from '../job/earlier-run.ts'
import type { Job } from '../job/job.ts'
import type { PlacementContext } from './context.ts'
import type { Inventory } from './inventory.ts'
import type { MemberStatus } from './member-status.ts'
import type { Placed } from './placed.ts'
import { ofSlot } from './placed-list.ts'

export function otherJobs(
  { inventory, context }: { inventory: Inventory; context: Pick<PlacementContext, 'toNow'> },
  statusesOf: (job: Job) => (member: MemberId) => MemberStatus,
  now: Millis,
): OtherJobs {
  const presentOf = (id: JobId) => {
    const job = inventory.job(id)
    const statusOf = job && statusesOf(job)
    return inventory.allocationsOf(id).filter(({ member }) => statusOf?.(member).type !== 'lost')
  }
  const result = (job: Job) => {
    const statusOf = statusesOf(job)
    const all = inventory.allocationsOf(job.id)
    const isLost = ({ member }: Placed) => statusOf(member).type === 'lost'
    const end = endOfBatch(job, (time) => now >= context.toNow(time))
    const hasFailed = (slot: number) =>
      end !== undefined || failedForGood(job, ofSlot(all, slot), isLost) !== undefined
    return resultOf(job, all, hasFailed)
  }
  return {
    job: (id) => inventory.job(id),
    runsOf: (id) => inventory.runsOf(id),
    presentOf,
    resultOf: result,
  }
}

/**
 * The jobs that may have waited for this one. If it is a run, others may follow its job, and it may have held up the
 * other runs.
 */
export function dependentsOf(id: JobId, inventory: Inventory): Iterable<JobId> {
  const of = jobOfRun(id)
  if (of === id) return inventory.dependentsOf(id)
  const job = inventory.job(of)
  const others = job !== undefined && isExclusive(job) ? inventory.runsOf(of) : []
  const open = others.filter((run) => run.endedAt === undefined && !run.scheduled?.end)
  const dependents = [...inventory.dependentsOf(id), ...inventory.dependentsOf(of)]
  return [...dependents, ...open.map((run) => run.id)]
}
