/**
 * The roll-out of the newest version of a service. Everybody computes from the same records which version a job is to
 * run: the newest one, unless that has failed and another one has proved itself before. So an automatic revert writes
 * no spec, and a steward with old news cannot undo what somebody has submitted since.
 */
import { type JobId, type Millis, millisOf } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { isProven } from '../../records/allocation.ts'
import { readReason } from '../../records/cause.ts'
import type { Outcome } from '../../records/deployment.ts'
import { kinds } from '../../records/kinds.ts'
import type { Reason } from '../../records/reasons.ts'
import type { PlacementContext, Written } from '../state/context.ts'
import type { Placed } from '../state/placed.ts'
import { withEnd } from './batch-end.ts'
import { isCurrent, type Job, jobVersion } from './job.ts'
import { fallbackOf, type JobVersion, releaseOf } from './proven-version.ts'
import {
  changedSettings,
  hashesWith,
  newValuesOf,
  presentSettings,
  unknownSettings,
} from './settings.ts'
import { hashesOf, withoutSettings } from './spec-hash.ts'
import { canariesOf, revertsItself } from './update-policy.ts'

/** What people and stewards have said about the newest version. */
export interface Deployment {
  readonly isPaused: boolean
  readonly isPromoted: boolean
  /** Why the version has failed, if it has. */
  readonly failure: Reason | undefined
  /** The version that has failed, if the job runs an earlier one instead. */
  readonly reverted: JobVersion | undefined
  /** When any of this was last changed. */
  readonly changedAt: Millis
}

const unknownFailure: Reason = { code: 'unknown', message: 'unknown' }

type Records = Pick<PlacementContext, 'read' | 'versions'>

/** Returns the job as it is to run now. */
export function deployed(submitted: Job, records: Records): Job {
  if (submitted.spec.type === 'batch') return withEnd(submitted, records)
  const outcomes = outcomesOf(submitted.id, records)
  const job = withUsableFallback(withReturn(submitted, outcomes, records), records)
  const pause = records.read(kinds.pause.key(job.id))
  const promotion = records.read(kinds.promotion.key(job.id))
  const release = releaseOf(job)
  const outcome = outcomes.find(({ version }) => version === release)
  const paused = kinds.pause.read(pause?.body ?? null)
  const promoted = kinds.promotion.read(promotion?.body ?? null)
  const isPaused = paused?.version === release && paused.paused
  const isPromoted = promoted?.version === release || outcome?.state === 'promoted'
  const failure =
    outcome?.state === 'failed' ? (readReason('deployment', outcome) ?? unknownFailure) : undefined
  if (paused?.version !== release && !isPromoted && failure === undefined) return job
  const changedAt = Math.max(...[pause, promotion].map((each) => (each ? millisOf(each.stamp) : 0)))
  const deployment = { isPaused, isPromoted, failure, reverted: undefined, changedAt }
  const fallback = failure === undefined || !revertsItself(job.spec) ? undefined : fallbackOf(job)
  if (fallback === undefined) return { ...job, deployment }
  const { version, specHash, spec, settings, images } = job
  const reverted = { version, specHash, spec, settings, images }
  return { ...fallback, deployment: { ...deployment, reverted } }
}

/**
 * Returns the job with the version to which somebody has gone back as the last good one, even if not all instances run
 * it yet. The version that proved itself last is the one that this person did not want any more.
 */
function withReturn(job: Job, outcomes: readonly Outcome[], records: Records): Job {
  const { id, version, proven } = job
  if (proven === undefined || proven.version === version) return job
  const failed = outcomes.filter(({ state }) => state === 'failed')
  for (const { author, counter, body } of records.versions?.(kinds.spec.key(id)) ?? []) {
    const earlier = kinds.spec.read(body)
    if (earlier === undefined || earlier.generation <= generationOf(proven)) return job
    const name = jobVersion(earlier.generation, author, counter)
    const isGood = earlier.returnsTo !== undefined && !failed.some((each) => each.version === name)
    if (name === version || !isGood) continue
    const settings = presentSettings(earlier.spec, records)?.settings
    const hashes = hashesWith(hashesOf(earlier), settings)
    const { spec, images } = earlier
    return { ...job, proven: { version: name, spec, images, settings, ...hashes } }
  }
  return job
}

