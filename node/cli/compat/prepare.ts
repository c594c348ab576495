/** All that `up` and `plan` do before they change anything: they look at the cluster and the images, and translate. */
import type { Cluster } from '../../api/cluster.ts'
import type { Job } from '../../api/jobs.ts'
import type { Node } from '../../api/nodes.ts'
import type { Secret } from '../../api/secrets.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, ignoreStatus } from '../../client/failure.ts'
import type { Project } from '../../compat/compose/project/project.ts'
import { folderOfProject, serviceLabel, stackLabel } from '../../compat/compose/stack.ts'
import {
  type StackJob,
  type TranslatedStack,
  translateStack,
} from '../../compat/compose/translate.ts'
import { allNotes } from '../../compat/shared/conversion.ts'
import type { NetworkPolicies } from '../../features/network-policy/routes.ts'
import type { WrittenJob } from '../job-file.ts'
import { describeObstacles, obstaclesOf } from './consent.ts'
import { type Copies, packCopies, warningsOfCopies } from './copies.ts'
import { enginesAmong, findHome, type Home, isLoopback, type Remembered, recall } from './home.ts'
import { localImages, prepareImages } from './images.ts'
import { linesOf, tell } from './project.ts'
import { requireOneJobEach, requireSameVolumes } from './running.ts'
import { type Gift, heldVolumes, leftByCompose, planGifts } from './volumes.ts'

export interface StackFlags {
  readonly build?: boolean
  readonly node?: string
  readonly unrestricted?: boolean
  readonly dryRun?: boolean
}

export interface PreparedStack {
  readonly project: Project
  readonly jobs: readonly (StackJob & WrittenJob)[]
  /** Its jobs before any change. */
  readonly present: readonly Job[]
  readonly hasOlderAgents: boolean
  /** The jobs of services that the file no longer has. */
  readonly orphans: readonly string[]
  /** Its batches that have failed. As in Compose, `up` tries them again. */
  readonly failed: readonly string[]
  /** The volumes of services that have another name now. */
  readonly gifts: readonly Gift[]
  readonly copies: Copies
  /** What the node policies forbid, and how to allow it. Only a dry run goes on if there is any. */
  readonly obstacles: readonly string[]
  readonly home: Home
  readonly remembered: Remembered
  readonly nodes: readonly Node[]
}

type Named = Pick<Project, 'name'>

function jobsInFolder(client: Client, project: Named): Promise<Job[]> {
  return client.list<Job>('/v1/jobs', { folder: folderOfProject(project.name) })
}

/** Jobs that somebody has put into the folder by other means are no part of the stack. */
function isOfStack({ spec }: Job, project: Named): boolean {
  return spec.labels[stackLabel] === project.name
}

export async function jobsOfStack(client: Client, project: Named): Promise<Job[]> {
  return (await jobsInFolder(client, project)).filter((job) => isOfStack(job, project))
}

interface ClusterFacts {
  readonly cluster: Cluster
  readonly nodes: Node[]
  readonly inFolder: Job[]
  readonly remembered: PreparedStack['remembered']
  readonly hasMesh: boolean
}

async function readCluster(client: Client, project: Project): Promise<ClusterFacts> {
  const [cluster, nodes, inFolder, remembered, hasMesh] = await Promise.all([
    client.get<Cluster>('/v1/cluster'),
    client.list<Node>('/v1/nodes'),
    jobsInFolder(client, project),
    recall(client, project),
    isMeshOn(client),
  ])
  return { cluster, nodes, inFolder, remembered, hasMesh }
}

export async function prepareStack(
  client: Client,
  project: Project,
  flags: StackFlags,
): Promise<PreparedStack> {
  const { cluster, nodes, inFolder, remembered, hasMesh } = await readCluster(client, project)
  const present = inFolder.filter((job) => isOfStack(job, project))
  const home = findHome(client, cluster, nodes, flags.node ?? remembered.node)
  const isForeign = (id: string) => inFolder.some((job) => job.id === id && !present.includes(job))
  const held = (await heldVolumes(client, project)).filter(({ job }) => !isForeign(job))
  const adopted = home.isHere ? await leftByCompose(project, held) : []
  const copies = await packCopies(
    project,
    nodes.find(({ name }) => home.isChosen && name === home.node),
  )
  const around = {
    home: home.node,
    copies,
    engineVolumes: [...remembered.volumes, ...adopted],
    isLoopback: nodes.every(({ address }) => isLoopback(address)),
    hasMesh,
    hasOlderAgents: nodes.some(({ version }) => /^0\.[0-2]\./.test(version)),
    secrets: await secretsFor(client, project),
    isUnrestricted: flags.unrestricted,
  }
  // Nobody should wait for a build only to hear that the file is refused.
  const { jobs: first } = accepted(translateStack(project, around))
  requireHome(home, first)
  requireOwnIds(inFolder, project, first)
  // Another home node creates its own volumes.
  if (home.node === remembered.node) requireSameVolumes(first, present)
  const engines = enginesAmong(nodes, cluster)
  const obstacles = describeObstacles(obstaclesOf(first, engines), project.directory)
  if (!flags.dryRun) requireAllowed(obstacles, copies)
  const work = { client, present, rebuilds: flags.build ?? false, isDryRun: flags.dryRun ?? false }
  const images = new Map([
    ...(await imagesOfOthers(project)),
    ...(await prepareImages(first, { ...work, node: engines[0]?.name })),
  ])
  const stack = accepted(translateStack(project, { ...around, images }))
  const warnings = [
    ...linesOf(allNotes(stack)),
    ...warningsOfCluster(stack, cluster, around.isLoopback || hasMesh),
    ...warningsOfHome(stack, home, remembered),
    ...warningsOfCopies(stack.jobs, nodes),
  ]
  for (const line of warnings) tell(`warning: ${line}`)
  const isOrphan = (job: Job): boolean => hasNoService(job, project, stack.jobs)
  const jobs = stack.jobs.map((each) => toSubmit(each, project, present))
  const staying = present.filter((job) => !isOrphan(job))
  requireOneJobEach(jobs, staying)
  return {
    project,
    jobs,
    present,
    hasOlderAgents: around.hasOlderAgents,
    gifts: planGifts(held, { project, jobs, staying, home: home.node }),
    orphans: present.filter(isOrphan).map(({ id }) => id),
    failed: present.flatMap(({ id, type, state }) =>
      type === 'batch' && state === 'failed' ? id : [],
    ),
    copies,
    obstacles,
    home,
    remembered,
    nodes,
  }
}

