/**
 * Decides what has to be done about one slot of a job: nothing, place it, replace its allocation, wait, or regard it as
 * over. This depends only on the records and on the pending requests of the steward.
 */

import { type Millis, millisOf } from '../../base/id.ts'
import { isEnded, isLive, isProven } from '../../records/allocation.ts'
import { readReason } from '../../records/cause.ts'
import { durationMs } from '../../records/job/duration.ts'
import { minHealthyMs } from '../../records/job/update.ts'
import type { Reason } from '../../records/reasons.ts'
import { failedForGood, lastTry, mayRepeat, triesOf } from '../job/batch.ts'
import { hasCanaries, mayTry } from '../job/deployment.ts'
import { isHeld } from '../job/held-instances.ts'
import { isCurrent, type Job } from '../job/job.ts'
import { fallbackOf } from '../job/proven-version.ts'
import { backoffMs, failuresAfter } from '../job/reschedule.ts'
import { isHashOf } from '../job/spec-hash.ts'
import { madeWayForChange, madeWayInPlace, reasonOf, wasRetired } from '../job/stop-reasons.ts'
import { runsAlone } from '../job/strict.ts'
import { canariesOf, stopsFirst } from '../job/update-policy.ts'
import { endOfMove, givesWay, hasToLeave, needsProof, winnerOf } from '../state/duplicate.ts'
import { awayUntilOf } from '../state/member-status.ts'
import type { Placed } from '../state/placed.ts'
import { pacedUntil } from './churn.ts'
import type {
  AllocationToStop,
  ReconcileInput,
  SlotToPlace,
  SlotToReplace,
  Wait,
  WaitReason,
} from './job-plan.ts'
import type { UnseenInstances } from './unseen.ts'

export type Verdict =
  /** `trial` is a new version that runs in the slot as well, but serves nobody. */
  | ({ readonly type: 'place'; readonly trial?: Placed } & SlotToPlace)
  | { readonly type: 'keep'; readonly slot: number; readonly placed: Placed }
  | ({
      readonly type: 'outdated'
      readonly old: Placed
      readonly cause: SlotToReplace['cause']
    } & SlotToPlace)
  | { readonly type: 'wait'; readonly wait: Wait }
  | { readonly type: 'complete'; readonly slot: number }
  | { readonly type: 'failed'; readonly slot: number; readonly placed: Placed }

export interface SlotView {
  readonly slot: number
  readonly verdict: Verdict
  /** True if a healthy allocation of any version serves the slot now. */
  readonly isHealthy: boolean
  /** True if the latest allocation of the current version has failed in this slot. */
  readonly isFailing: boolean
  /** True if a new version runs in the slot and serves nobody, while the old one next to it does. */
  readonly isTrial: boolean
  /** How it failed, for a person. */
  readonly failure: string | undefined
  /** How often it has failed in this slot in a row. */
  readonly failures: number
  /** Until when the new allocation may still prove itself. Undefined if it has done so, or if its time is over. */
  readonly unprovenUntil: Millis | undefined
}

export interface JobFacts extends ReconcileInput {
  readonly unseenInstances: UnseenInstances
  /** The first slot in which the current version has failed. It is tried again only there. */
  readonly trialSlot: number | undefined
}

interface SlotAllocations {
  readonly slot: number
  readonly placed: readonly Placed[]
  /** Those that have not ended and are not lost. */
  readonly remaining: readonly Placed[]
  /** Those that are not stopping either. */
  readonly live: readonly Placed[]
}

