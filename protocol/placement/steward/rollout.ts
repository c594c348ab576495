/**
 * Chooses which outdated slots of a job may be replaced now. A slot is outdated if it runs an earlier version, or if it
 * has to leave its node, which is draining or no longer meets the constraints, or if its mesh
 * addresses are. At most `update.parallel` slots change
 * at a time, and no healthy allocation is stopped if fewer than `update.minHealthy` slots would have one then. Slots
 * that serve nobody come first: replacing them costs nothing, and the new version may be what they need.
 *
 * A roll-out stands still while the new version fails. Then only the slot in which it has failed is tried again, after
 * a back-off, and only next to a healthy allocation, which is not stopped for it. (A member fails an allocation that
 * has not proved itself within `healthyDeadline`.) It also stands still while it is paused, and while its canaries wait
 * to be promoted. A slot that has to leave its node goes on, because that brings no new version. `update.manual` and
 * `update.partition` keep single slots out of it (job/held-instances.ts).
 */
import { earliest } from '../../base/deadline.ts'
import type { Millis } from '../../base/id.ts'
import { isSameContent } from '../../base/value.ts'
import { hasKeptVolumes } from '../../records/job/volume.ts'
import { hasCanaries, mayTry, nameOfNewest } from '../job/deployment.ts'
import { holdOf, isHeld } from '../job/held-instances.ts'
import { isCurrent, type Job } from '../job/job.ts'
import { fallbackOf } from '../job/proven-version.ts'
import { canariesOf, minHealthyOf, stopsFirst } from '../job/update-policy.ts'
import type { ReconcileInput, SlotToMove, SlotToReplace, WaitReason } from './job-plan.ts'
import type { SlotView } from './verdict.ts'

/** A slot that waits for one of these is in the middle of a change. */
const changingWaits: readonly WaitReason[] = ['asked', 'stopping', 'volume-moving', 'churn']

export interface Rollout {
  readonly replace: readonly SlotToReplace[]
  readonly explain: string | undefined
  readonly wakeAt: Millis | undefined
}

const nothing: Rollout = { replace: [], explain: undefined, wakeAt: undefined }

type Outdated = SlotView & { verdict: { type: 'outdated' } }

interface JobSituation {
  /** True if the job has slots that fit on no node. */
  readonly isWaiting: boolean
  /** True if all canaries are healthy, so that the roll-out waits for somebody to promote the version. */
  readonly isTried: boolean
}

export function planRollout(
  job: Job,
  slots: readonly SlotView[],
  { isWaiting, isTried }: JobSituation,
): Rollout {
  const outdated = slots.filter(isOutdated)
  if (outdated.length === 0 && !hasCanaries(job)) return nothing
  const failing = slots.find((each) => each.isFailing)
  const standstill = whyItStands(job, isTried)
  const mayUpdate = ({ slot, isFailing }: SlotView): boolean =>
    standstill === undefined && mayTry(job, slot) && (failing === undefined || isFailing)
  const due = outdated.filter(
    ({ verdict }) => verdict.cause !== 'update' || !isHeld(job, verdict.old.body),
  )
  const allowed = due.flatMap((each) =>
    each.verdict.cause !== 'update' || mayUpdate(each) ? [each] : wayBack(job, each),
  )
  const hold = due.length === 0 && outdated.length > 0 ? holdOf(job, outdated.length) : undefined
  const unserved = slots.filter((each) => isUnserved(each, isWaiting)).length
  return {
    replace: choose(job, slots, { allowed: allowed.sort(compareUrgency), unserved }),
    explain: standstill ?? (failing && waitingToRetry(job, failing)) ?? hold?.message,
    wakeAt: earliest(...slots.map((each) => each.unprovenUntil)),
  }
}

/**
 * Chooses the slots that move for a rebalance now. They have the same limits as those of a drain. Each move is tried
 * once. Slots with volumes are not among them: they follow their volumes, as if somebody had moved those.
 */
export function planMoves(slots: readonly SlotView[], input: ReconcileInput): SlotToMove[] {
  const { job, allocations, moves = [], missing } = input
  if (moves.length === 0 || missing !== undefined) return []
  if (fallbackOf(job) !== undefined || hasKeptVolumes(job.spec)) return []
  const tried = allocations.flatMap(({ body }) => body.succeeds ?? [])
  const empty: SlotToMove[] = []
  const wanted = new Map<number, SlotToMove>()
  const allowed: Outdated[] = []
  for (const { slot, to, succeeds } of moves) {
    const view = slots[slot]
    if (view === undefined || tried.some((each) => isSameContent(each, succeeds))) continue
    const { verdict } = view
    if (verdict.type === 'place') empty.push({ slot, failures: verdict.failures, to, succeeds })
    if (verdict.type !== 'keep' || verdict.placed.body.id !== succeeds.allocation) continue
    const leaving = { slot, failures: 0, old: verdict.placed }
    wanted.set(slot, { ...leaving, to, succeeds })
    allowed.push({ ...view, verdict: { type: 'outdated', cause: 'drain', ...leaving } })
  }
  const unserved = slots.filter((each) => isUnserved(each, false)).length
  return [
    ...empty,
    ...choose(job, slots, { allowed, unserved }).map(({ slot }) => wanted.get(slot)!),
  ]
}

