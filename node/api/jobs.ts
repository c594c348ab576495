/** Reading jobs: what is wanted, how much of it runs, what was wanted before, and why each slot is where it is. */

import { limits } from '../../protocol/base/limits.ts'
import { boolean, list, literal, nullable, object, optional } from '../../protocol/base/schema.ts'
import { shownJob } from '../../protocol/contract/shown.ts'
import type { ClusterView, JobView, WhyView } from '../../protocol/contract/view.ts'
import { scheduleOfRun } from '../../protocol/placement/job/scheduled-run.ts'
import { jobsMax } from '../../protocol/records/job/dependencies.ts'
import { openHandoffSchema } from '../../protocol/records/job/handoff.ts'
import { hasOnlyRuns, type JobSpec, jobSchema } from '../../protocol/records/job/job.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { folder } from '../http/folder-parameter.ts'
import { advised, jobFileOf } from '../http/job-file/written.ts'
import { type LazyList, lazyPage, listOf } from '../http/page.ts'
import { flag, name, oneOf, paging, type Values, wholeNumber } from '../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../http/problem.ts'
import { objectShape, type Route, route } from '../http/route.ts'
import { allocationShape, presentAllocations, stateFilter } from './allocations.ts'
import { viewFor } from './auth/visible.ts'
import type { Backend } from './backend.ts'
import { scheduleSchema } from './batches.ts'
import { quorumRead, readByQuorum } from './consistency.ts'
import { deploymentSchema } from './deployments.ts'
import { findJob, findNode, nodeNames, noJob } from './find.ts'
import { detailsMs, withDetails } from './read-scopes.ts'
import {
  anyText,
  measured,
  memberId,
  reasonSchema,
  resources,
  textByName,
  whole,
} from './shapes.ts'
import { jobAsList, prefixOf } from './whole-cluster.ts'

const states = [
  'pending',
  'running',
  'complete',
  'degraded',
  'failed',
  'cancelled',
  'skipped',
  'ready',
  'scheduled',
  'paused',
] as const

const jobFields = {
  id: anyText,
  type: literal('service', 'batch', 'system'),
  count: whole,
  version: anyText,
  state: literal(...states),
  live: whole,
  running: whole,
  healthy: whole,
  /** Slots whose instance has never been healthy, but still has time for that. */
  comingUp: whole,
  /** Slots whose allocation is of the current version and has been healthy for `update.minHealthyTime`. */
  proven: whole,
  waiting: whole,
  complete: whole,
  /** Slots of a batch that failed and may not be repeated. */
  failed: whole,
  /** Why a batch goes no further, if it was cancelled or skipped, or has taken too long. */
  reason: optional(anyText),
  cause: optional(reasonSchema),
  /** What is wrong with an instance of the newest version. */
  trouble: optional(anyText),
  /** How many slots have such trouble. */
  troubled: whole,
  /** What a failing `alert` check of an instance reports. */
  alert: optional(anyText),
  /** The handoff that an update, drain or scale-down waits for. */
  handoff: optional(openHandoffSchema),
  /** It is there while the newest version is quarantined, because nodes went down soon after it started on them. */
  quarantine: optional(
    object({
      reason: anyText,
      nodes: list(anyText, limits.members),
      /** Unix time from which one instance is tried. Left out if the job runs an earlier version meanwhile. */
      retryAt: optional(whole),
    }),
  ),
  /** By task: the digest that the tag of its image stood for when the newest version was submitted. */
  images: optional(textByName),
  /** It is there if instances of one version run different images. */
  mixedImages: optional(anyText),
  /** What a job with a schedule does, and has done. */
  schedule: optional(scheduleSchema),
  /** It is there if the count follows the load. */
  autoscale: optional(object({ min: whole, max: whole })),
  /** The newest deployment of a service. */
  deployment: optional(deploymentSchema),
  /** The job that was dispatched, if this one is a run of it. */
  runOf: optional(anyText),
  /** The jobs that this one waits for before it begins, or before each of its runs. */
  awaits: optional(list(anyText, 3 * jobsMax)),
  priority: whole,
  labels: textByName,
  /** The names of its services. */
  services: list(anyText, 32),
  /** Whether its tasks have checks. Without them, `healthy` only means that they run. */
  checked: boolean(),
  /** What one instance asks for. */
  resources,
}