export function viewSlot(
  slot: number,
  placed: readonly Placed[],
  input: JobFacts,
  stop: AllocationToStop[],
): SlotView {
  const { job, statusOf, stopping, records } = input
  const remaining = placed.filter(
    (each) => !isEnded(each.body.state) && statusOf(each.member).type !== 'lost',
  )
  const live = remaining.filter((each) => isLive(each.body.state) && !stopping.has(each.body.id))
  // Nobody reaches an allocation whose node has lost its block.
  const isHealthy = live.some(
    (each) =>
      each.body.healthy &&
      statusOf(each.member).type === 'here' &&
      !records.mesh.hasLostBlock(each),
  )
  const failure = failureOf(job, placed)
  const verdict = paced(judge({ slot, placed, remaining, live }, input, stop), placed, input.now)
  return {
    slot,
    verdict,
    isHealthy,
    isFailing: failure !== undefined,
    isTrial: isTrial(verdict, live, job),
    failure: failure?.reason,
    failures: failure?.failures ?? 0,
    unprovenUntil: unprovenUntil(verdict, input),
  }
}

function paced(verdict: Verdict, placed: readonly Placed[], now: Millis): Verdict {
  if (verdict.type !== 'place' && verdict.type !== 'outdated') return verdict
  const until = pacedUntil(placed, now)
  return until === undefined ? verdict : waiting(verdict.slot, 'churn', until)
}

function isTrial(verdict: Verdict, live: readonly Placed[], job: Job): boolean {
  if (verdict.type !== 'keep' || verdict.placed.body.healthy) return false
  return live.some(({ body }) => body.healthy && !isCurrent(job, body))
}

/** A member that fails an unproven allocation at its deadline has told everybody by then. */
const verdictMs = 1000

function unprovenUntil(verdict: Verdict, { job, now }: JobFacts): Millis | undefined {
  const placed = newestOf(verdict, job)
  if (placed === undefined || isProven(placed.body)) return undefined
  const deadlineMs = durationMs(job.spec.update.healthyDeadline) + minHealthyMs(job.spec)
  const until = millisOf(placed.body.createdStamp) + deadlineMs + verdictMs
  return now < until ? until : undefined
}

function newestOf(verdict: Verdict, job: Job): Placed | undefined {
  if (verdict.type === 'keep') return verdict.placed
  if (verdict.type === 'place') return verdict.trial
  return verdict.type === 'outdated' && wasGivenBack(verdict.old, job) ? verdict.old : undefined
}

/** True if the slot has fallen back to this version after the current one came. Then the allocation counts as new. */
function wasGivenBack({ body }: Placed, job: Job): boolean {
  const fallback = fallbackOf(job)
  if (fallback === undefined || !isHashOf(fallback, body.specHash)) return false
  return body.createdStamp > job.stamp
}

function judge(facts: SlotAllocations, input: JobFacts, stop: AllocationToStop[]): Verdict {
  const { slot, placed, remaining, live } = facts
  const { job, asked, statusOf } = input
  if (job.spec.type === 'batch' && placed.some((each) => isDone(job, each)))
    return { type: 'complete', slot }
  if (asked.has(slot)) return waiting(slot, 'asked')
  if (live.length > 0) return judgeLive(facts, input, stop)
  if (remaining.length > 0) return waitingForEnd(facts, input)
  const awayUntil = input.unseenInstances.awayUntil(slot)
  if (awayUntil !== undefined) return waiting(slot, 'away', awayUntil)
  const failed = failedForGood(job, placed, (each) => statusOf(each.member).type === 'lost')
  if (failed !== undefined) return { type: 'failed', slot, placed: failed }
  return judgeEmpty(facts, input)
}

/** A member that is away never tells of the end, so the steward has to look again when that member is given up. */
function waitingForEnd({ slot, remaining }: SlotAllocations, { statusOf }: JobFacts): Verdict {
  return waiting(slot, 'stopping', awayUntilOf(remaining, statusOf))
}

/** The work of a batch's slot is done once an allocation of it has completed, as long as the job stays the same. */
function isDone(job: Job, { body }: Placed): boolean {
  return body.state === 'complete' && isCurrent(job, body)
}

const drainComesFirst: Reason = {
  code: 'node-draining',
  message: 'the instance has to leave a draining node first',
}

