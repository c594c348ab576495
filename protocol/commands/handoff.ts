/** Refuses a scale-down that would remove an instance with data and skip its handoff. */

import type { Problem } from '../contract/request.ts'
import type { Job } from '../placement/job/job.ts'
import { versionOf } from '../placement/job/proven-version.ts'
import { ofSlot } from '../placement/state/placed-list.ts'
import { isLive } from '../records/allocation.ts'
import { handoffTaskOf } from '../records/job/handoff.ts'
import type { JobSpec } from '../records/job/job.ts'
import { keptVolumes } from '../records/job/volume.ts'
import { awaitsHandoff } from '../records/volume.ts'
import { type Facts, refusal } from './command.ts'

export function handoffProblem(
  job: Job | undefined,
  wanted: JobSpec,
  facts: Facts,
): Problem | undefined {
  if (wanted.count === 0 || handoffTaskOf(wanted) === undefined) return undefined
  if (wanted.type === 'system') return undefined
  if (job === undefined || job.count === 0) return startProblem(wanted, facts)
  // An earlier scale-down may not have finished.
  const unfinished =
    wanted.count < job.count ? slotsWithData(wanted, facts).filter((slot) => slot >= job.count) : []
  const removed = Array.from({ length: job.count - wanted.count }, (_, i) => wanted.count + i)
  for (const slot of [...removed, ...unfinished]) {
    const obstacle = obstacleIn(job, slot, facts)
    if (obstacle !== undefined)
      return refusal('invalid', `${job.id} cannot be scaled down: instance ${slot} ${obstacle}`)
  }
  return undefined
}

/** The slots whose data no handoff has moved away. */
function slotsWithData(wanted: JobSpec, { volumes }: Facts): number[] {
  const names = keptVolumes(wanted).map(({ name }) => name)
  const slots: number[] = []
  for (const { id, member, body } of volumes.ofJob(wanted.id)) {
    if (!awaitsHandoff(body) || !names.includes(body.name) || volumes.isDeleted(member, id))
      continue
    if (volumes.lastOf(body.job, body.slot, body.name)?.id === id) slots.push(body.slot)
  }
  return slots
}

/** Stopping all instances needs no handoff. So all of them have to start again. */
function startProblem(wanted: JobSpec, facts: Facts): Problem | undefined {
  const needed = Math.max(-1, ...slotsWithData(wanted, facts)) + 1
  if (wanted.count >= needed) return undefined
  return refusal(
    'invalid',
    `${wanted.id} has the data of ${needed} instances, but the count is ${wanted.count}. ` +
      `Run or install it with a count of ${needed}, or delete the volumes that it no longer needs`,
  )
}

function obstacleIn(job: Job, slot: number, facts: Facts): string | undefined {
  if (!keptVolumes(job.spec).some(({ name }) => facts.volumes.lastOf(job.id, slot, name)))
    return undefined
  const placed = ofSlot(facts.allocationsOf(job.id), slot).find(
    ({ member, body }) => isLive(body.state) && facts.isPresent(member),
  )
  if (placed === undefined)
    return 'has data, and must run for its handoff. Wait for it, or delete its volume if it cannot return'
  const { spec } = versionOf(job, placed.body.specHash) ?? job
  return handoffTaskOf(spec)
    ? undefined
    : 'has no handoff yet. Finish the update with the current count first'
}
