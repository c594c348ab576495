/** Finds what the path of a request names. Throws a problem where there is no such thing. */

import type { MemberId } from '../../protocol/base/id.ts'
import type {
  AllocationView,
  ClusterView,
  JobView,
  NodeBrief,
  NodeView,
} from '../../protocol/contract/view.ts'
import { byTerms } from '../../protocol/placement/state/job-index.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'
import { folderOf, idProblem } from '../../protocol/records/job/job-id.ts'
import { roleOf, type WithRole } from '../../protocol/records/job/role.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { parameterProblem } from '../http/parameter.ts'
import { RequestProblem } from '../http/problem.ts'

export function findJob(view: ClusterView, id: string): JobView {
  const job = view.job(id)
  if (job === undefined) throw noJob(view, id)
  return job
}

/** Finds the jobs in folders by their names without the folder. */
const byLastPart = byTerms(({ id }) =>
  id.includes('/') ? [id.slice(id.lastIndexOf('/') + 1)] : [],
)

/** Finds a job with several tasks by the ids that they would have as jobs of its folder, as Compose services do. */
const byTaskAsJob = byTerms(({ id, spec }) =>
  id.includes('/') && spec.tasks.length > 1
    ? spec.tasks.map(({ name }) => `${folderOf(id)}/${name}`)
    : [],
)

function hintAtTask(view: ClusterView, id: string): string {
  const owners = id.includes('/') ? view.index(byTaskAsJob).idsWith(id) : []
  const owner = [...owners].sort().find((other) => view.specs(other) !== undefined)
  const task = id.slice(id.lastIndexOf('/') + 1)
  return owner === undefined ? '' : `: ${task} is a task of ${owner}`
}

/** Whoever has named a folder instead is told so, and what to write. */
export function noJob(view: ClusterView, id: string): RequestProblem {
  const folder = id.replace(/\/$/, '')
  const jobs = view.jobIds(`${folder}/`)
  if (jobs.length === 0) {
    // The job of a StatefulSet `db` is `db.statefulset`, and that of a service of Compose is `shop/db`.
    // Whoever asks within a folder may have no right to know of the others.
    const elsewhere = id.includes('/') ? [] : view.index(byLastPart).idsWith(id)
    const alike = [...view.jobIds(`${id}.`).slice(0, 1), ...elsewhere]
      .sort()
      .find((other) => view.specs(other) !== undefined)
    const hint = alike === undefined ? hintAtTask(view, id) : `: did you mean ${alike}?`
    return new RequestProblem('not-found', idProblem(id) ?? `no job ${id}${hint}`)
  }
  const counted = jobs.length === 1 ? '1 job' : `${jobs.length} jobs`
  if (id.endsWith('/'))
    return new RequestProblem(
      'not-found',
      `${id} is a folder with ${counted}, but a single job is needed: name it, such as ${jobs[0]}`,
    )
  const detail =
    `no job ${folder}, but the folder ${folder}/ has ${counted}: name one, such as ${jobs[0]}, ` +
    `or write ${folder}/ for all of them, as in \`starling ps ${folder}/\``
  return new RequestProblem('not-found', detail)
}

export function findAllocation(view: ClusterView, id: string): AllocationView {
  const allocation = view.allocation(id)
  if (allocation === undefined) throw new RequestProblem('not-found', `no allocation ${id}`)
  return allocation
}

/** Looks for the id, then for the name, then for the beginning or the end of an id: tables show the ends of ids. */
export function findNode(view: ClusterView, name: string): NodeView {
  const exact = view.node(name)
  if (exact !== undefined) return exact
  const nodes = view.nodeBriefs()
  const named = nodes.filter((node) => node.body?.name === name)
  const fits = named.length > 0 ? named : nodes.filter((node) => isPartOf(name, node.id))
  if (fits.length === 1) return view.node(fits[0]!.id)!
  if (fits.length === 0) throw new RequestProblem('not-found', `no node ${name}`)
  return view.node(theOnlyPresent(fits, name).id)!
}

/** Machines may have had one name in turn. Returns the ids of all that are gone, or else of the one that is meant. */
export function findGoneNodes(view: ClusterView, name: string): string[] {
  const listed = view
    .nodeBriefs()
    .filter(({ body, state }) => body?.name === name && (state === 'down' || state === 'left'))
  // A node that has left is listed only for a day.
  const unlisted = view
    .keys(kinds.node.prefix)
    .map((key) => kinds.node.idsOf(key)[0])
    .filter((id) => (id === name || nodeName(view, id) === name) && view.node(id) === undefined)
  const gone = [...listed.map(({ id }) => id), ...unlisted]
  return gone.length > 0 ? gone : [findNode(view, name).id]
}

export function isPartOf(name: string, id: string): boolean {
  return id.startsWith(name) || (name.length >= 4 && id.endsWith(name))
}

/** A machine that was set up anew has its old name and a new id, and the node with its old id is down or has left. */
function theOnlyPresent(fits: readonly NodeBrief[], name: string): NodeBrief {
  const present = fits.filter((node) => node.state === 'alive' || node.state === 'suspect')
  if (present.length === 1) return present[0]!
  const meant = present.length > 0 ? present : fits
  const ids = meant.slice(0, 5).map((node) => node.id)
  throw new RequestProblem(
    'ambiguous',
    `${name} is ambiguous, and matches ${meant.length} nodes: ${ids.join(', ')}`,
  )
}

/** The name of a node, or its id as long as its record has not arrived. */
export function nodeName(view: ClusterView, member: string): string {
  // `view.node` would count the node's allocations, for each event.
  return kinds.node.read(view.record(kinds.node.key(member))?.body ?? null)?.name ?? member
}

/** The same as `nodeName`, for a list: each node is looked up once. */
export function nodeNames(view: ClusterView): (member: string) => string {
  const names = new Map<string, string>()
  return (member) => {
    let name = names.get(member)
    if (name === undefined) {
      name = nodeName(view, member)
      names.set(member, name)
    }
    return name
  }
}

/** `starling up` puts it on each job. The API must not load the Compose code for it. */
const serviceLabel = 'compose.service'

interface WithTasks {
  readonly job: string
  readonly tasks: readonly (WithRole & { readonly name: string })[]
}

/** Returns the first of the main tasks. In a Compose job, the service whose network the other tasks use wins. */
export function defaultTaskOf({ tasks }: WithTasks, labels: JobSpec['labels'] = {}): string {
  const first = tasks[0]!
  if (roleOf(first) === 'sidecar' && labels[serviceLabel] !== undefined) return first.name
  return (tasks.find((task) => roleOf(task) === 'main') ?? first).name
}

export function findTask(
  view: ClusterView,
  body: WithTasks,
  asked = defaultTaskOf(body, view.specs(body.job)?.spec.labels),
): string {
  const names = body.tasks.map(({ name }) => name)
  if (names.includes(asked)) return asked
  throw parameterProblem([{ path: '?task', message: `must be one of ${names.join(', ')}` }])
}

export function aliveMembers(view: ClusterView): MemberId[] {
  return view.nodeBriefs().flatMap(({ id, state }) => (state === 'alive' ? id : []))
}
