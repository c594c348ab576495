/** Which files the nodes keep, what is on its way to them, and who needs it. Each node tells only of its own files. */

import type { MemberId } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import { boolean, list, object, optional } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { VolumeView } from '../../../protocol/contract/volume-view.ts'
import { callerOf } from '../../api/auth/caller.ts'
import { viewFor, visibleFiles } from '../../api/auth/visible.ts'
import type { Backend } from '../../api/backend.ts'
import { holdingsAnswer, removalAnswer } from '../../api/cluster/answers.ts'
import { findJob, nodeName } from '../../api/find.ts'
import { askNodes, type Missing, wasForwarded } from '../../api/proxy.ts'
import { anyText, whole } from '../../api/shapes.ts'
import type { Unwritten } from '../../base/json/shapes.ts'
import { name } from '../../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { objectShape, type Route, route } from '../../http/route.ts'
import { signalOf } from '../../http/stream.ts'
import type { ContainerEngine, PullProgress } from '../../tasks/runtime/runtime.ts'
import type { Artifacts } from './artifacts.ts'
import { jobsWithFiles, namedIn } from './care.ts'
import { fileNameOf } from './sources/sources.ts'

const missing = list(object({ node: anyText, reason: anyText }), 100_000)

const arriving = object({
  node: anyText,
  /** The URL, or the node that sends it. */
  from: anyText,
  /** Bytes. */
  received: whole,
  /** Undefined if the sender does not say. */
  size: optional(whole),
  bytesPerSecond: whole,
})

const holding = object({
  sha256: anyText,
  /** The name of the file, if a job says where it comes from, or what it is a copy of. */
  name: optional(anyText),
  /** What it takes of the disk of a node, with what was unpacked from it. 0 while it arrives. */
  bytes: whole,
  /** Unix time in milliseconds. */
  usedAt: whole,
  /** The nodes that have it. */
  nodes: list(anyText, 100_000),
  arriving: list(arriving, 100_000),
  /** The jobs that name it, or of whose volumes it is a copy. */
  jobs: list(anyText, 100_000),
})

const pull = object({
  node: anyText,
  image: anyText,
  jobs: list(anyText, 100_000),
  /** Bytes. */
  received: whole,
  size: optional(whole),
  bytesPerSecond: whole,
  isUnpacking: boolean(),
})

const holdingsShape = objectShape('Artifacts', {
  items: list(holding, 100_000),
  pulls: optional(list(pull, 100_000)),
  missing,
})

const removedShape = objectShape('RemovedArtifact', { nodes: list(anyText, 100_000), missing })

export type Arriving = Unwritten<typeof arriving>

export interface Holding extends Omit<Unwritten<typeof holding>, 'arriving'> {
  readonly arriving: readonly Arriving[]
}

export interface NodePull extends PullProgress {
  readonly node: string
}

export interface Holdings {
  readonly items: readonly Holding[]
  /** The images that engines are pulling. Older agents leave it out. */
  readonly pulls?: readonly NodePull[]
  readonly missing: readonly Missing[]
}

export interface RemovedArtifact {
  readonly nodes: readonly string[]
  readonly missing: readonly Missing[]
}

export function holdingRoutes(
  backend: Backend,
  artifacts: Artifacts,
  engine?: ContainerEngine,
): Route[] {
  return [listRoute(backend, artifacts, engine), removeRoute(backend, artifacts)]
}

function listRoute(backend: Backend, artifacts: Artifacts, engine?: ContainerEngine): Route {
  return route({
    method: 'GET',
    path: '/v1/artifacts',
    need: { role: 'read', subject: 'own' },
    summary: 'List stored artifacts, and the files and images that are being downloaded',
    query: { job: name('Only those of this job, on the nodes that have instances of it.') },
    answers: { 200: { shape: holdingsShape }, ...problemAnswers(404) },
    async handle({ query: { job }, request, reply }): Promise<Holdings> {
      const own = await holdingsHere(backend, artifacts)
      const view = viewFor(backend, request)
      const node = nodeName(view, backend.self)
      const ownPulls = (engine?.pulls() ?? []).map((each) => ({ node, ...each }))
      if (wasForwarded(request)) return { items: own, pulls: ownPulls, missing: [] }
      const path = '/v1/artifacts'
      const question = { path, schema: holdingsAnswer, instead: 'name a job' }
      const others = membersFor(view, job).filter((member) => member !== backend.self)
      const { answers, missing } = await askNodes(backend, others, question, signalOf(reply))
      const items = merge([...own, ...answers.flatMap((each) => each.items)], backend.view())
      const wanted = job === undefined ? undefined : filesOf(view, job)
      const isWanted = ({ sha256 }: Holding) => wanted === undefined || wanted.has(sha256)
      const all = [...ownPulls, ...answers.flatMap((each) => each.pulls ?? [])]
      const pulls = all.filter(({ jobs }) => job === undefined || jobs.includes(job))
      const [caller, files] = [callerOf(request), items.filter(isWanted)]
      return { items: visibleFiles(caller, files), pulls: visibleFiles(caller, pulls), missing }
    },
  })
}

