/** What a member can tell of the deployments of a service: the newest one, and the last ones before it. */

import { type MemberId, type Millis, millisOf, type Stamp } from '../base/id.ts'
import { remembered } from '../base/remembered.ts'
import type { DeploymentView } from '../contract/view.ts'
import { areCanariesHealthy, newestVersionOf, outcomesOf } from '../placement/job/deployment.ts'
import { holdOf, isHeld } from '../placement/job/held-instances.ts'
import { isCurrent, type Job, jobVersion } from '../placement/job/job.ts'
import { isNotedAsProven, versionOfRelease } from '../placement/job/proven-version.ts'
import { changedSettings, newValuesOf } from '../placement/job/settings.ts'
import type { Placed } from '../placement/state/placed.ts'
import { isComingUp, isLive, isProven, troubleOf } from '../records/allocation.ts'
import { readReason } from '../records/cause.ts'
import { durationMs } from '../records/job/duration.ts'
import { kinds } from '../records/kinds.ts'
import type { Reason } from '../records/reasons.ts'
import type { Replica } from '../replication/replica.ts'
import type { ReplicaRecord } from '../replication/store/record.ts'
import { lostVersions } from './history.ts'

/** The newest first. Empty for a job that is no service. `present`: its allocations without those that are lost. */
export function viewDeployments(
  job: Job,
  replica: Replica,
  present: readonly Placed[],
): DeploymentView[] {
  if (job.spec.type !== 'service') return []
  const [newest, submissions] = [newestVersionOf(job), submissionsOf(job, replica)]
  const provenRecords = replica.versions(kinds.proven.key(job.id))
  const proven = new Set(provenRecords.map(({ body }) => kinds.proven.read(body)?.version))
  const records = {
    read: (key: string) => replica.get(key),
    versions: replica.versions.bind(replica),
  }
  const outcomes = new Map(
    outcomesOf(job.id, records).map((each) => [versionOfRelease(each.version), each]),
  )
  return submissions.map((submission): DeploymentView => {
    const [{ version, isLost }, about] = [submission, aboutOf(job, submission)]
    if (version === newest.version) return { ...about, ...stateOfNewest(job, present) }
    const outcome = outcomes.get(version)
    // If only a setting has failed, the version was good before.
    const wasGood = outcome?.version !== version && proven.has(version)
    if (outcome?.state === 'failed' && !wasGood) {
      const cause = readReason('deployment', outcome)
      return { ...about, state: 'failed', reason: cause?.message, cause }
    }
    if (isLost) return { ...about, state: 'lost' }
    return { ...about, state: proven.has(version) ? 'successful' : 'replaced' }
  })
}

/** The first of `viewDeployments`. Lists of jobs need it for each job, so it avoids reading the history. */
export function viewLatestDeployment(
  job: Job,
  replica: Replica,
  present: readonly Placed[],
): DeploymentView | undefined {
  if (job.spec.type !== 'service') return undefined
  const record = replica.get(kinds.spec.key(job.id))
  const submission = record && submissionOf(record)
  if (submission?.version !== newestVersionOf(job).version)
    return viewDeployments(job, replica, present)[0]
  return Object.assign(aboutOf(job, submission), stateOfNewest(job, present))
}

function aboutOf({ id }: Job, { version, author, at }: Submission) {
  return { job: id, version, submittedBy: author, submittedAt: at }
}

interface Trouble {
  /** What is wrong with an instance of the newest version, or how it has failed. */
  readonly trouble: string | undefined
  /** How many slots have such an instance, and no other that has proved itself. */
  readonly troubled: number
}