export const jobShape = objectShape('Job', { ...jobFields, spec: jobSchema })

const listedJobShape = objectShape('ListedJob', { ...jobFields, spec: optional(jobSchema) })

/** The spec has the count that a scale has set, so that a client that changes the spec and puts it back keeps it. */
export function specWithCount({ spec, count }: Pick<JobView, 'spec' | 'count'>): JobSpec {
  return spec.type === 'system' || hasOnlyRuns(spec) ? spec : { ...spec, count }
}

export type Job = ReturnType<typeof toJob>

export function toJob(job: JobView, nameOf: (member: string) => string) {
  return { ...shownJob(job, nameOf), spec: specWithCount(job) }
}

export type BriefJob = ReturnType<typeof shownJob>

const slotStates = [
  'placed',
  'placing',
  'waiting',
  'queued',
  'complete',
  'failed',
  'backing-off',
] as const

const whyShape = objectShape('Why', {
  job: anyText,
  steward: nullable(object({ node: anyText, nodeId: memberId })),
  /** Why the roll-out does not go on. */
  note: optional(anyText),
  cause: optional(reasonSchema),
  /** It is there while the job waits because this node reaches too few others. Unix time at which that ends. */
  isolatedUntil: optional(whole),
  slots: list(
    object({
      slot: whole,
      state: literal(...slotStates),
      node: optional(anyText),
      nodeId: optional(memberId),
      /** How the slot has failed, or why its node is waited for. */
      reason: optional(anyText),
      cause: optional(reasonSchema),
      /** Unix time at which the slot is tried again. */
      until: optional(whole),
      candidates: list(
        object({
          node: anyText,
          nodeId: memberId,
          score: optional(measured),
          refusal: optional(anyText),
          cause: optional(reasonSchema),
          trouble: optional(anyText),
        }),
        100_000,
      ),
    }),
    10_000,
  ),
})

export type Why = ReturnType<typeof toWhy>

export function toWhy(
  { job, steward, note, cause, isolatedUntil, slots }: WhyView,
  nameOf: (member: string) => string,
) {
  return {
    job,
    steward: steward === undefined ? null : { node: nameOf(steward), nodeId: steward },
    ...(note !== undefined && { note }),
    ...(cause && { cause }),
    ...(isolatedUntil !== undefined && { isolatedUntil }),
    slots: slots.map(({ slot, state, member, reason, cause, until, candidates }) => ({
      slot,
      state,
      ...(member !== undefined && { node: nameOf(member), nodeId: member }),
      ...(reason !== undefined && { reason }),
      ...(cause && { cause }),
      ...(until !== undefined && { until }),
      candidates: candidates.map(({ member: nodeId, score, refusal, cause, trouble }) => ({
        node: nameOf(nodeId),
        nodeId,
        ...(score !== undefined && { score }),
        ...(refusal !== undefined && { refusal }),
        ...(cause && { cause }),
        ...(trouble !== undefined && { trouble }),
      })),
    })),
  }
}

const listQuery = {
  ...paging,
  folder,
  state: oneOf([...states], 'Only jobs in this state.'),
  type: oneOf(['service', 'batch', 'system'], 'Only jobs of this type.'),
  node: name('Only jobs with instances on this node.'),
  brief: flag('Omit the specs, which make up most of a long list.'),
}

