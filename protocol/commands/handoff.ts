/** Refuses a scale-down that would remove an instance with data and skip its handoff. */
import type { Problem } from '../contract/request.ts'
import type { Job } from '../placement/job/job.ts'
import { ofSlot } from '../placement/state/placed-list.ts'
import { isLive } from '../records/allocation.ts'
import { handoffTaskOf } from '../records/handoff.ts'
import type { JobSpec } from '../records/job/job.ts'
import { keptVolumes } from '../records/job/volume.ts'
import { type Facts, refusal } from './command.ts'

export function handoffProblem(job: Job, wanted: JobSpec, facts: Facts): Problem | undefined {
  if (wanted.count === 0 || handoffTaskOf(wanted) === undefined) return undefined
  for (let slot = wanted.count; slot < job.count; slot++) {
    const isUp = ofSlot(facts.allocationsOf(job.id), slot).some(
      ({ member, body }) => isLive(body.state) && facts.isPresent(member),
    )
    const hasData = keptVolumes(job.spec).some(({ name }) =>
      facts.volumes.lastOf(job.id, slot, name),
    )
    if (hasData && !isUp)
      return refusal(
        'invalid',
        `${job.id} cannot be scaled down: instance ${slot} has data, and must run for its handoff. ` +
          'Wait for it, or delete its volume if its node is gone for good',
      )
  }
  return undefined
}
