/** What people could change, computed from what this agent knows and what the others tell of use. */

import { list, literal, object, optional } from '../../../protocol/base/schema.ts'
import { shownAllocation } from '../../../protocol/contract/shown.ts'
import type { ClusterView, JobView } from '../../../protocol/contract/view.ts'
import { viewFor } from '../../api/auth/visible.ts'
import type { Backend } from '../../api/backend.ts'
import { findJob, nodeNames } from '../../api/find.ts'
import { toJob } from '../../api/jobs.ts'
import { toNode } from '../../api/nodes.ts'
import { anyText, measured, toWritten, whole, writtenFields } from '../../api/shapes.ts'
import { usageOf } from '../../api/usage.ts'
import { allAllocations, jobAsList } from '../../api/whole-cluster.ts'
import { flatMapInSlices } from '../../base/slices.ts'
import { advised } from '../../http/job-file/written.ts'
import { problemShape, RequestProblem } from '../../http/problem.ts'
import { objectShape, type Route, route } from '../../http/route.ts'
import { signalOf } from '../../http/stream.ts'
import type { Advice, Observed } from './advice.ts'
import { feasibleAdvice } from './feasible.ts'
import { adviseOnJobs } from './jobs.ts'
import { Lapses } from './lapses.ts'
import { adviseOnNodes } from './nodes.ts'
import { adviseOnRequests } from './requests.ts'

const kinds = [
  'asks-too-much',
  'asks-too-little',
  'no-check',
  'one-instance',
  'uneven-spread',
  'limited-node',
  'hot-node',
  'clock-off',
  'flapping-node',
] as const

export const adviceSchema = object({
  kind: literal(...kinds),
  /** What it is about. One of them is there. */
  job: optional(anyText),
  node: optional(anyText),
  /** One sentence. */
  say: anyText,
  /** The figures behind it. */
  evidence: anyText,
  /** What to do. */
  todo: anyText,
  /** What the job would have instead. CPU and memory are in millicores and MiB. A job with several tasks names one. */
  change: optional(
    object({
      count: optional(whole),
      task: optional(anyText),
      cpu: optional(whole),
      memory: optional(whole),
    }),
  ),
  /** What would come free in the whole cluster, in millicores and MiB. */
  frees: optional(object({ cpu: measured, memory: measured })),
})
const adviceList = list(adviceSchema, 100_000)

const adviceShape = objectShape('Advice', { items: adviceList })
const appliedShape = objectShape('AppliedAdvice', { ...writtenFields, applied: adviceList })

const dayMs = 24 * 60 * 60_000

export function adviceRoutes(backend: Backend): Route[] {
  const lapses = new Lapses(backend)
  return [
    route({
      method: 'GET',
      path: '/v1/advice',
      reads: 'all',
      need: { role: 'read', subject: 'own' },
      summary: 'Recommend changes for better capacity and resilience',
      answers: { 200: { shape: adviceShape } },
      async handle({ request, reply }) {
        const now = backend.view().time()
        const observed = await observe(backend, viewFor(backend, request), lapses, signalOf(reply))
        const all = [...adviseOnNodes(observed), ...(await adviseInSlices(observed, now))]
        return { items: all.sort((a, b) => gainOf(b) - gainOf(a)) }
      },
    }),
    applyRoute(backend),
  ]
}

async function adviseInSlices(observed: Observed, now: number): Promise<Advice[]> {
  const uses = Map.groupBy(observed.uses, ({ job }) => job)
  const allocations = Map.groupBy(observed.allocations, ({ job }) => job)
  return await flatMapInSlices(observed.jobs, (job) => {
    const own = { uses: uses.get(job.id) ?? [], allocations: allocations.get(job.id) ?? [] }
    const ofJob: Observed = { ...observed, ...own, jobs: [job] }
    return [
      ...feasibleAdvice(adviseOnRequests(ofJob, now), job.spec, observed.nodes),
      ...adviseOnJobs(ofJob),
    ]
  })
}

function applyRoute(backend: Backend): Route {
  const refused = { shape: problemShape }
  return route({
    method: 'POST',
    path: '/v1/jobs/:id/apply-advice',
    reads: 'job',
    need: { role: 'deploy', subject: 'name' },
    summary: 'Set the CPU and memory of a job to its observed usage. No limit is lowered',
    answers: {
      200: { shape: appliedShape },
      404: refused,
      409: refused,
      422: refused,
      502: refused,
    },
    async handle({ params, request, reply }) {
      const job = findJob(backend.view(), params.id!)
      const applied = await adviceOnUse(backend, job, signalOf(reply))
      const changed = applied.reduce((spec, { change }) => advised(spec, change!), job.activeSpec)
      const { count: _, ...spec } = changed
      const command = { spec, mode: 'replace', ifMatch: job.revision, copies: null } as const
      const answer = await backend.request({ type: 'submit-job', ...command }, request.headers)
      return { ...toWritten(answer), applied }
    },
  })
}

/** Rejects if there is none, or if an instance may have used more than is known. */
async function adviceOnUse(backend: Backend, job: JobView, signal: AbortSignal): Promise<Advice[]> {
  const view = backend.view()
  const all = view.allocations({ job: job.id })
  const running = all.filter(({ state }) => state === 'running')
  const { items: uses, missing } = await usageOf(backend, running, view.time() - dayMs, signal)
  if (missing.length > 0)
    throw new RequestProblem(
      'unreachable',
      `${missing[0]!.node} does not report what ${job.id} uses there: try again later`,
    )
  const jobs = [{ id: job.id, spec: job.activeSpec }]
  const nameOf = nodeNames(view)
  const allocations = all.map((each) => shownAllocation(each, view, nameOf))
  const wanted = adviseOnRequests({ jobs, uses, allocations }, view.time())
  const advice = feasibleAdvice(wanted, job.activeSpec, view.nodes().map(toNode))
  const applicable = advice.filter(({ change }) => change !== undefined)
  if (applicable.length > 0) return applicable
  if (advice[0]) throw new RequestProblem('invalid', `${advice[0].say} ${advice[0].todo}`)
  const detail = `${job.id} requests about what it uses, or none of its instances has run for an hour`
  throw new RequestProblem('invalid', detail)
}

/** Risks come first, then what frees most memory. */
function gainOf({ kind, frees }: Advice): number {
  return kind === 'asks-too-much'
    ? (frees?.memory ?? 0) + (frees?.cpu ?? 0)
    : 1e9 - kinds.indexOf(kind)
}

async function observe(
  backend: Backend,
  view: ClusterView,
  lapses: Lapses,
  signal: AbortSignal,
): Promise<Observed> {
  const nameOf = nodeNames(view)
  const all = await allAllocations(view)
  const running = all.filter(({ state }) => state === 'running')
  const { items: uses } = await usageOf(backend, running, view.time() - dayMs, signal)
  return {
    nodes: view.nodes().map(toNode),
    jobs: await flatMapInSlices(view.jobIds(), (id) =>
      jobAsList(view, id).map((job) => toJob(job, nameOf)),
    ),
    allocations: await flatMapInSlices(all, (each) => [shownAllocation(each, view, nameOf)]),
    uses,
    lapses: new Map(
      [...lapses.count(Date.now())].map(([member, count]) => [nameOf(member), count]),
    ),
  }
}
