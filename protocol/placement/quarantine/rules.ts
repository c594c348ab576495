/**
 * Judges a version by the nodes that were lost with its unproven instances. The first loss puts it on probation, and
 * the second reverts or quarantines it. docs/guides/rolling-updates.md has the reasons.
 */
import {
  type AllocationId,
  type MemberId,
  type Millis,
  millisOf,
  type Stamp,
} from '../../base/id.ts'
import { isLive, isProven } from '../../records/allocation.ts'
import { minHealthyMs } from '../../records/job/update.ts'
import type { ReasonWith } from '../../records/reasons.ts'
import { isCurrent, type Job } from '../job/job.ts'
import { fallbackOf } from '../job/proven-version.ts'
import { isHashOf } from '../job/spec-hash.ts'
import type { Placed } from '../state/placed.ts'
import { beganAt, type Loss, sameWaveMs, wavesOf } from './losses.ts'

export type QuarantineReason = ReasonWith<'quarantined'>

export interface Quarantine {
  /** The job that people have submitted. For a run, that is its schedule or template. */
  readonly job: Job
  /** The nodes that were lost, the first one first. */
  readonly members: readonly MemberId[]
  /** What has happened, for a person. */
  readonly cause: string
  /** False while a second loss is only suspected. */
  readonly isCertain: boolean
  /** From then on one instance is tried. Undefined if the version is to be reverted instead. */
  readonly retryAt: Millis | undefined
  /** Before this time only the nodes that were lost may try it. */
  readonly retryAnywhereAt: Millis
  /** When the steward gives the version up. Undefined if there is nothing to go back to, or too little evidence. */
  readonly revertAt: Millis | undefined
}

export type Standing =
  | { readonly type: 'clear' }
  | {
      readonly type: 'probation'
      readonly members: readonly MemberId[]
      readonly lastLoss: AllocationId | undefined
      /** Several losses count as one because of this node. */
      readonly bystander?: MemberId
    }
  | ({ readonly type: 'quarantined' } & Quarantine)

export interface Evidence {
  readonly job: Job
  readonly losses: readonly Loss[]
  /** The allocations of the job, or of its runs. */
  allocations(): Iterable<Placed>
  /** Whether its member is alive, and has not been away since it wrote the record. */
  isBelieved(placed: Placed): boolean
  /** Returns a node without the version that failed together with these. */
  bystanderOf(wave: readonly Loss[]): MemberId | undefined
  nameOf(member: MemberId): string
  toNow(time: Millis): Millis
  /** True if this member sees no majority of the nodes. */
  readonly isInMinority: boolean
  readonly now: Millis
}

export const clear: Standing = { type: 'clear' }

const lossesMax = 2
const firstRetryMs = 120_000
const retryFactor = 5
const retryMaxMs = 86_400_000
/** Hosts keep the evidence for longer than the longest delay. */
export const evidenceKeptMs = 7 * retryMaxMs
/** Within this time a member has noticed all deaths of one network partition. */
export const partitionNoticedMs = 15_000
const batchSurvivalMs = 10_000
const namesMax = 4

/** Whether all instances of the version have proved themselves once. */
export function isTrusted(job: Job): boolean {
  const { proven, spec } = job
  if (spec.type !== 'service' || proven === undefined || proven.isPartial) return false
  return isHashOf(job, proven.specHash)
}

/** Whether the version has failed, and its slots get an earlier one. Without one, its losses still count. */
export function isGivenUp(job: Job): boolean {
  const { failure, reverted } = job.deployment ?? {}
  return failure !== undefined && (reverted !== undefined || fallbackOf(job) !== undefined)
}

/** Whether the allocation runs the version that is judged. */
export function isOfVersion(job: Job, { body }: Placed): boolean {
  return body.job === job.id ? isCurrent(job, body) : body.createdStamp > job.stamp
}

export function hasPassed({ body }: Placed): boolean {
  return body.tries === undefined ? isProven(body) : body.state === 'complete'
}

export function judge(evidence: Evidence): Standing {
  const { job, toNow } = evidence
  const canRevert = fallbackOf(job) !== undefined
  const isSerious = canRevert || evidence.losses.length < lossesMax
  const waves = wavesOf(isSerious ? evidence.losses : unexcused(evidence), toNow)
  const losses = waves.flat()
  const members = [...new Set(losses.map(({ member }) => member))]
  const lastLoss = losses.findLast((loss) => loss.evidence !== 'suspected')?.allocation
  const probation = { type: 'probation', members, lastLoss } as const
  if (losses.length < lossesMax) return losses.length === 0 ? clear : probation
  // One outage counts once, however many instances it has hit.
  const [firstWave = [], ...laterWaves] = waves
  const bystander = evidence.bystanderOf(firstWave)
  if (bystander !== undefined && laterWaves.length === 0) return { ...probation, bystander }
  const noticedAt = Math.max(...losses.map((loss) => loss.noticedAt))
  const firstCount = Math.min(countCertain(firstWave), bystander === undefined ? Infinity : 1)
  const isCertain = firstCount + countCertain(laterWaves.flat()) >= lossesMax
  const delayMs = Math.min(firstRetryMs * retryFactor ** (waves.length - 1), retryMaxMs)
  const delayFrom = Math.max(...losses.map((loss) => loss.delayFrom))
  const revertAt = canRevert && isCertain ? revertTime(waves, noticedAt, evidence) : undefined
  // The steward has not reverted, so it has seen a bystander. It may have been unable to record that.
  if (waves.length === 1 && evidence.now >= (revertAt ?? Infinity) + firstRetryMs) return probation
  return {
    type: 'quarantined',
    job,
    members,
    cause: describe(members.map(evidence.nameOf), losses.length),
    isCertain,
    retryAt: canRevert ? undefined : delayFrom + (mayRetryAtOnce(waves) ? 0 : delayMs),
    retryAnywhereAt: delayFrom + delayMs,
    revertAt,
  }
}

