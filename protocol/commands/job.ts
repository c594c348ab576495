/** Commands about a job: submitting, scaling and deleting it. */

import { canonicalLength } from '../base/bytes.ts'
import { type JobId, millisOf, type Stamp } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import type { Issue } from '../base/schema.ts'
import { check } from '../base/schema.ts'
import { isSameContent, type Value } from '../base/value.ts'
import { autoscalerLabel } from '../contract/autoscale.ts'
import type { Notification } from '../contract/effect.ts'
import type { Problem } from '../contract/request.ts'
import { addressBook } from '../discovery/address-book.ts'
import { namesOf } from '../discovery/service-addresses.ts'
import { periodIssues } from '../placement/autoscale/bounds.ts'
import { metrics } from '../placement/autoscale/needs.ts'
import { interrupts, isComplete } from '../placement/job/batch.ts'
import { endOfBatch } from '../placement/job/batch-end.ts'
import { cycleOf, relationIssues } from '../placement/job/dependencies.ts'
import { newestVersionOf } from '../placement/job/deployment.ts'
import { areSameImages, hashWithImages, imagesFor, mayRunOthers } from '../placement/job/images.ts'
import { countOf, type Job, jobRevision, jobVersion } from '../placement/job/job.ts'
import { isFailing } from '../placement/job/proven-version.ts'
import { cancellationKey } from '../placement/job/scheduled-run.ts'
import { submittedJobSchema } from '../placement/job/submission.ts'
import type { Placed } from '../placement/state/placed.ts'
import { scheduleIssues } from '../placement/timetable/timetable.ts'
import type { Images } from '../records/job/images.ts'
import {
  countSchema,
  hasOnlyRuns,
  type JobBody,
  type JobSpec,
  storedJobSchema,
} from '../records/job/job.ts'
import { slotsWithAddress } from '../records/job/service.ts'
import { keysOfJob, kinds } from '../records/kinds.ts'
import { claimsToKeep, takenRoutes } from '../routing/job-claims.ts'
import {
  type CommandOf,
  type Facts,
  type Outcome,
  type Rules,
  refusal,
  type Write,
} from './command.ts'
import { handoffProblem } from './handoff.ts'
import { inheritedHash } from './inherited-hash.ts'
import { nodePortIssues } from './node-ports.ts'
import { beyondLimits } from './quota.ts'

type JobCommand = 'submit-job' | 'scale-job' | 'delete-job'

export const jobRules: Rules<JobCommand> = {
  'submit-job': { decide: submit, keysOf: ({ spec }) => keysOfSubmitted(spec) },
  'scale-job': { decide: scale, keysOf: ({ job }) => keysOf(job) },
  'delete-job': { decide: remove, keysOf: ({ job }) => keysOf(job) },
}

function submit(command: CommandOf<'submit-job'>, facts: Facts): Outcome {
  const checked = check(submittedJobSchema, command.spec)
  if (!checked.ok)
    return { problem: { ...refusal('invalid', 'the job is not valid'), issues: checked.issues } }
  storedJobSchema.vouchFor(checked.value)
  const job = facts.job(checked.value.id)
  const spec = keepsCount(command.spec, job)
    ? { ...checked.value, count: countFor(checked.value, job) }
    : checked.value
  const problem =
    modeProblem(command.mode, spec, job) ??
    mismatch(spec.id, command.ifMatch, job, facts) ??
    handoffProblem(job, spec, facts) ??
    (job !== undefined && isSameJob(job, spec) ? undefined : presentProblem(spec, facts))
  if (problem !== undefined) return { problem }
  const cycle = cycleOf(spec, (id) => specOf(facts.job(id)))
  if (cycle !== undefined)
    return { problem: refusal('invalid', `the job would wait for itself: ${cycle}`) }
  // A client that repeats its request to create the job gets the version that it has made.
  const resolved = job !== undefined && command.mode === 'create' ? undefined : command.images
  const images = imagesFor(spec, resolved, job && newestVersionOf(job))
  if (job === undefined)
    return withDocument(writeSpec(spec, undefined, facts, { images }), spec, facts)
  const hasSameImages = areSameImages(images, newestVersionOf(job).images)
  const allocations = facts.allocationsOf(job.id)
  if (interrupts(spec, job, allocations, hasSameImages))
    return { problem: refusal('exists', underWay(job.id)) }
  if (isSameJob(job, spec) && hasSameImages && !isToBeTriedAgain(job, allocations, facts))
    return { accepted: unchanged(job), confirm: keysOf(job.id) }
  const isPinnedAnew = images !== undefined && !hasSameImages && spec.type !== 'batch'
  const restarts = isPinnedAnew && mayRunOthers(spec, images, allocations)
  return writeSpec(spec, job, facts, { images, ...(restarts && { restarted: facts.stamp() }) })
}