/** What is wrong with the newest version, if that is more than a slow start. `all` also has the lost allocations. */
export function troubleWith(
  job: Job,
  present: readonly Placed[],
  all: readonly Placed[],
  now: Millis,
): Trouble {
  if (present.length === 0) return { trouble: undefined, troubled: 0 }
  const current = present.filter(({ body }) => isCurrent(job, body))
  const deadlineMs = durationMs(job.spec.update.healthyDeadline)
  const placeOf = ({ member, body }: Placed) => (job.spec.type === 'system' ? member : body.slot)
  // What has failed is known for an hour. By then another instance may be well.
  const mended = new Set(current.filter(({ body }) => isProven(body)).map(placeOf))
  // That instance may have been lost since. The earlier failure is not the reason why the slot is empty then.
  const provenAt = new Map<MemberId | number, Stamp>()
  for (const placed of all)
    if (isProven(placed.body)) provenAt.set(placeOf(placed), placed.body.createdStamp)
  const isOver = (placed: Placed): boolean =>
    mended.has(placeOf(placed)) || (provenAt.get(placeOf(placed)) ?? 0) > placed.body.createdStamp
  const live: string[] = []
  const ended: string[] = []
  const places = new Set<MemberId | number>()
  for (const placed of current) {
    const { body } = placed
    const trouble = isComingUp(body, deadlineMs, now) ? undefined : troubleOf(body)
    const failure = body.state === 'failed' && !isOver(placed) ? body.reason : null
    if (trouble === undefined && failure === null) continue
    places.add(placeOf(placed))
    if (trouble !== undefined) live.push(trouble)
    else ended.push(failure!)
  }
  return { trouble: live[0] ?? ended[0], troubled: places.size }
}

function stateOfNewest(
  job: Job,
  present: readonly Placed[],
): Pick<DeploymentView, 'state' | 'reason' | 'cause' | 'runs'> {
  const { deployment } = job
  const newest = newestVersionOf(job)
  const changed = newValuesOf(changedSettings(job.proven, newest))
  const failure = deployment?.failure
  const cause =
    failure && changed ? { ...failure, message: `with ${changed}: ${failure.message}` } : failure
  const reason = cause?.message
  if (deployment?.reverted !== undefined) {
    const runs = job.version === newest.version ? undefined : job.version
    return { state: 'reverted', reason, cause, runs }
  }
  if (reason !== undefined) return { state: 'failed', reason, cause }
  if (isNotedAsProven(job) && !job.proven?.isPartial) return { state: 'successful' }
  if (deployment?.isPaused) return { state: 'paused' }
  const hold = holdIn(job, present)
  if (hold !== undefined) return { state: 'paused', reason: hold.message, cause: hold }
  return { state: areCanariesHealthy(job, present) ? 'awaiting-promotion' : 'running' }
}

/** Returns why the rollout stands, if it has done all that `update.manual` or `update.partition` lets it do. */
function holdIn(job: Job, present: readonly Placed[]): Reason | undefined {
  if (!job.spec.update.manual && !job.spec.update.partition) return undefined
  const slotsWith = (holds: (body: Placed['body']) => boolean): Set<number> =>
    new Set(present.flatMap(({ body }) => (body.slot < job.count && holds(body) ? body.slot : [])))
  const held = slotsWith((body) => isLive(body.state) && isHeld(job, body))
  const updated = slotsWith((body) => isCurrent(job, body) && isProven(body))
  return held.size > 0 && new Set([...held, ...updated]).size === job.count
    ? holdOf(job, held.size)
    : undefined
}

interface Submission {
  readonly version: string
  readonly author: MemberId
  readonly at: Millis
  readonly isLost: boolean
}

/** The versions that are kept of the job as it is now, not of an earlier one with its name. */
function submissionsOf(job: Job, replica: Replica): Submission[] {
  const found: Submission[] = []
  const versions = replica.versions(kinds.spec.key(job.id))
  const lost = lostVersions(versions)
  for (const record of versions) {
    const submission = submissionOf(record)
    if (submission === undefined) break
    found.push({ ...submission, isLost: lost.has(record) })
  }
  return found
}

const submissionOf = remembered((record: ReplicaRecord): Submission | undefined => {
  const { body, author, counter, stamp } = record
  const spec = kinds.spec.read(body)
  if (spec === undefined) return undefined
  const version = jobVersion(spec.generation, author, counter)
  return { version, author, at: millisOf(stamp), isLost: false }
})
