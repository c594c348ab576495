/**
 * Computes what a job needs now, from its spec, its allocations and the state of their members. It is a pure function,
 * so a steward has nothing to remember, and another steward can go on where this one stopped. First each slot gets a
 * verdict by itself (verdict.ts). Then the roll-out chooses which outdated slots may be replaced (rollout.ts).
 *
 * Invariant: a slot is not placed while it has a live allocation that is not lost, or a pending request. The one
 * exception is a slot whose only allocation is a new version on trial that serves nobody.
 *
 * Allocations past `count`, and those of deleted jobs, are stopped by their own members. Everyone can see that they
 * have to end, so that needs no steward.
 */

import { earliest } from '../../base/deadline.ts'
import { type Millis, millisOf } from '../../base/id.ts'
import { isEnded, isLive, isProven } from '../../records/allocation.ts'
import type { Reason } from '../../records/reasons.ts'
import { areCanariesHealthy, hasCanaries } from '../job/deployment.ts'
import { isCurrent } from '../job/job.ts'
import { fallbackOf, isNotedAsProven } from '../job/proven-version.ts'
import { awayUntilOf } from '../state/member-status.ts'
import type { Placed } from '../state/placed.ts'
import { awaitMissing } from './awaited.ts'
import type { AllocationToStop, JobPlan, ReconcileInput } from './job-plan.ts'
import { findOutcome, firstUnready, progressDeadline } from './outcome.ts'
import { planMoves, planRollout } from './rollout.ts'
import { takeTurns } from './turns.ts'
import { UnseenInstances } from './unseen.ts'
import { failureOf, type SlotView, viewSlot, waiting } from './verdict.ts'

/** Instances that started together prove themselves within this time, and their records arrive. */
const proofSpreadMs = 2000

export function reconcile(input: ReconcileInput): JobPlan {
  const { job } = input
  const stop: AllocationToStop[] = []
  const bySlot = slotsOf(input)
  const trial = bySlot.findIndex((placed) => failureOf(job, placed) !== undefined)
  const unseenInstances = new UnseenInstances(input)
  const facts = { ...input, unseenInstances, trialSlot: trial < 0 ? undefined : trial }
  const views = bySlot.map((placed, slot) => viewSlot(slot, placed, facts, stop))
  const slots = takeTurns(afterAbsentOldOnes(afterOldOnes(views, input), input), input)
  const present = input.allocations.filter(({ member }) => input.statusOf(member).type !== 'lost')
  const isTried = areCanariesHealthy(job, present)
  const rollout = planRollout(job, slots, { isWaiting: input.isWaiting ?? false, isTried })
  const verdicts = slots.map((each) => each.verdict)
  const progressBy = isTried ? undefined : progressDeadline(input)
  const unready = firstUnready(job, present)
  const wait = verdicts.flatMap((each) => (each.type === 'wait' ? [each.wait] : []))
  const proof = findProof(input, slots)
  const proofAt = proof === 'partial' ? fullProofExpectedBy(slots, input.now) : undefined
  const plan = {
    place: verdicts.filter((each) => each.type === 'place'),
    replace: rollout.replace,
    move: rollout.replace.length > 0 ? [] : planMoves(slots, input),
    stop,
    keep: verdicts.flatMap((each) => (each.type === 'keep' ? [each.placed] : [])),
    wait,
    complete: verdicts.flatMap((each) => (each.type === 'complete' ? [each.slot] : [])),
    failed: verdicts.flatMap((each) => (each.type === 'failed' ? [each.placed] : [])),
    isOver: isOver(slots, input),
    proof: proofAt === undefined ? proof : undefined,
    outcome: findOutcome(input, slots, { isTried, progressBy, unready }),
    explain: input.end?.reason ?? rolloutWaits(rollout.explain),
    wakeAt: earliest(
      rollout.wakeAt,
      progressBy,
      proofAt,
      unready?.failsAt,
      endOfDoubts(bySlot, input),
      unseenInstances.reviewAt,
      ...wait.map((each) => each.until),
    ),
  }
  return awaitMissing(plan, input)
}

/** No duplicate is stopped for a doubted or unconfirmed allocation. No record changes when the doubt ends. */
function endOfDoubts(bySlot: Placed[][], input: ReconcileInput): Millis | undefined {
  const { doubtedUntil, unconfirmedUntil } = input
  let until: Millis | undefined
  for (const placed of bySlot) {
    const live = placed.length > 1 ? placed.filter(({ body }) => isLive(body.state)) : []
    if (live.length < 2) continue
    for (const each of live) until = earliest(until, doubtedUntil?.(each), unconfirmedUntil?.(each))
  }
  return until
}