export function jobRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/jobs',
      need: { role: 'read', subject: 'own' },
      forTasks: true,
      summary: 'List jobs',
      query: listQuery,
      answers: { 200: { shape: listOf(listedJobShape) } },
      async handle({ query, request }) {
        const view = viewFor(backend, request)
        const nameOf = nodeNames(view)
        const present = query.brief ? shownJob : toJob
        return await withDetails(
          backend,
          () => lazyPage(selectJobs(view, query), query, (job) => present(job, nameOf)),
          ({ id, count, live, proven }) => (proven === count && live === count ? undefined : id),
        )
      },
    }),
    route({
      method: 'GET',
      path: '/v1/jobs/:id',
      need: { role: 'read', subject: 'name' },
      forTasks: true,
      summary: 'Get a job. The ETag, for If-Match, covers its version and its count',
      query: quorumRead,
      answers: { 200: { shape: jobShape }, ...problemAnswers(404, 503) },
      async handle({ params, query, reply }) {
        if (query.quorum) await readByQuorum(backend, kinds.spec.key(params.id!))
        await backend.interests.load([{ job: params.id! }], detailsMs)
        const view = backend.view()
        const job = findJob(view, params.id!)
        reply.header('etag', `"${job.revision}"`)
        return toJob(job, nodeNames(view))
      },
    }),
    route({
      method: 'GET',
      path: '/v1/jobs/:id/allocations',
      reads: 'job',
      need: { role: 'read', subject: 'name' },
      summary: 'List the allocations of a job, including recently ended ones',
      query: { ...paging, ...stateFilter, node: name('Only those on this node.') },
      answers: { 200: { shape: listOf(allocationShape) }, ...problemAnswers(404) },
      handle({ params, query }) {
        const view = backend.view()
        const filter = { ...query, job: params.id! }
        const known = view.job(filter.job) !== undefined || view.allocations(filter).length > 0
        if (!known) throw noJob(view, filter.job)
        return presentAllocations(view, filter)
      },
    }),
    ...explainingRoutes(backend),
  ]
}

function explainingRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/jobs/:id/file',
      need: { role: 'read', subject: 'name' },
      summary: 'Export a job as YAML, without default values',
      query: {
        version: name('This version, instead of the running one.'),
        count: wholeNumber(0, limits.slotsPerJob, 'Set the instance count.'),
        task: name('The task that `cpu` and `memory` apply to. Default: the first task.'),
        cpu: wholeNumber(1, 1_000_000, 'Set the CPU request of that task, in millicores.'),
        memory: wholeNumber(
          1,
          16_777_216,
          'Set the memory request of that task, in MiB. Its hard limit is not lowered.',
        ),
      },
      answers: { 200: { mediaType: 'application/yaml' }, ...problemAnswers(404) },
      handle({ params, query, reply }) {
        const view = backend.view()
        const job = findJob(view, params.id!)
        reply.type('application/yaml; charset=utf-8').header('etag', `"${job.revision}"`)
        return jobFileOf(advised(specOfVersion(view, job, query.version), query))
      },
    }),
    route({
      method: 'GET',
      path: '/v1/jobs/:id/why',
      reads: 'job',
      need: { role: 'read', subject: 'name' },
      summary:
        'Explain where each instance runs or why it is pending, with the score of each candidate node',
      query: {
        slot: wholeNumber(
          0,
          limits.slotsPerJob,
          'List candidate nodes only for the instance with this index.',
        ),
      },
      answers: { 200: { shape: whyShape }, ...problemAnswers(404) },
      handle({ params, query: { slot } }) {
        const view = backend.view()
        const why = view.why(params.id!, slot)
        if (why === undefined) throw noJob(view, params.id!)
        return toWhy(why, nodeNames(view))
      },
    }),
  ]
}

/** Without a name, it is what runs: a version that has failed is given only to whoever asks for it. */
function specOfVersion(view: ClusterView, job: JobView, version: string | undefined): JobSpec {
  if (version === undefined) return specWithCount({ spec: job.activeSpec, count: job.count })
  const found = view
    .history(job.id)
    .find((each) => each.field === 'spec' && each.version === version && each.value !== null)
  if (found === undefined)
    throw new RequestProblem('not-found', `${job.id} no longer has version ${version}`)
  return specWithCount({ spec: found.value as JobSpec, count: job.count })
}

function selectJobs(view: ClusterView, filter: Values<typeof listQuery>): LazyList<JobView> {
  const { folder, state, type, node } = filter
  const prefix = prefixOf(folder)
  const isWanted = (job: JobView): boolean =>
    (state === undefined || job.state === state) && (type === undefined || job.spec.type === type)
  return {
    names: node === undefined ? view.jobIds(prefix) : jobsOn(view, node, prefix),
    itemsOf: (id) => jobAsList(view, id).filter(isWanted),
    keyOf: ({ id }) => [id],
  }
}

/** The runs of scheduled jobs are not listed. */
function jobsOn(view: ClusterView, node: string, prefix: string): string[] {
  const member = findNode(view, node).id
  const jobs = new Set(view.allocations({ member }).map((allocation) => allocation.body.job))
  return [...jobs].filter((id) => id.startsWith(prefix) && scheduleOfRun(id) === undefined).sort()
}