function filesOf(view: ClusterView, job: string): Set<string> {
  const copies = view.volumes(job).flatMap(({ archives }) => archives)
  // Volumes outlive their job.
  const jobs = copies.length > 0 && view.job(job) === undefined ? [] : [findJob(view, job)]
  return new Set([...namedIn(jobs).keys(), ...copies])
}

function membersFor(view: ClusterView, job: string | undefined): MemberId[] {
  const present = view.nodeBriefs().flatMap(({ id, state }) => (isPresent(state) ? id : []))
  const isCopied = (volume: VolumeView) => volume.archives.length > 0
  if (job === undefined || view.volumes(job).some(isCopied)) return present
  // `status` asks, too, and must not wait for a node that is known to be gone.
  const hosts = new Set(view.allocations({ job }).map(({ member }) => member))
  return present.filter((id) => hosts.has(id))
}

async function holdingsHere(backend: Backend, artifacts: Artifacts): Promise<Holding[]> {
  const view = backend.view()
  const node = nodeName(view, backend.self)
  const about = usersIn(view)
  const kept = (await artifacts.kept()).map(({ sha256, bytes, usedAt }) => ({
    ...{ sha256, bytes, usedAt: Math.round(usedAt), nodes: [node], arriving: [] },
    ...about(sha256),
  }))
  const coming = [...(await artifacts.arriving())].map(([sha256, progress]) => {
    const bytesPerSecond = Math.round(progress.bytesPerSecond)
    const arriving = [{ node, ...progress, bytesPerSecond }]
    return { sha256, bytes: 0, usedAt: Date.now(), nodes: [], arriving, ...about(sha256) }
  })
  return [...kept, ...coming]
}

/** What jobs and volumes tell of a file: its name, and who needs it. */
function usersIn(view: ClusterView): (sha256: string) => Pick<Holding, 'name' | 'jobs'> {
  const users = new Map<string, { name?: string; jobs: string[] }>()
  for (const job of jobsWithFiles(view))
    for (const { sha256, source } of namedIn([job]).values()) {
      const known = users.get(sha256) ?? { jobs: [] }
      if (source !== undefined) known.name = fileNameOf(source)
      known.jobs.push(job.id)
      users.set(sha256, known)
    }
  for (const { job, slot, name, archives } of view.volumes())
    for (const sha256 of archives) {
      const known = users.get(sha256) ?? {
        name: `snapshot of volume ${job}/${slot}:${name}`,
        jobs: [],
      }
      if (!known.jobs.includes(job)) known.jobs.push(job)
      users.set(sha256, known)
    }
  return (sha256) => users.get(sha256) ?? { jobs: [] }
}

/** One item for each file, the largest first. */
function merge(all: readonly Holding[], view: ClusterView): Holding[] {
  const about = usersIn(view)
  const merged = Map.groupBy(all, ({ sha256 }) => sha256).values()
  const items = [...merged].map((same) => ({
    ...same[0]!,
    // An older agent does not tell what is a copy of a volume.
    ...(same[0]!.jobs.length === 0 && about(same[0]!.sha256)),
    bytes: Math.max(...same.map(({ bytes }) => bytes)),
    usedAt: Math.max(...same.map(({ usedAt }) => usedAt)),
    nodes: same.flatMap(({ nodes }) => nodes).sort(),
    arriving: same.flatMap(({ arriving }) => arriving),
  }))
  return items.sort((a, b) => b.bytes - a.bytes || (a.sha256 < b.sha256 ? -1 : 1))
}

function removeRoute(backend: Backend, artifacts: Artifacts): Route {
  return route({
    method: 'DELETE',
    path: '/v1/artifacts/:sha256',
    need: { role: 'operate', subject: 'cluster' },
    summary: 'Delete an artifact from all nodes, unless a job or a volume snapshot uses it',
    answers: { 200: { shape: removedShape }, ...problemAnswers(409) },
    async handle({ params, request, reply }): Promise<RemovedArtifact> {
      const view = backend.view()
      const sha256 = params.sha256!
      const copied = view.volumes().find(({ archives }) => archives.includes(sha256))
      if (copied !== undefined)
        throw new RequestProblem(
          'exists',
          `the file is part of the snapshot of volume ${copied.id} of the job ${copied.job}, and cannot be deleted`,
        )
      const { jobs } = usersIn(view)(sha256)
      if (jobs.length > 0)
        throw new RequestProblem('exists', `the job ${jobs[0]} needs the file: stop that first`)
      const isHere = (await artifacts.kept()).some((each) => each.sha256 === sha256)
      if (isHere) await artifacts.remove(sha256)
      const own = isHere ? [nodeName(view, backend.self)] : []
      if (wasForwarded(request)) return { nodes: own, missing: [] }
      const path = `/v1/artifacts/${sha256}`
      const question = {
        method: 'DELETE',
        path,
        schema: removalAnswer,
        instead: 'ask each node',
      } as const
      const others = membersFor(view, undefined).filter((member) => member !== backend.self)
      const { answers, missing } = await askNodes(backend, others, question, signalOf(reply))
      return { nodes: [...own, ...answers.flatMap(({ nodes }) => nodes)].sort(), missing }
    },
  })
}