function judgeLive(facts: SlotAllocations, input: JobFacts, stop: AllocationToStop[]): Verdict {
  const { slot } = facts
  const { job, statusOf, records, doubtedUntil } = input
  const believed = facts.live.filter((each) => doubtedUntil?.(each) === undefined)
  const live = believed.length > 0 ? believed : facts.live
  const winner = winnerOf(job, live, records)!
  const isHere = (each: Placed): boolean => statusOf(each.member).type === 'here'
  const isCertain = (each: Placed): boolean =>
    isHere(each) && believed.length > 0 && input.unconfirmedUntil?.(each) === undefined
  if (live.length > 1) stop.push(...surplusOf(winner, live.filter(isHere), isCertain, input))
  const chosen = isHere(winner) ? winner : (winnerOf(job, live.filter(isHere), records) ?? winner)
  const memberStatus = statusOf(chosen.member)
  if (memberStatus.type !== 'here' && isChangingHands(job, facts))
    return waitingForEnd(facts, input)
  if (memberStatus.type === 'suspect') return waiting(slot, 'suspect')
  if (memberStatus.type === 'away') return waiting(slot, 'away', memberStatus.until)
  const isUpToDate = isCurrent(job, chosen.body)
  const leftBehind = live.find((each) => isLeftBehind(each, input))
  // This comes first, or a new version on the same draining node would be placed elsewhere and stopped without end.
  // The successor of a healthy canary is left alone, or that would be replaced without end.
  const servesNew = live.some(({ body }) => body.healthy && isCurrent(job, body))
  if (isUpToDate && !servesNew && leftBehind !== undefined) {
    const reason = records.isDraining(leftBehind.member) ? drainComesFirst : reasonOf('mesh')
    stop.push({ placed: chosen, reason })
    return waiting(slot, 'stopping')
  }
  if (!isUpToDate || hasToMove(job, chosen, records) || records.networking.isOutdated(job, chosen))
    return judgeOutdated(facts, chosen, input)
  // The canary next to it serves the slot until it runs elsewhere.
  if (leftBehind !== undefined) {
    const cause = records.isDraining(leftBehind.member) ? 'drain' : 'mesh'
    stop.push({ placed: leftBehind, reason: reasonOf(cause) })
  }
  return giveBackBeside(facts, chosen, input) ?? { type: 'keep', slot, placed: chosen }
}

function hasToMove(job: Job, placed: Placed, records: JobFacts['records']): boolean {
  return hasToLeave(job, placed.member, records) || isWantedElsewhere(placed, records)
}

function isWantedElsewhere({ member, body }: Placed, { volumes }: JobFacts['records']): boolean {
  return volumes.wishFor(member, body.job, body.slot) !== undefined
}

/**
 * True if an allocation of the fallback version is on a draining node, or has outdated addresses. It is replaced as it
 * is, whatever becomes of the new version. Otherwise no node could be drained while a release fails.
 */
function isLeftBehind(placed: Placed, { job, records }: JobFacts): boolean {
  const fallback = fallbackOf(job)
  if (fallback === undefined || !isCurrent(fallback, placed.body)) return false
  if (!canMoveAsFallback(job)) return false
  if (records.isDraining(placed.member)) return true
  if (!records.networking.isOutdated(fallback, placed)) return false
  // Its volumes keep it on this node. If that has no address for the fallback version, only the update can help.
  const refusal = records.networking.needsOf(fallback.spec)?.refusalOf(placed.member)
  return refusal === undefined || placed.body.volumes === undefined
}

/**
 * False if the fallback version cannot start beside an old instance, and the current one does not let that stop first.
 * Then only the update replaces it.
 */
function canMoveAsFallback(job: Job): boolean {
  return stopsFirst(job) || !runsAlone(fallbackOf(job)?.spec ?? {})
}

