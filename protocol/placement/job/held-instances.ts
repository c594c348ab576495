/** The instances that `update.manual` or `update.partition` keeps on their version. */
import type { AllocationBody } from '../../records/allocation.ts'
import type { Reason } from '../../records/reasons.ts'
import { isCurrent, type Job } from './job.ts'

/** A restart of the job asks for each instance to be replaced, so it ends the hold. */
export function isHeld(
  job: Job,
  body: Pick<AllocationBody, 'slot' | 'specHash' | 'createdStamp'>,
): boolean {
  const { manual, partition = 0 } = job.spec.update
  if (!manual && body.slot >= partition) return false
  return !isCurrent(job, body) && body.createdStamp > Math.max(job.born, job.restarted ?? 0)
}

/** Tells a person how the rollout goes on. */
export function holdOf({ spec: { update } }: Job, held: number): Reason {
  const instances = held === 1 ? '1 instance keeps its' : `${held} instances keep their`
  const next = update.manual
    ? '`update.manual` updates an instance when you stop it'
    : `lower \`update.partition\` from ${update.partition} to continue`
  return { code: 'rollout-waiting', message: `${instances} earlier version: ${next}` }
}