function rolloutWaits(message: string | undefined): Reason | undefined {
  return message === undefined ? undefined : { code: 'rollout-waiting', message }
}

/** With `stop-all-first` no slot is placed while an allocation of another version is on its way out. */
function afterOldOnes(views: SlotView[], input: ReconcileInput): SlotView[] {
  const { job, allocations, statusOf, stopping } = input
  if (job.spec.update.order !== 'stop-all-first') return views
  const isOnItsWay = ({ member, body }: Placed) =>
    !isCurrent(job, body) &&
    statusOf(member).type === 'here' &&
    (body.state === 'stopping' || (!isEnded(body.state) && stopping.has(body.id)))
  if (!allocations.some(isOnItsWay)) return views
  return views.map((view) =>
    view.verdict.type === 'place' ? { ...view, verdict: waiting(view.slot, 'stopping') } : view,
  )
}

/**
 * With `stop-all-first` for all slots at once, versions never overlap. So an update does not begin while an old
 * instance may still run on a host that is away.
 */
function afterAbsentOldOnes(views: SlotView[], input: ReconcileInput): SlotView[] {
  const { job, allocations, unseen = [], statusOf } = input
  const { order, parallel, partition } = job.spec.update
  if (order !== 'stop-all-first' || parallel < job.count || partition) return views
  const unended = allocations.filter(({ body }) => !isEnded(body.state))
  if (fallbackOf(job) === undefined || unended.some(({ body }) => isCurrent(job, body)))
    return views
  const until = awayUntilOf([...unended, ...unseen], statusOf)
  if (until === undefined) return views
  return views.map((view) => {
    const { slot, verdict } = view
    const isUpdate =
      (verdict.type === 'place' || verdict.type === 'outdated') && !verdict.isFallback
    return isUpdate ? { ...view, verdict: waiting(slot, 'away', until) } : view
  })
}

function slotsOf({ job, allocations }: ReconcileInput): Placed[][] {
  const slots: Placed[][] = Array.from({ length: job.count }, () => [])
  for (const placed of allocations) slots[placed.body.slot]?.push(placed)
  return slots
}

/** Whether nothing of a batch runs, and nothing is left to be done. */
function isOver(
  slots: readonly SlotView[],
  { job, allocations, statusOf }: ReconcileInput,
): boolean {
  if (job.spec.type !== 'batch' || slots.length === 0) return false
  const isDone = ({ verdict }: SlotView): boolean =>
    verdict.type === 'complete' ||
    verdict.type === 'failed' ||
    (verdict.type === 'wait' && verdict.wait.reason === 'over')
  return (
    slots.every(isDone) &&
    allocations.every(({ member, body }) => isEnded(body.state) || statusOf(member).type === 'lost')
  )
}

/**
 * Each proof sends the whole spec to every node. So a partial one waits for a moment if all instances are healthy.
 * Returns undefined if it must not wait any longer.
 */
function fullProofExpectedBy(slots: readonly SlotView[], now: Millis): Millis | undefined {
  let until: Millis | undefined
  for (const { verdict } of slots) {
    if (verdict.type !== 'keep' || !verdict.placed.body.healthy) return undefined
    const { body, stamp } = verdict.placed
    if (isProven(body)) until = earliest(until, millisOf(stamp) + proofSpreadMs)
  }
  return until !== undefined && now < until ? until : undefined
}

/**
 * Whether the current version has proved itself, and no record says so yet. Of a job's first version one good instance
 * is enough, since there is nothing better to fall back to. A later version has to complete its roll-out,
 * because it may fail in its second slot. Only a slot that fits nowhere is left out, unless the roll-out has
 * emptied it.
 */
function findProof(
  { job, isWaiting }: ReconcileInput,
  slots: readonly SlotView[],
): JobPlan['proof'] {
  const { spec, proven } = job
  if (spec.type !== 'service' || hasCanaries(job)) return undefined
  const isNoted = isNotedAsProven(job)
  if (isNoted && !proven?.isPartial) return undefined
  const kept = slots.flatMap(({ verdict }) => (verdict.type === 'keep' ? [verdict.placed] : []))
  const good = kept.filter(({ body }) => isProven(body)).length
  if (proven === undefined || isNoted) {
    if (good === slots.length && good > 0) return 'full'
    return good > 0 && !isNoted ? 'partial' : undefined
  }
  const isLeftOut = ({ verdict }: SlotView): boolean =>
    verdict.type === 'place' && isWaiting === true && !verdict.isChanging
  const isThrough = slots.every(
    (each) => !each.isFailing && (each.verdict.type === 'keep' || isLeftOut(each)),
  )
  return isThrough && good > 0 && good === kept.length ? 'full' : undefined
}