function judgeOutdated(facts: SlotAllocations, old: Placed, input: JobFacts): Verdict {
  const { slot, placed, remaining } = facts
  const { job, records, now } = input
  const isUpToDate = isCurrent(job, old.body)
  if (job.spec.type === 'batch' && isUpToDate && staysUntilItEnds(job, old, records))
    return waiting(slot, 'draining')
  // Either the new allocation is being given up, or only one may run. Nothing else is tried until it has ended.
  const isGivenUp = remaining.some((each) => isStoppingNew(job, each))
  if ((!isUpToDate && isGivenUp) || isChangingHands(job, facts)) return waitingForEnd(facts, input)
  if (isLeftBehind(old, input))
    return {
      type: 'outdated',
      slot,
      failures: 0,
      old,
      cause: causeToLeave(fallbackOf(job)!, old, records),
      isFallback: true,
    }
  const keepsVersion = isHeld(job, old.body) || movesDespitePause(job, old)
  if (keepsVersion && isPushedOut(job, old, records) && canMoveAsFallback(job)) {
    const fallback = fallbackOf(job)
    const cause = causeToLeave(fallback ?? job, old, records)
    return {
      type: 'outdated',
      slot,
      failures: 0,
      old,
      cause,
      ...(fallback && { isFallback: true }),
    }
  }
  const failure = failureOf(job, placed)
  if (failure !== undefined && now < failure.retryAt)
    return waiting(slot, 'backing-off', failure.retryAt)
  const cause = isUpToDate ? causeToLeave(job, old, records) : 'update'
  const tries = triesBefore(job, placed)
  return { type: 'outdated', slot, failures: failure?.failures ?? 0, ...tries, old, cause }
}

/** A pause only keeps an unproven version from spreading. A move to the same or the last stable version goes on. */
function movesDespitePause(job: Job, { body }: Placed): boolean {
  if (!job.deployment?.isPaused || isCurrent(job, body)) return false
  if (fallbackOf(job) !== undefined || isHashOf(job, body.specHash)) return true
  return job.proven !== undefined && isHashOf(job, job.proven.specHash)
}

/** The constraints of a new version do not move an instance that keeps its own. */
function isPushedOut(job: Job, old: Placed, records: JobFacts['records']): boolean {
  if (records.isDraining(old.member) || isWantedElsewhere(old, records)) return true
  return records.networking.isOutdated(job, old)
}

/**
 * A drain lets work that is under way finish. Its host stops it at the deadline of the drain. Work that may not be
 * repeated is never moved.
 */
function staysUntilItEnds(job: Job, old: Placed, records: JobFacts['records']): boolean {
  if (!mayRepeat(job.spec, triesOf(old.body))) return true
  const isUnderWay = old.body.tasks.some(({ state }) => state === 'starting' || state === 'running')
  return isUnderWay && causeToLeave(job, old, records) === 'drain'
}

function causeToLeave(job: Job, old: Placed, records: JobFacts['records']): SlotToReplace['cause'] {
  if (records.node(old.member)?.isLeaving) return 'leave'
  if (records.isDraining(old.member)) return 'drain'
  if (isWantedElsewhere(old, records)) return 'move'
  return hasToLeave(job, old.member, records) ? 'constraints' : 'mesh'
}

/** True if only one allocation of the slot may run at a time, and one is stopping. */
function isChangingHands(job: Job, { remaining, live }: SlotAllocations): boolean {
  return remaining.length > live.length && stopsFirst(job)
}

function isStoppingNew(job: Job, { body }: Placed): boolean {
  return body.state === 'stopping' && isCurrent(job, body)
}

/** The old instances of a slot stay while a new version is tried there. But one of them is enough. */
function surplusOf(
  winner: Placed,
  here: readonly Placed[],
  isCertain: (placed: Placed) => boolean,
  input: JobFacts,
): AllocationToStop[] {
  const { job, records } = input
  const losers = isCertain(winner) ? losersOf(winner, here, input) : []
  const fallback = fallbackOf(job)
  if (fallback === undefined || !isCurrent(job, winner.body)) return losers
  const old = here.filter(
    (each) => isCurrent(fallback, each.body) && !losers.some(({ placed }) => placed === each),
  )
  const kept = winnerOf(job, old, records)
  return kept !== undefined && isCertain(kept) ? [...losers, ...losersOf(kept, old, input)] : losers
}

