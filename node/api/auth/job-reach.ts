/**
 * What a job reaches besides itself: things with a name, which are in some folder, and its node. Whoever reaches a node
 * can read the cluster's key there, so folders would mean nothing without a limit on both.
 */

import type { Issue } from '../../../protocol/base/schema.ts'
import { usualNodePorts } from '../../../protocol/commands/node-ports.ts'
import type { AllocationView, ClusterView } from '../../../protocol/contract/view.ts'
import { newestVersionOf } from '../../../protocol/placement/job/deployment.ts'
import { secretsOf, variablesOf } from '../../../protocol/placement/job/documents.ts'
import { byTerms } from '../../../protocol/placement/state/job-index.ts'
import type { Grant } from '../../../protocol/records/access-token.ts'
import { passwordsOf, sourcesOf } from '../../../protocol/records/job/autoscale.ts'
import { awaitedBy } from '../../../protocol/records/job/dependencies.ts'
import type { DockerSpec } from '../../../protocol/records/job/docker.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { folderOf, jobOfRun } from '../../../protocol/records/job/job-id.ts'
import { bundlesOf } from '../../../protocol/records/job/mount.ts'
import { secretsOfRoutes } from '../../../protocol/records/job/service.ts'
import { RequestProblem } from '../../http/problem.ts'
import { specOf, type Versions } from '../../tasks/instance-spec.ts'
import { covers, foldersText, forbidden, isConfined, requireCovered } from './caller.ts'

/** The engine gives all but the last of these to every container. */
const usualCapabilities = (
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP SETGID SETPCAP SETUID ' +
  'SYS_CHROOT IPC_LOCK'
).split(' ')

/** Other drivers have the engine open sockets and files as root. */
const localLogDrivers = ['json-file', 'local', 'none']

/** The fields of a container by which it reaches its node. */
const hostFields: { readonly [field: string]: (docker: DockerSpec) => boolean } = {
  network: ({ network }) => network === 'host',
  mounts: ({ mounts }) =>
    mounts.some(({ source, volume }) => source.includes('/') || volume !== undefined),
  // An older agent lets the engine take over the names in such a file, which could replace the image of another job.
  archive: ({ archive }) => archive !== undefined,
  devices: ({ devices = [] }) => devices.length > 0,
  privileged: ({ privileged = false }) => privileged,
  'capabilities.add': ({ capabilities }) =>
    (capabilities?.add ?? []).some((name) => !usualCapabilities.includes(name)),
  'logs.driver': ({ logs }) => !localLogDrivers.includes(logs?.driver ?? 'json-file'),
}

/** Returns the paths of the fields by which the job reaches its nodes. */
export function hostFieldsOf({ tasks }: Pick<JobSpec, 'tasks'>): string[] {
  return tasks.flatMap(({ docker, ports }, i) => {
    if (docker === undefined) return [`tasks[${i}].process`]
    const used = Object.keys(hostFields).filter((field) => hostFields[field]!(docker))
    // The engine would take over the traffic to any address, such as that of a service.
    const bound = ports.flatMap(({ bind = '127.0.0.1' }, k) =>
      bind === '127.0.0.1' || bind === '::1' ? [] : `ports[${k}].bind`,
    )
    return [...used.map((field) => `docker.${field}`), ...bound].map((it) => `tasks[${i}].${it}`)
  })
}

/** The agent asks them from its own machine, which reaches more than a container does. */
function askedUrls({ autoscale }: JobSpec): string[] {
  const kinds = (['queue', 'query'] as const).filter((kind) => autoscale?.[kind]?.url !== undefined)
  return kinds.map((kind) => `autoscale.${kind}.url`)
}

/** A team gets only the usual ports, because it could take any other from a program that is being restarted. */
function unusualNodePorts({ services }: JobSpec): Issue[] {
  const { first, count } = usualNodePorts
  const message = `must be from ${first} to ${first + count - 1}, unless the token has all folders and host access`
  return services.flatMap(({ nodePort = first }, i) =>
    nodePort >= first && nodePort < first + count
      ? []
      : [{ path: `services[${i}].nodePort`, message }],
  )
}

/** The volume `shop_data` of a Docker engine is in the folder `shop`, since Compose names its volumes that way. */
export function nameOfEngineVolume(volume: string): string {
  return volume.includes('/') ? '' : volume.replace('_', '/')
}