/** A stopped job that is started again gets its document back, so that it is the same to the clients of its door. */
function withDocument(outcome: Outcome, spec: JobSpec, facts: Facts): Outcome {
  const key = kinds.document.key(spec.id)
  const [last, before] = facts.versions(key)
  if (!('writes' in outcome) || last?.body !== null || !before?.body) return outcome
  const earlier = facts
    .versions(kinds.spec.key(spec.id))
    .flatMap(({ body }) => (body as JobBody | null)?.spec ?? [])
  const isOne = (each: JobSpec) =>
    isSameContent({ ...each, count: spec.count } as Value, spec as Value)
  if (!earlier.some(isOne)) return outcome
  // A document that is newer than its job would count as a change that is still on its way.
  const writes = [{ key, body: before.body }, ...outcome.writes]
  return { ...outcome, writes, accepted: (dots) => outcome.accepted(dots.slice(1)) }
}

/** What is wrong with the job now, and need not be at another time. */
function presentProblem(spec: JobSpec, facts: Facts): Problem | undefined {
  const { schedule } = spec
  const clocks = millisOf(facts.stamp()) - facts.scheduleLag()
  const found =
    schedule === undefined ? [] : scheduleIssues(schedule, clocks, spec.parameters !== undefined)
  const issues = [
    ...found.map(({ path, message }) => ({ path: `schedule.${path}`, message })),
    ...periodIssues(spec.autoscale, clocks),
    ...aimlessIssues(spec),
    ...relationIssues(spec, (id) => specOf(facts.job(id))),
    ...takenRoutes(spec, facts),
  ]
  if (issues.length === 0) return beyondLimits(spec, facts)
  return { ...refusal('invalid', 'the job is not valid'), issues }
}

/**
 * Whether a submission says nothing about the count, and there is a job. That keeps its count then, since somebody may
 * have set it by hand. It also keeps one that follows the load, for as long as it does.
 */
export function keepsCount(submitted: unknown, job: Job | undefined): job is Job {
  const { count, autoscale } = submitted as Partial<JobSpec>
  if (job?.scaling !== undefined && autoscale !== undefined) return true
  return job !== undefined && count === undefined
}

/** A job without a target would fall to its `min` and stay there. One of Kubernetes has been warned of instead. */
function aimlessIssues({ autoscale: policy, labels }: JobSpec): Issue[] {
  if (policy === undefined || labels[autoscalerLabel] !== undefined) return []
  const isSettled = policy.schedules?.length || policy.max === Math.max(1, policy.min)
  if (isSettled || metrics.some((metric) => policy[metric] !== undefined)) return []
  return [{ path: 'autoscale', message: `needs a target: one of ${metrics.join(', ')}` }]
}

/** Nothing would wake a job that sleeps when its `autoscale` ends. */
function countFor({ autoscale }: JobSpec, job: Job): number {
  const endsScaling = job.scaling !== undefined && autoscale === undefined
  return Math.max(countOf(job), endsScaling ? 1 : 0)
}

function specOf(job: Job | undefined): JobSpec | undefined {
  return job && newestVersionOf(job).spec
}

/** What has failed or was ended goes on if somebody submits it again, because the cause may have been elsewhere. */
function isToBeTriedAgain(job: Job, allocations: readonly Placed[], facts: Facts): boolean {
  if (job.deployment?.failure !== undefined || isFailing(job, allocations)) return true
  if (facts.isQuarantined(job.id)) return true
  const end = endOfBatch(job, (time) => millisOf(facts.stamp()) >= time)
  return end !== undefined && !isComplete(job, allocations)
}