function losersOf(
  winner: Placed,
  here: readonly Placed[],
  { job, records }: JobFacts,
): AllocationToStop[] {
  return here
    .filter(
      (each) => each !== winner && givesWay(job, each, winner, needsProof(job, each, records)),
    )
    .map((placed) => ({
      placed,
      reason: endOfMove(placed.body, winner.body) ?? {
        code: 'duplicate',
        allocation: winner.body.id,
        message: `replaced by ${winner.body.id}`,
      },
      winner: winner.body.id,
    }))
}

function judgeEmpty({ slot, placed }: SlotAllocations, input: JobFacts): Verdict {
  const { job, now, records } = input
  if (records.volumes.areMoving(job.id, slot)) return waiting(slot, 'volume-moving')
  const wanted = versionForEmpty(slot, placed, input)
  const failure = failureOf(wanted, placed)
  if (failure !== undefined && now < failure.retryAt)
    return waiting(slot, 'backing-off', failure.retryAt)
  const latest = lastHolder(placed)
  // A lost allocation has not failed, but the failures before it still count.
  const carried = latest === undefined || isEnded(latest.body.state) ? 0 : latest.body.failures
  const isFallback = wanted !== job && { isFallback: true }
  const isChanging = latest !== undefined && madeWayInPlace(latest.body) && { isChanging: true }
  const wasStopped = latest !== undefined && hasMadeWay(latest)
  const tries = triesBefore(job, placed)
  return {
    type: 'place',
    slot,
    failures: failure?.failures ?? carried,
    ...tries,
    ...isFallback,
    ...isChanging,
    ...(wasStopped && { wasStopped: true }),
  }
}

/**
 * Returns the allocation whose end has left the slot empty. Usually that is the youngest. But a duplicate or a failed
 * trial can come and go while an older one runs, until a change or a preemption stops that one.
 */
function lastHolder(placed: readonly Placed[]): Placed | undefined {
  const youngest = placed.at(-1)
  if (youngest === undefined || !isEnded(youngest.body.state)) return youngest
  const stopped = placed.filter((each) => isEnded(each.body.state) && hasMadeWay(each))
  // A duplicate may take longer to stop than the one that it gave way to.
  const reason = readReason('stop', youngest.body)
  const winner = stopped.find(
    ({ body }) => reason?.code === 'duplicate' && body.id === reason.allocation,
  )
  return stopped.reduce((last, each) => (each.stamp > last.stamp ? each : last), winner ?? youngest)
}

function hasMadeWay({ body }: Placed): boolean {
  return Boolean(body.preemptedFor) || madeWayForChange(body)
}

function triesBefore(job: Job, placed: readonly Placed[]): Pick<SlotToPlace, 'tries'> {
  const last = job.spec.type === 'batch' ? lastTry(job, placed) : undefined
  return last === undefined ? {} : { tries: triesOf(last.body) }
}

/**
 * Returns the version that an empty slot gets. A new slot gets the current version if the roll-out could bring it there
 * now. So a job can be scaled while a version waits to be promoted. A slot that has lost its allocation gets the last
 * version that has proved itself, until the current one has done so, too. If that version cannot run either, the
 * current one is tried, in one slot at a time, because it may be the cure. It is not tried while it lacks a secret.
 */
