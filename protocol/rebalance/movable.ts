/** Which instances a rebalance may move. The plan asks that, and each move asks it again when its turn comes. */
import type { Job } from '../placement/job/job.ts'
import { fallbackOf } from '../placement/job/proven-version.ts'
import { minHealthyOf, stopsFirst } from '../placement/job/update-policy.ts'
import type { Placed } from '../placement/state/placed.ts'
import { isEnded, isLive, isProven } from '../records/allocation.ts'
import { hasVolumesOf, sharedVolumes } from '../records/job/volume.ts'
import type { RebalanceOptions } from '../records/rebalance.ts'
import type { JobFacts, Sources } from './sources.ts'

export type Consent = Pick<RebalanceOptions, 'stopFirst' | 'moveVolumes'>

/** Returns why no instance of the job moves, however well it is. */
export function whyItStays(job: Job, { stopFirst, moveVolumes }: Consent): string | undefined {
  const { spec, count } = job
  if (spec.type !== 'service') return 'a batch job would lose its work'
  if (spec.update.rebalance === false) return 'the job sets `update.rebalance: false`'
  if (sharedVolumes(spec).length > 0) return 'the job shares a volume'
  if (hasVolumesOf('node', spec)) return 'the job has volumes that belong to their nodes'
  if (spec.reservation ?? spec.reserved) return 'a reservation belongs to its node'
  if (!stopsFirst(job)) return undefined
  if (minHealthyOf(spec, count) >= count) return '`update.minHealthy` allows no instance to stop'
  if (hasVolumesOf('slot', spec))
    return moveVolumes ? undefined : 'an instance with a volume moves only with --move-volumes'
  return stopFirst ? undefined : 'an instance that has to stop first moves only with --stop-first'
}

/** Returns why no further instance of the job moves at the moment. */
export function whyNotNow({ job, plan, allocations }: JobFacts): string | undefined {
  const { spec, count } = job
  if (fallbackOf(job) !== undefined) return 'the job has a rollout that is not complete'
  if (plan.replace.length > 0) return 'instances of the job have to leave their nodes first'
  const live = allocations.filter(({ body }) => isLive(body.state))
  if (live.filter(({ body }) => !isProven(body)).length >= spec.update.parallel)
    return 'instances of the job are not stable yet'
  const healthy = plan.keep.filter(({ body }) => body.healthy).length
  if (stopsFirst(job) && healthy <= minHealthyOf(spec, count))
    return 'the job has no more healthy instances than `update.minHealthy`'
  return undefined
}

/** Returns the instances that have proved themselves, and are the only ones of their slots. */
export function settledOf(facts: JobFacts, { inventory }: Pick<Sources, 'inventory'>): Placed[] {
  const remaining = facts.allocations.filter(({ body }) => !isEnded(body.state))
  const bySlot = Map.groupBy(remaining, ({ body }) => body.slot)
  return facts.plan.keep.filter(
    (placed) =>
      isProven(placed.body) &&
      bySlot.get(placed.body.slot)?.length === 1 &&
      !inventory.volumes.hasFailedToMove(placed.body.job, placed.body.slot),
  )
}
