/** Finds the instances whose lines are the logs of a job, and gives each line the name of its instance. */
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { AllocationView, ClusterView } from '../../../protocol/contract/view.ts'
import { hasOnlyRuns, type JobSpec } from '../../../protocol/records/job/job.ts'
import type { Mark } from './line.ts'

interface Plan extends Partial<Pick<JobSpec, 'parameters' | 'schedule'>> {
  readonly type: JobSpec['type']
  readonly count: number
  readonly tasks: readonly { readonly name: string }[]
}

/** A job that was deleted still has logs, as long as its allocations are kept. */
function planOf(view: ClusterView, id: string): Plan {
  const job = view.job(id)
  if (job !== undefined) return { ...job.spec, count: job.count }
  const specs = view.history(id).filter(({ field, value }) => field === 'spec' && value !== null)
  return (specs[0]?.value as JobSpec | undefined) ?? { type: 'service', count: 1, tasks: [] }
}

export interface Part {
  readonly slot?: number | undefined
  readonly tasks?: readonly string[] | undefined
  readonly follow: boolean
  readonly since?: number | undefined
}

/** A follower may see an instance replaced by one on another node. */
export function marksOfJob(view: ClusterView, id: string, part: Part): Mark[] {
  const plan = planOf(view, id)
  const tasks: Mark[] = (part.tasks ?? plan.tasks).length > 1 ? ['task'] : []
  return [...(hasOnlyRuns(plan) ? marksOfRuns(view, id, part) : marksOfSlots(plan, part)), ...tasks]
}

function marksOfRuns(view: ClusterView, id: string, { follow, since }: Part): Mark[] {
  const isOne = presentOf(view, id, view.allocations({ job: id })).length <= 1
  return isOne && !follow && since === undefined ? [] : ['run']
}

function marksOfSlots({ type, count }: Plan, { slot, follow }: Part): Mark[] {
  const isSystem = type === 'system'
  return [
    ...(!isSystem && slot === undefined && count > 1 ? (['slot'] as const) : []),
    ...(isSystem || follow ? (['node'] as const) : []),
  ]
}

/** What runs, and for slots in which nothing does what was there last. A failure that still matters comes, too. */
export function presentOf(
  view: ClusterView,
  id: string,
  all: readonly AllocationView[],
): AllocationView[] {
  const { type, count } = planOf(view, id)
  const placeOf = ({ member, body }: AllocationView) => (type === 'system' ? member : body.slot)
  const live = all.filter((each) => !hasEnded(each))
  const held = Map.groupBy(live, placeOf)
  // The oldest allocation of a slot comes first.
  const newest = new Map(all.map((each) => [placeOf(each), each]))
  const ended = [...newest.values()].filter((each) => !held.has(placeOf(each)))
  const lastEnded = new Map(all.filter(hasEnded).map((each) => [placeOf(each), each]))
  const version = type === 'service' ? view.job(id)?.version : undefined
  const failed = [...lastEnded.values()].filter(
    (each) =>
      each.state === 'failed' &&
      each.body.version === version &&
      isPresent(view.memberState(each.member)) &&
      held.get(placeOf(each))?.every((other) => saysNothingOf(each, other)),
  )
  // Slots that the job had earlier only matter when nothing runs.
  return [...live, ...failed, ...ended.filter(({ body }) => live.length === 0 || body.slot < count)]
}

/** Whether the other instance of the slot runs something else, or has not begun. */
function saysNothingOf(failed: AllocationView, { body }: AllocationView): boolean {
  return (
    body.specHash !== failed.body.specHash ||
    body.tasks.every(({ startedAt }) => startedAt === null)
  )
}

export function hasEnded(allocation: AllocationView | undefined): boolean {
  return allocation === undefined || ['complete', 'failed', 'lost'].includes(allocation.state)
}

/** Whether there will be no more instances, until somebody submits the job again. */
export function isOver(view: ClusterView, id: string): boolean {
  const job = view.job(id)
  if (job === undefined) return true
  const { spec, state, reason, count, live, complete, failed } = job
  if (spec.type !== 'batch' || hasOnlyRuns(spec) || live > 0) return false
  return state === 'cancelled' || reason !== undefined || complete + failed >= count
}