/** `name` is what has to be in a folder of the token, and `what` is how a refusal calls it. */
function namedBy(spec: JobSpec): { path: string; kind: string; what: string; name: string }[] {
  const containers = spec.tasks.flatMap(({ docker }) => docker ?? [])
  const bundles = containers.flatMap(bundlesOf)
  const bundled = (kind: string) => bundles.flatMap((each) => (each.kind === kind ? each.name : []))
  const logins = containers.flatMap(({ logins = [] }) => logins)
  const all = (path: string, kind: string, names: readonly string[]) =>
    [...new Set(names)].map((name) => ({ path, kind, what: `the ${kind} ${name}`, name }))
  const volumes = containers
    .flatMap(({ mounts }) => mounts.map(({ source }) => source))
    .filter((source) => !source.includes('/'))
  const asked = sourcesOf(spec.autoscale).flatMap(({ service }) => service ?? [])
  return [
    ...all('autoscale', 'service', asked),
    ...all('autoscale', 'secret', passwordsOf(spec.autoscale)),
    ...all('tasks', 'secret', [...secretsOf(spec), ...bundled('secret'), ...logins]),
    ...all('services', 'secret', secretsOfRoutes(spec)),
    ...all('tasks', 'variable', [...variablesOf(spec), ...bundled('var')]),
    ...all(spec.needs ? 'needs' : spec.after ? 'after' : 'schedule', 'job', awaitedBy(spec)),
    ...all('reserved', 'job', spec.reserved?.map(({ job }) => job) ?? []),
    ...all('tasks', "engine's volume", volumes).map((each) => ({
      ...each,
      name: nameOfEngineVolume(each.name),
    })),
  ]
}

export function foreignTo(grant: Grant, spec: JobSpec) {
  return namedBy(spec).filter(({ name }) => !covers(grant, name))
}

/** The role `deploy` exists only in clusters without older agents, so it may use the images that it has built. */
function deniedHostFields({ role, hostAccess }: Grant, spec: JobSpec): string[] {
  if (hostAccess) return []
  const all = [...hostFieldsOf(spec), ...askedUrls(spec)]
  return role === 'deploy' ? all.filter((path) => !path.endsWith('.docker.archive')) : all
}

/** Otherwise it could stop a database of a package, or replace it with a container that has its volume. */
export function requireDeployable(grant: Grant, view: ClusterView, name: string): void {
  const id = jobOfRun(name)
  const spec = view.specs(id)?.spec ?? view.stoppedJob(id)?.spec
  if (spec === undefined && view.volumes(id).some(({ state }) => state !== 'deleted'))
    throw forbidden(`an earlier job ${id} has left volumes, so this needs the role submit`)
  if (spec !== undefined && deniedHostFields(grant, spec).length > 0)
    throw forbidden(`${id} has access to its host, so the role deploy may not change it`)
}

const byNamed = byTerms((job) => [
  ...new Set(namedBy(newestVersionOf(job).spec).map(({ kind, name }) => `${kind} ${name}`)),
])

/** A new value changes the jobs that use it. It can be the password of a database, or the script of a process. */
export function requireReplaceable(
  grant: Grant,
  view: ClusterView,
  kind: 'secret' | 'variable',
  name: string,
): void {
  if (grant.role !== 'deploy') return
  for (const job of view.index(byNamed).idsWith(`${kind} ${name}`))
    if (view.specs(job) !== undefined) requireDeployable(grant, view, job)
}

/** Throws a problem that names each field which the grant does not allow. */
export function requireJobAllowed(grant: Grant, spec: JobSpec): void {
  requireCovered(grant, spec.id)
  const issues: Issue[] = [
    ...foreignTo(grant, spec).map(({ path, what }) => ({
      path,
      message: `may not name ${what}, because the token is for ${foldersText(grant)}`,
    })),
    ...deniedHostFields(grant, spec).map((path) => ({
      path,
      message: 'gives access to the host, which needs a token created with --host-access',
    })),
    ...(isConfined(grant) ? unusualNodePorts(spec) : []),
  ].slice(0, 32)
  const [first] = issues
  if (first === undefined) return
  const detail = `the token does not allow this job: ${first.path} ${first.message}`
  throw new RequestProblem('forbidden', detail, { issues })
}

/** A binding of Kubernetes is for one namespace, whichever folders the token has. Throws a problem. */
export function requireOwnFolder(spec: JobSpec): void {
  const foreign = namedBy(spec).find(({ name }) => folderOf(name) !== folderOf(spec.id))
  if (foreign === undefined) return
  const detail = `the job may not name ${foreign.what}, which is not in the namespace of the binding`
  throw new RequestProblem('forbidden', detail)
}

/** A shell in an instance that reaches its node reaches it as well, whoever has submitted the job. */
export function requireEntryAllowed(
  grant: Grant,
  view: Versions,
  allocation: AllocationView,
): void {
  if (grant.hostAccess) return
  const spec = specOf(view, allocation)
  if (spec !== undefined && hostFieldsOf(spec).length === 0) return
  const { id } = allocation.body
  throw forbidden(`${id} has access to its host, so this needs a token with --host-access`)
}