function modeProblem(
  mode: CommandOf<'submit-job'>['mode'],
  spec: JobSpec,
  job: Job | undefined,
): Problem | undefined {
  if (mode === 'replace' && job === undefined) return noSuchJob(spec.id)
  if (mode === 'create' && job !== undefined && !isSameJob(job, spec))
    return refusal(
      'exists',
      `job ${spec.id} exists at version ${newestVersionOf(job).version}, with a different spec`,
    )
  return undefined
}

/** A scale changes the count of a job but not its spec, so the two counts are compared. */
function isSameJob(job: Job, spec: JobSpec): boolean {
  const scaled = { ...newestVersionOf(job).spec, count: spec.count }
  return countOf(job) === spec.count && isSameContent(scaled as Value, spec as Value)
}

function ownedRun({ id, spec }: Job): string {
  return `${id} is a run of ${spec.run!.job}: cancel it to end it, or delete ${spec.run!.job} with all its runs`
}

function scalesItself(id: JobId): string {
  return (
    `${id} is autoscaled: change its bounds with \`starling autoscale ${id} --min N --max N\`, ` +
    'or disable autoscaling with --off'
  )
}

function underWay(id: JobId): string {
  return (
    `job ${id} is running, and its work may not be repeated (restart.attempts is 0): ` +
    'this change would stop it and start it again. Wait until it ends, or stop the job first'
  )
}

/** What is said of a version besides its spec. See `JobBody`. */
interface SaidOfVersion {
  readonly returnsTo?: string
  readonly images?: Images | undefined
  /** Left out, it stays as it is. With null no instance is replaced only because of its age. */
  readonly restarted?: Stamp | null
}

/** `job` is what the submission replaces; undefined for a new job. */
export function writeSpec(
  spec: JobSpec,
  job: Job | undefined,
  facts: Facts,
  { restarted = job?.restarted ?? null, returnsTo, images }: SaidOfVersion = {},
): Outcome {
  const issues = nodePortIssues(spec, job, facts)
  if (issues.length > 0)
    return { problem: { ...refusal('invalid', 'the job is not valid'), issues } }
  const generation = lastGeneration(spec.id, facts) + 1
  const runs = inheritedHash(spec, job, facts, images) ?? (images && hashWithImages(spec, images))
  const born = job?.born ?? facts.stamp()
  const addresses = namesOf(spec).length > 0 && facts.index(addressBook).toKeep(spec)
  const claims = claimsToKeep(spec, facts)
  const body: JobBody = {
    generation,
    born,
    spec,
    ...(runs !== undefined && { runs }),
    ...(images && { images }),
    ...(restarted !== null && { restarted }),
    ...(addresses && { addresses }),
    ...(claims && { claims }),
    ...(returnsTo !== undefined && { returnsTo }),
  }
  if (canonicalLength(body as unknown as Value) > limits.recordBodyBytes)
    return { problem: refusal('invalid', `the job is over ${limits.recordBodyBytes} bytes`) }
  const ofSpec: Write = { key: kinds.spec.key(spec.id), body: body as unknown as Value }
  const writes = [ofSpec]
  // A new job is one record: its count stands in the spec until somebody scales it.
  const count = job?.count ?? (hasValue(kinds.count.key(spec.id), facts) ? undefined : spec.count)
  // This write also ends what stewards have found.
  const endsScaling = job?.scaling !== undefined && spec.autoscale === undefined
  if (count !== spec.count || endsScaling)
    writes.push({ key: kinds.count.key(spec.id), body: { count: spec.count } })
  // A scale of the deleted job that has not arrived here must not apply to the new one.
  else if (facts.record(ofSpec.key)?.body === null)
    writes.unshift({ key: kinds.count.key(spec.id), body: null })
  return {
    writes,
    notifications: [jobChanged(spec.id, job === undefined ? 'submitted' : 'updated', facts)],
    accepted: (dots) => {
      const { author, counter } = dots[writes.indexOf(ofSpec)]!
      const version = jobVersion(generation, author, counter)
      return { created: job === undefined, id: spec.id, version }
    },
  }
}

/** The versions of a deleted job count too, so that a version is never used twice. */
function lastGeneration(id: JobId, facts: Facts): number {
  const bodies = facts.versions(kinds.spec.key(id)).map(({ body }) => body as JobBody | null)
  return Math.max(0, ...bodies.map((body) => body?.generation ?? 0))
}

const tooManyAddresses = `with slotAddresses a job has at most ${slotsWithAddress} instances`