/**
 * The value of a secret or a variable with which a version has proved itself can be gone, as after a deletion. No
 * instance could ever start with it again, so the version takes the present values.
 */
function withUsableFallback(job: Job, records: Records): Job {
  const { proven } = job
  if (proven?.settings === undefined || unknownSettings(proven, records).length === 0) return job
  const values = presentSettings(proven.spec, records)?.settings.values
  if (values === undefined) return job
  const settings = { ...proven.settings, values }
  const plain = {
    specHash: withoutSettings(proven.specHash),
    plainHash: proven.plainHash && withoutSettings(proven.plainHash),
  }
  return { ...job, proven: { ...proven, ...hashesWith(plain, settings), settings } }
}

/** The newest version that somebody has submitted, whether the job runs it or not. */
export function newestVersionOf(job: Job): JobVersion {
  return job.deployment?.reverted ?? job
}

/** Names the newest version for a person, with the variables and secrets that it changes. */
export function nameOfNewest(job: Job): string {
  const newest = newestVersionOf(job)
  const changed = newValuesOf(changedSettings(job.proven, newest))
  return `version ${newest.version}${changed === undefined ? '' : ` with ${changed}`}`
}

/**
 * Whether only the first `update.canary` slots run the new version, next to the old one. That ends when the version is
 * promoted. The first version of a job has nothing next to it, so it has no canaries.
 */
export function hasCanaries(job: Job): boolean {
  if (canariesOf(job.spec, job.count) === 0 || job.deployment?.isPromoted) return false
  return fallbackOf(job) !== undefined
}

/** Whether `update.partition` keeps the slot on the stable version. */
export function isBelowPartition(job: Job, slot: number): boolean {
  return slot < (job.spec.update.partition ?? 0) && fallbackOf(job) !== undefined
}

/** Whether the roll-out may bring the newest version to this slot now, if nothing has failed. */
export function mayTry(job: Job, slot: number): boolean {
  if (job.deployment?.isPaused) return false
  if (isBelowPartition(job, slot)) return false
  return !hasCanaries(job) || slot < canariesOf(job.spec, job.count)
}

/**
 * Whether all canaries have proved themselves, so that the version may be promoted. `present` has the allocations that
 * are not lost.
 */
export function areCanariesHealthy(job: Job, present: readonly Placed[]): boolean {
  if (!hasCanaries(job)) return false
  const good = present.filter(({ body }) => isCurrent(job, body) && isProven(body))
  const slots = new Set(good.map(({ body }) => body.slot))
  const canaries = canariesOf(job.spec, job.count)
  return Array.from({ length: canaries }, (_, slot) => slot).every((slot) => slots.has(slot))
}

/** What is known of the last versions, the newest last. Two stewards may have found something at the same time. */
export function outcomesOf(job: JobId, { read, versions }: Records): Outcome[] {
  const key = kinds.outcomes.key(job)
  const newest = read(key)
  if (newest === undefined) return []
  const found = new Map<string, Outcome>()
  for (const { body } of sinceDeletion(versions?.(key) ?? [newest]))
    for (const outcome of kinds.outcomes.read(body)?.outcomes ?? [])
      if (found.get(outcome.version)?.state !== 'failed') found.set(outcome.version, outcome)
  return [...found.values()].sort((a, b) => generationOf(a) - generationOf(b))
}

/** The list with one more, without the oldest if it is full. */
export function withOutcome(outcomes: readonly Outcome[], added: Outcome): Outcome[] {
  return [...outcomes, added].slice(-limits.versionsPerKey)
}

function* sinceDeletion(versions: Iterable<Written>): Iterable<Written> {
  for (const written of versions) {
    if (written.body === null) return
    yield written
  }
}

export function generationOf({ version }: { readonly version: string }): number {
  return Number.parseInt(version, 10)
}
