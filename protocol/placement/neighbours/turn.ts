/** Decides whether a steward knows enough about the neighbours of its job to place it. */
import { compareText, type Millis, millisOf } from '../../base/id.ts'
import { isPresent } from '../../base/member-state.ts'
import { isLive } from '../../records/allocation.ts'
import type { Job } from '../job/job.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'
import { relationsOf } from './relations.ts'

interface Sources {
  readonly inventory: Inventory
  readonly context: PlacementContext
}

/** Jobs that are submitted together have different stewards. A later one waits at most this long for an earlier one. */
const turnMs = 5000
/** A new rule makes hosts move the selected allocations out of their shards. */
const unshardMs = 30_000

export function awaitsNeighbours(job: Job, { inventory, context }: Sources, now: Millis): boolean {
  const relations = relationsOf(job, inventory)
  if (relations.length === 0) return false
  const ageMs = Math.abs(now - context.toNow(millisOf(job.stamp)))
  if (ageMs >= unshardMs) return false
  const isHidden = ({ id }: Job): boolean =>
    context
      .shards?.()
      .missingHosts(id)
      .some((host) => isPresent(context.stateOf(host))) ?? false
  const isAhead = ({ id, stamp, count, endedAt }: Job): boolean =>
    (stamp - job.stamp || compareText(id, job.id)) < 0 &&
    millisOf(job.stamp) - millisOf(stamp) < turnMs &&
    endedAt === undefined &&
    inventory.allocationsOf(id).filter(({ body }) => isLive(body.state)).length < count
  return relations.some(({ others }) =>
    others.some((other) => (ageMs < turnMs && isAhead(other)) || isHidden(other)),
  )
}