function scale(command: CommandOf<'scale-job'>, facts: Facts): Outcome {
  const job = facts.job(command.job)
  if (job === undefined) return { problem: noSuchJob(command.job) }
  const checked = check(countSchema, { count: command.count })
  if (!checked.ok)
    return { problem: { ...refusal('invalid', 'the count is not valid'), issues: checked.issues } }
  if (job.spec.type === 'system')
    return { problem: refusal('invalid', 'a system job runs on every node: it has no count') }
  if (hasOnlyRuns(job.spec) || job.scheduled !== undefined)
    return {
      problem: refusal(
        'invalid',
        'only the runs of this job have instances: submit it with another count',
      ),
    }
  const problem = mismatch(job.id, command.ifMatch, job, facts)
  if (problem !== undefined) return { problem }
  const { count } = checked.value
  if (job.spec.slotAddresses && count > slotsWithAddress)
    return { problem: refusal('invalid', tooManyAddresses) }
  if (count === job.count) return { accepted: unchanged(job), confirm: keysOf(job.id) }
  if (job.scaling !== undefined) return { problem: refusal('invalid', scalesItself(job.id)) }
  if (job.spec.fixedCount !== undefined)
    return { problem: refusal('invalid', `${job.id} cannot be scaled: ${job.spec.fixedCount}`) }
  const unsafe = handoffProblem(job, { ...job.spec, count }, facts)
  if (unsafe !== undefined) return { problem: unsafe }
  return {
    writes: [{ key: kinds.count.key(job.id), body: { count } }],
    notifications: [jobChanged(job.id, 'scaled', facts)],
    accepted: () => unchanged(job),
  }
}

function remove({ job: id, ifMatch }: CommandOf<'delete-job'>, facts: Facts): Outcome {
  const job = facts.job(id)
  // A job that this version cannot read, or has set aside, can be deleted all the same.
  if (job === undefined && !hasValue(kinds.spec.key(id), facts)) return { problem: noSuchJob(id) }
  if (job?.scheduled !== undefined) return { problem: refusal('invalid', ownedRun(job)) }
  const problem = mismatch(id, ifMatch, job, facts)
  if (problem !== undefined) return { problem }
  const ofRuns = (job?.schedule?.runs ?? []).map((run) => cancellationKey(run, id))
  const keys = [...keysOfJob(id), ...ofRuns].filter((key) => hasValue(key, facts))
  return {
    writes: keys.map((key) => ({ key, body: null })),
    notifications: [jobChanged(id, 'deleted', facts)],
    accepted: () => (job ? unchanged(job) : { created: false, id, version: '0' }),
  }
}

/**
 * The client names the version that it saw, or the revision, which a scale changes too. The number in front of the
 * version will do. It is 0 for a job that is not there.
 */
export function mismatch(
  id: JobId,
  ifMatch: string | null,
  job: Job | undefined,
  facts: Facts,
): Problem | undefined {
  const version = job && newestVersionOf(job).version
  const number = version === undefined ? '0' : version.slice(0, version.indexOf('-'))
  if (ifMatch === null || ifMatch === version || ifMatch === number) return undefined
  const revision = job && jobRevision(version!, facts.record(kinds.count.key(job.id)))
  if (ifMatch === revision) return undefined
  return refusal(
    'version-mismatch',
    `the version of job ${id} is ${revision ?? 'none'}, not ${ifMatch}`,
  )
}

export function unchanged(job: Job) {
  return { created: false, id: job.id, version: newestVersionOf(job).version }
}

function jobChanged(
  job: JobId,
  change: 'submitted' | 'updated' | 'scaled' | 'deleted',
  { self }: Facts,
): Notification {
  return { type: 'job-changed', job, member: self, change }
}

export function noSuchJob(id: JobId): Problem {
  return refusal('not-found', `no job ${id}`)
}

/** The spec is not checked yet. */
function keysOfSubmitted(spec: unknown): readonly string[] {
  const { id } = (spec ?? {}) as { readonly id?: unknown }
  return typeof id === 'string' ? keysOf(id) : []
}

export function keysOf(id: JobId): readonly string[] {
  return [kinds.spec.key(id), kinds.count.key(id)]
}

function hasValue(key: string, facts: Facts): boolean {
  return (facts.record(key)?.body ?? null) !== null
}