/**
 * A slot that may not have the newest version may run one that somebody has gone back from. Then the last good version
 * replaces it.
 */
function wayBack(job: Job, view: Outdated): Outdated[] {
  const fallback = fallbackOf(job)
  const isBack = fallback === undefined || isCurrent(fallback, view.verdict.old.body)
  if (isBack || job.deployment?.isPaused) return []
  return [{ ...view, verdict: { ...view.verdict, isFallback: true } }]
}

/** Why no slot gets the new version until somebody does something. Undefined while the roll-out goes on. */
function whyItStands(job: Job, isTried: boolean): string | undefined {
  const { id, deployment } = job
  // The way back to the last healthy version is no roll-out that anybody could have stopped.
  if (deployment?.reverted !== undefined) return undefined
  if (deployment?.failure !== undefined)
    return `${nameOfNewest(job)} failed: ${deployment.failure.message}; submit the job again to retry`
  if (deployment?.isPaused) return `the rollout is paused; \`starling resume ${id}\` continues it`
  if (!isTried) return undefined
  const canaries = canariesOf(job.spec, job.count)
  const now = `${canaries} of ${job.count} instances run ${nameOfNewest(job)} as canaries`
  return `${now}; \`starling promote ${id}\` continues the rollout`
}

function waitingToRetry(job: Job, { slot, failure, isHealthy }: SlotView): string {
  const how = failure === undefined ? '' : `: ${failure}`
  const isGivenUp = stopsFirst(job) && isHealthy && !job.spec.update.keepsTrying
  const next = isGivenUp ? '; submit the job again to retry' : ''
  const name = job.deployment?.reverted === undefined ? nameOfNewest(job) : `version ${job.version}`
  return `the rollout is blocked: instance ${slot} failed with ${name}${how}${next}`
}

function choose(
  job: Job,
  slots: readonly SlotView[],
  { allowed, unserved }: { allowed: readonly Outdated[]; unserved: number },
): SlotToReplace[] {
  const { parallel, keepsTrying } = job.spec.update
  let underWay = slots.filter(isUnderWay).length
  const trials = slots.filter((each) => each.isTrial && isUnderWay(each)).length
  let mayBeStopped = job.count - unserved - minHealthyOf(job.spec, job.count)
  const replace: SlotToReplace[] = []
  for (const view of allowed) {
    const { isHealthy, isFailing, verdict } = view
    // A new version on trial serves nobody. It is no reason to hold up a drain.
    const others = verdict.cause === 'update' ? underWay : underWay - trials
    const isUrgent = verdict.cause === 'leave'
    if ((others >= parallel && !isUrgent) || isUnderWay(view)) continue
    const { type: _, ...replacement } = verdict
    const isUpdate = verdict.cause === 'update'
    const mayStop = !isHealthy || (mayBeStopped > 0 && !(isFailing && isUpdate && !keepsTrying))
    if (!stopsFirst(job)) {
      const early = isUpdate || verdict.cause === 'mesh' ? 'for-room' : 'for-port'
      const stopsOld = mayStop && !(isUpdate && hasCanaries(job)) ? early : 'when-replaced'
      replace.push({ ...replacement, stopsOld })
    } else {
      if (!mayStop) continue
      if (isHealthy) mayBeStopped -= 1
      replace.push({ ...replacement, stopsOld: 'first' })
    }
    underWay += 1
  }
  return replace
}

/**
 * A slot that fits on no node does not count, because the new version may be what makes it fit. Neither does a slot of
 * a batch whose turn has not come. One that a change or a preemption has stopped does: it has used up what the job
 * could spare.
 */
function isUnserved({ isHealthy, verdict }: SlotView, isWaiting: boolean): boolean {
  if (verdict.type === 'complete' || verdict.type === 'failed') return false
  if (verdict.type === 'wait' && verdict.wait.reason === 'queued') return false
  return !isHealthy && !(isWaiting && verdict.type === 'place' && !verdict.wasStopped)
}

function isOutdated(view: SlotView): view is Outdated {
  return view.verdict.type === 'outdated'
}

/**
 * True while the slot changes: a member was asked, the old allocation is stopping, its volume is being copied, or the
 * new one has not proved itself.
 */
function isUnderWay({ verdict, unprovenUntil }: SlotView): boolean {
  if (verdict.type === 'wait') return changingWaits.includes(verdict.wait.reason)
  if (verdict.type === 'place' && verdict.isChanging) return true
  return unprovenUntil !== undefined
}

function compareUrgency(a: Outdated, b: Outdated): number {
  const served = Number(a.isHealthy) - Number(b.isHealthy)
  const drained = Number(a.verdict.cause === 'update') - Number(b.verdict.cause === 'update')
  // A primary that goes last fails over only once.
  const active = Number(!a.verdict.old.body.isStandby) - Number(!b.verdict.old.body.isStandby)
  return served || drained || active || a.slot - b.slot
}
