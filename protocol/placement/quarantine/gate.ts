/** What stewards and hosts may start of a version that is on probation or quarantined. */
import { earliest } from '../../base/deadline.ts'
import type { Millis } from '../../base/id.ts'
import { type AllocationBody, isProven } from '../../records/allocation.ts'
import type { Reason } from '../../records/reasons.ts'
import { isCurrent, type Job } from '../job/job.ts'
import { fallbackOf } from '../job/proven-version.ts'
import type { JobPlan, SlotToPlace, SlotToReplace, Wait } from '../steward/job-plan.ts'
import type { Quarantines } from './quarantines.ts'
import { isTrusted, type QuarantineReason, reasonOf, type Standing } from './rules.ts'

/** Evidence changes with time, and with the allocations of other runs. */
export const reviewMs = 2000

interface PlanFacts {
  readonly job: Job
  readonly standing: Standing
  readonly hasTrial: () => boolean
  readonly now: Millis
}

/**
 * Lets one unproven instance run at a time, and reverts the version when that is due. On probation, a lost slot
 * without an earlier version is replaced at once, as after any other failure.
 */
export function limitPlan(plan: JobPlan, { job, standing, hasTrial, now }: PlanFacts): JobPlan {
  if (standing.type === 'clear') return plan
  const quarantine = standing.type === 'quarantined' ? standing : undefined
  const limitsPlacing = quarantine !== undefined || fallbackOf(job) !== undefined
  const isChanging = plan.wait.some(({ reason }) => reason === 'asked' || reason === 'stopping')
  const held: Wait[] = []
  const isLimited = (slot: SlotToPlace | SlotToReplace): boolean =>
    !slot.isFallback && (limitsPlacing || ('cause' in slot && slot.cause === 'update'))
  const preferred = quarantine && { preferred: quarantine.members }
  let isTaken: boolean | undefined
  const admit = <Slot extends SlotToPlace | SlotToReplace>(slot: Slot): Slot[] => {
    if (!isLimited(slot)) return [slot]
    isTaken ??= isChanging || hasTrial()
    if (isTaken) {
      held.push({ slot: slot.slot, reason: 'trial', until: undefined })
      return []
    }
    isTaken = true
    const others = [...plan.place, ...plan.replace].filter((each) => each !== slot)
    let next: SlotToPlace | undefined
    for (const other of others.filter(isLimited).reverse()) next = { ...other, ...preferred, next }
    return [{ ...slot, ...preferred, next }]
  }
  const place = plan.place.flatMap(admit)
  const replace = plan.replace.flatMap(admit)
  const isWaiting = quarantine !== undefined || held.length > 0
  const isReverted = quarantine?.revertAt !== undefined && now >= quarantine.revertAt
  return {
    ...plan,
    place,
    replace,
    wait: [...plan.wait, ...held],
    outcome: isReverted
      ? { state: 'failed', reason: { code: 'quarantined', message: quarantine.cause } }
      : plan.outcome,
    explain: quarantine === undefined ? plan.explain : reasonOf(quarantine),
    wakeAt: earliest(plan.wakeAt, isWaiting ? now + reviewMs : undefined),
  }
}

/** Returns why an instance that does not run is not started again after its machine went down under it. */
export function refusalToRestart(
  job: Job,
  body: AllocationBody,
  quarantines: Quarantines,
  now: Millis,
): Reason | undefined {
  if (body.nodeLosses === undefined) return undefined
  const fallback = fallbackOf(job)
  if (fallback !== undefined && isCurrent(fallback, body)) return undefined
  const hasFailed = job.deployment?.failure !== undefined && job.deployment.reverted === undefined
  const isWanted = isCurrent(job, body) && !hasFailed
  if (isWanted && quarantines.of(job.id, now) === undefined) return undefined
  return {
    code: 'restart-refused',
    message: 'not restarted, because the node went down soon after the instance started',
  }
}

/** Whether a node failure with this instance, while it is unproven, would count against the job's version. */
export function countsNodeLoss(job: Job, body: AllocationBody): boolean {
  return isCurrent(job, body) && !isTrusted(job)
}

/** Returns why an instance that does not run has to wait. It may have been admitted before the quarantine was known. */
export function reasonToHold(
  job: Job,
  body: AllocationBody,
  quarantines: Quarantines,
  now: Millis,
): QuarantineReason | undefined {
  const quarantine = quarantines.blocking(job.id, now)
  if (quarantine === undefined || isProven(body) || !isCurrent(job, body)) return undefined
  quarantines.loadEvidence(job, now)
  return reasonOf(quarantine)
}