function countCertain(losses: readonly Loss[]): number {
  return losses.filter(({ evidence }) => evidence !== 'suspected').length
}

/** After a single wave, a node that is back may try one instance at once. That harms no further machine. */
function mayRetryAtOnce(waves: readonly Loss[][]): boolean {
  const [first = []] = waves
  const beganTogether = millisOf(first.at(-1)!.began) - millisOf(first[0]!.began) < sameWaveMs
  const isBack = first.some(({ evidence }) => evidence === 'confirmed')
  return waves.length === 1 && beganTogether && isBack
}

/** Returns the quarantine unless its delay is over. */
export function blockingOf(standing: Standing, now: Millis): Quarantine | undefined {
  if (standing.type !== 'quarantined') return undefined
  return standing.retryAt === undefined || now < standing.retryAt ? standing : undefined
}

/** A revert cannot be taken back, so the minority side of a network partition does not decide it. */
function revertTime(
  waves: readonly Loss[][],
  noticedAt: Millis,
  { isInMinority }: Evidence,
): Millis | undefined {
  const confirmed = waves.flat().filter((loss) => loss.evidence === 'confirmed')
  if (waves.length > 1) return noticedAt
  return isInMinority && confirmed.length < lossesMax ? undefined : noticedAt + partitionNoticedMs
}

/** Returns the losses that still count, given the instances of the version that have done no harm. */
function unexcused(evidence: Evidence): readonly Loss[] {
  const { job, losses, toNow } = evidence
  const isOneWave = wavesOf(losses, toNow).length === 1
  const slots = new Set(losses.map(({ slot }) => slot))
  const followsSlot = slots.size < losses.length
  const lifetimes = losses.map(({ began, noticedAt }) => noticedAt - toNow(millisOf(began)))
  const longestMs = Math.max(...lifetimes)
  let survivors = 0
  let newest: Stamp = 0
  for (const placed of evidence.allocations()) {
    if (!isOfVersion(job, placed)) continue
    const ranMs = hasPassed(placed) ? Number.POSITIVE_INFINITY : batchRanMs(placed, evidence)
    if (ranMs < batchSurvivalMs) continue
    survivors += 1
    if (survivors > losses.length && !followsSlot) return []
    if (ranMs < longestMs + batchSurvivalMs) continue
    if (isOneWave) return []
    // Other slots of a batch have other input, so they say nothing about the slot that keeps losing its node.
    const isComparable = job.spec.type !== 'batch' || !followsSlot || isRetryOf(losses, placed)
    if (isComparable) newest = Math.max(newest, beganAt(placed.body))
  }
  return losses.filter(({ began }) => began > newest)
}

export function slotOf({ body }: Placed): string {
  return `${body.job} ${body.slot}`
}

/** A later run of a schedule counts as a retry, too. */
function isRetryOf(losses: readonly Loss[], placed: Placed): boolean {
  const isOtherRun = !losses.some(({ slot }) => slot.startsWith(`${placed.body.job} `))
  return isOtherRun || losses.some(({ slot }) => slot === slotOf(placed))
}

function batchRanMs(placed: Placed, { isBelieved, toNow, now }: Evidence): Millis {
  const { body } = placed
  const isRunning = body.state === 'running' && body.tasks.some(({ state }) => state === 'running')
  if (body.tries === undefined || !isRunning || !isBelieved(placed)) return 0
  return now - toNow(millisOf(beganAt(body)))
}

/** Whether the allocation is an instance of the version that may still take its node down. */
export function isTrial(job: Job, placed: Placed): boolean {
  return isOfVersion(job, placed) && isLive(placed.body.state) && !hasPassed(placed)
}

/** How long a node waits for the one before it to try a quarantined system job. */
export function turnMs({ spec }: Job): Millis {
  return minHealthyMs(spec) + 2 * partitionNoticedMs
}

function describe(names: readonly string[], failures: number): string {
  if (names.length === 1)
    return `${names[0]} went down ${failures} times soon after it started there`
  const shown = names.slice(0, namesMax)
  const last = names.length > namesMax ? `${names.length - namesMax} more` : shown.pop()
  return `${shown.join(', ')} and ${last} went down soon after it started there`
}

/** Says what has happened and how a person ends the quarantine. */
export function reasonOf({ job, cause }: Quarantine): QuarantineReason {
  const message = `version ${job.version} is quarantined: ${cause}; submit the job again to release it`
  return { code: 'quarantined', message }
}