function versionForEmpty(slot: number, placed: readonly Placed[], input: JobFacts): Job {
  const { job, trialSlot = slot, isFallbackHopeless = false } = input
  const fallback = fallbackOf(job)
  if (fallback === undefined) return job
  if (input.missing !== undefined || job.deployment?.failure !== undefined) return fallback
  // A partition may stay for long, and a slot must not change its version back and forth meanwhile.
  if (job.spec.update.partition) return trialSlot === slot && mayTry(job, slot) ? job : fallback
  // If the current version has failed here, it does not matter why an older allocation has ended since.
  const latest = failureOf(job, placed) === undefined ? lastHolder(placed) : placed.at(-1)
  // Canaries are never all that runs, as they would be when a job wakes up.
  const isAlone = hasCanaries(job) && job.count <= canariesOf(job.spec, job.count)
  if (!hasLost(slot, latest, input))
    return trialSlot === slot && mayTry(job, slot) && !isAlone ? job : fallback
  const hasFailedToo = latest?.body.state === 'failed' && isCurrent(fallback, latest.body)
  if (trialSlot !== slot) return fallback
  const isForbidden = input.fallbackMissing?.code === 'security-level'
  return hasFailedToo || isForbidden || isFallbackHopeless || input.isFallbackBarred?.(slot)
    ? job
    : fallback
}

/** False for a new slot, and for one whose last allocation was stopped on purpose. */
function hasLost(slot: number, last: Placed | undefined, { unseenInstances }: JobFacts): boolean {
  if (last !== undefined && !wasRetired(last.body)) return true
  return unseenInstances.lostStamp(slot) > (last?.body.createdStamp ?? 0)
}

/**
 * The slot runs a new version on trial or as a canary, and the old allocation next to it was lost. Then the slot gets
 * the old version back at once, without waiting for the new one to fail or to be promoted. That is not done with
 * `stop-first`, which promises that two never run at the same time.
 */
function giveBackBeside(
  { slot, placed, remaining }: SlotAllocations,
  trial: Placed,
  input: JobFacts,
): Verdict | undefined {
  const { job, now } = input
  const fallback = fallbackOf(job)
  if (fallback === undefined || stopsFirst(job)) return
  if (trial.body.healthy && !hasCanaries(job)) return
  if (remaining.some((each) => each !== trial)) return
  const old = placed.findLast(({ body }) => isCurrent(fallback, body))
  if (!hasLost(slot, old, input)) return
  // Above a partition, the slot may have left the old version long ago.
  const isEarlierNew = (each: Placed): boolean => each !== trial && isCurrent(job, each.body)
  const mayHaveLeft = placed.some(isEarlierNew) || input.unseenInstances.lostStamp(slot) > job.stamp
  if (job.spec.update.partition && mayHaveLeft) return
  const failure = failureOf(fallback, placed)
  if (failure !== undefined && now < failure.retryAt) return
  return { type: 'place', slot, failures: failure?.failures ?? 0, isFallback: true, trial }
}

export interface Failure {
  readonly failures: number
  readonly retryAt: Millis
  readonly reason: string | undefined
}

/**
 * Returns how this version has last failed in the slot, or undefined if it has proved itself there since. The failure
 * counts while the version is tried again, so that people can see it. A service that is submitted again starts anew,
 * because the cause may have been elsewhere.
 */
export function failureOf(job: Job, placed: readonly Placed[]): Failure | undefined {
  const latest = placed.findLast(
    ({ body }) => isCurrent(job, body) && (!isLive(body.state) || isProven(body)),
  )
  if (latest?.body.state !== 'failed' || latest.body.preemptedFor) return undefined
  if (job.spec.type === 'service' && latest.body.createdStamp < job.stamp) return undefined
  // A rollback starts anew, too. Otherwise a failure from before the update would keep the failed version running.
  const isUpdate = ({ body }: Placed): boolean =>
    !isCurrent(job, body) && body.createdStamp > latest.body.createdStamp
  if (job.deployment?.reverted !== undefined && placed.some(isUpdate)) return undefined
  const endedMs = millisOf(latest.stamp)
  const failures = failuresAfter(latest.body, endedMs, job.spec.restart)
  const retryAt = endedMs + backoffMs(job.spec.restart, failures)
  return { failures, retryAt, reason: latest.body.reason ?? undefined }
}

export function waiting(slot: number, reason: WaitReason, until?: Millis): Verdict {
  return { type: 'wait', wait: { slot, reason, until } }
}