/** A service that has joined the network of another one no longer has a job of its own. */
function hasNoService({ id, spec }: Job, project: Project, jobs: readonly StackJob[]): boolean {
  const name = spec.labels[serviceLabel] ?? ''
  const isInFile = project.document.get('services')!.entries().has(name)
  const hasJoined = jobs.some(({ members }) =>
    members.slice(1).some(({ service }) => service === name),
  )
  return (!isInFile || hasJoined) && jobs.every(({ job }) => job.id !== id)
}

function toSubmit(
  each: StackJob,
  project: Project,
  present: readonly Job[],
): StackJob & WrittenJob {
  const { file, line, path } = project.document.get('services')!.entries().get(each.service)!.origin
  // `up` starts what somebody has scaled to 0, as it starts what was stopped in Compose.
  const isOff = present.some(
    ({ id, count, type }) => id === each.job.id && count === 0 && type === 'service',
  )
  const job = isOff ? { count: 1, ...each.job } : each.job
  return { ...each, job, source: { document: path, placeOf: () => `${file}:${line}` } }
}

async function secretsFor(client: Client, { document }: Project): Promise<Map<string, string[]>> {
  const all = document.copy().get('secrets') ? await client.list<Secret>('/v1/secrets') : []
  return new Map(all.map(({ name, jobs }) => [name, jobs]))
}

/** Agents of earlier releases do not have this route. */
async function isMeshOn(client: Client): Promise<boolean> {
  const policies = await client
    .get<NetworkPolicies>('/v1/network-policies')
    .catch(ignoreStatus(404))
  return policies?.enforced ?? false
}

/** The image of a service that was not asked for may name a port of one that was. */
async function imagesOfOthers(project: Project) {
  const wanted = project.enabled.filter((name) => !project.wanted.includes(name))
  return wanted.length === 0 ? [] : await localImages(translateStack({ ...project, wanted }).jobs)
}

function accepted(stack: TranslatedStack): TranslatedStack {
  const refusals = allNotes(stack).filter(({ isRefusal }) => isRefusal)
  if (refusals.length === 0) return stack
  throw new CommandFailure(
    'the stack cannot run as it is written, and nothing was changed',
    linesOf(refusals),
  )
}

function requireAllowed(obstacles: readonly string[], copies: Copies): void {
  if (obstacles.length === 0) return
  const staying = [...copies].flatMap(([path, copy]) =>
    'staysBecause' in copy
      ? `${path} does not travel with its job, because ${copy.staysBecause}`
      : [],
  )
  throw new CommandFailure('a node policy forbids the stack, and nothing was changed', [
    ...staying,
    ...obstacles,
  ])
}

/** The folder of a stack may also be a namespace of Kubernetes, or have native jobs. */
function requireOwnIds(
  inFolder: readonly Job[],
  project: Project,
  jobs: readonly StackJob[],
): void {
  const other = inFolder.find(
    (each) => !isOfStack(each, project) && jobs.some(({ job }) => job.id === each.id),
  )
  if (other !== undefined)
    throw new CommandFailure(
      `there is a job ${other.id} that is not part of this stack, so nothing was changed`,
      ['give the stack another name with -p, or stop that job'],
    )
}

function requireHome(home: Home, jobs: readonly StackJob[]): void {
  const bound = jobs.find(({ isAtHome, hostPaths }) => isAtHome && hostPaths.length > 0)
  if (bound === undefined || home.isChosen) return
  throw new CommandFailure(
    `${bound.service} mounts ${bound.hostPaths[0]!.source}, and no node that runs containers is on this machine`,
    ['run `starling up` on the node that has the path, or name that node with --node'],
  )
}

function warningsOfCluster(
  { jobs }: TranslatedStack,
  cluster: Cluster,
  arePortsPrivate: boolean,
): string[] {
  const { servicePath, servicePathReason, name } = cluster
  const lacksNames = jobs.length > 1 && servicePath === 'host-ports'
  return [
    lacksNames ? `On ${name} service names do not resolve: ${servicePathReason}.` : [],
    !arePortsPrivate && jobs.some(({ hasInnerPorts }) => hasInnerPorts)
      ? 'Without the mesh, unpublished ports are also open on a dynamic port of their node.'
      : [],
  ].flat()
}

function warningsOfHome(
  { jobs }: TranslatedStack,
  home: Home,
  { node, volumes }: Remembered,
): string[] {
  const hasPaths = jobs.some(({ isAtHome, hostPaths }) => isAtHome && hostPaths.length > 0)
  return [
    hasPaths && !home.isHere
      ? `The host paths are those of ${home.node}, which is not this machine.`
      : [],
    volumes.length > 0 && node !== home.node
      ? `The data in ${volumes.join(', ')} stays on ${node}, and does not move to ${home.node}.`
      : [],
  ].flat()
}
