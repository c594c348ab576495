/** Reads from the view of the cluster what network policies need to know about a job. */
import type { JobId } from '../base/id.ts'
import type { Knowledge } from '../contract/shards.ts'
import type { AllocationView, ClusterView } from '../contract/view.ts'
import { hashesOf, isHashOf } from '../placement/job/spec-hash.ts'
import { type AllocationBody, isEnded } from '../records/allocation.ts'
import { instanceFlags } from '../records/instance-flags.ts'
import type { JobSpec } from '../records/job/job.ts'
import { folderOf, jobOfRun } from '../records/job/job-id.ts'
import { policyLabelsOf } from '../records/job/label-match.ts'
import { listenPortOf, portInside, portsOfSlot, serviceIn } from '../records/job/service.ts'
import { isPublished } from '../records/job/task.ts'
import { entriesOf, hashOfKey } from '../records/kept.ts'
import { kinds } from '../records/kinds.ts'
import { parseAddress } from '../records/mesh-range.ts'
import { restrictionsOf } from './restrictions.ts'
import type {
  Entrance,
  Instance,
  InstancePort,
  ServicePort,
  TaskPort,
  Workload,
} from './workload.ts'

/** `before` is what was read last. The instances of a deleted job keep those rules until they have ended. */
export function readWorkload(
  view: ClusterView,
  id: JobId,
  before: Workload | undefined,
): Workload | undefined {
  const knowledge = view.knowledgeOf(id)
  const running = view
    .allocations({ job: id })
    .filter((each) => !isEnded(each.body.state) && holdsItsAddress(view, each, knowledge))
  const spec = view.specs(id)?.activeSpec
  const instances = running.map((each) => instanceOf(view, each, spec))
  if (spec !== undefined)
    return {
      id,
      labels: policyLabelsOf(spec),
      restrictions: restrictionsOf(spec, view),
      instances,
      ...(knowledge === 'unknown' && { isPartial: true }),
      entrances: [
        ...serviceEntrances(view, spec),
        ...writtenEntrances(view, id),
        ...slotEntrances(view, spec, running),
      ],
    }
  if (running.length === 0) return undefined
  if (before === undefined) return unknownWorkload(view, id, instances)
  const isSame = (a: Instance, b: Instance): boolean =>
    a.address === b.address && a.host === b.host && a.ports[0]?.host === b.ports[0]?.host
  const known = instances.map((each) => before.instances.find((old) => isSame(old, each)) ?? each)
  return { ...before, instances: known }
}

/**
 * A sharded record that gets no updates may name an address that another job has by now. The host's list reaches all
 * nodes, and tells which instances have ended. Of an unknown job, only those count that the list confirms.
 */
function holdsItsAddress(
  view: ClusterView,
  { member, body }: AllocationView,
  knowledge: Knowledge,
): boolean {
  if (knowledge === 'complete' || member === view.self) return true
  const key = kinds.allocation.key(member, body.id)
  const record = view.record(key)
  if (record?.shard === undefined) return true
  const list = kinds.kept.read(view.record(kinds.kept.key(member))?.body ?? null)
  const listed = list && entriesOf(list, record.shard).find((each) => each.key === hashOfKey(key))
  if (listed === undefined) return knowledge === 'stale'
  return listed.stamp <= record.stamp || (listed.flags & instanceFlags.live) !== 0
}

/** Nobody knows the labels of this job, so it is closed if its folder has any restriction. */
function unknownWorkload(view: ClusterView, id: JobId, instances: Instance[]): Workload {
  const spec = { id, labels: {}, tasks: [], services: [] }
  const { ingress, egress } = restrictionsOf(spec, view, true)
  const restrictions = { ingress: ingress.map(() => []), egress: egress.map(() => []) }
  return { id, labels: {}, restrictions, instances, entrances: [] }
}

/** `active` is the version of the job that runs now. */
export function instanceOf(view: ClusterView, placed: AllocationView, active?: JobSpec): Instance {
  const { member, body } = placed
  const tasks = versionOf(view, body, active)?.tasks ?? []
  const ports = Object.entries(body.ports).flatMap(([name, host]): InstancePort[] => {
    const port = portNamed(tasks, name)
    if (port !== undefined) return [{ ...port, inside: port.inside ?? host, host }]
    const unknown = { name, inside: host, host, isPublished: false }
    return (['tcp', 'udp'] as const).map((protocol) => ({ ...unknown, protocol }))
  })
  return {
    isLocal: member === view.self,
    isProcess: tasks.some(({ process }) => process !== undefined),
    hasNetwork: tasks.some(({ docker }) => docker?.network !== 'none'),
    host: ifIpv4(view.hostOf(placed)),
    address: ifIpv4(body.address),
    ports,
  }
}

/** A node without the mesh may have a hostname or an IPv6 address, and these texts become part of rules. */
function ifIpv4(address: string | undefined): string | undefined {
  return parseAddress(address ?? '') === undefined ? undefined : address
}

/** During a rolling update, older instances listen on the ports of their own version. */
function versionOf(view: ClusterView, body: AllocationBody, active?: JobSpec): JobSpec | undefined {
  for (const kind of [kinds.spec, kinds.proven]) {
    const version = kind.read(view.record(kind.key(jobOfRun(body.job)))?.body ?? null)
    if (version !== undefined && isHashOf(hashesOf(version), body.specHash)) return version.spec
  }
  return active
}

export function portNamed(
  tasks: JobSpec['tasks'],
  name: string,
): (TaskPort & Pick<InstancePort, 'isPublished' | 'isBound'>) | undefined {
  for (const task of tasks) {
    const port = task.ports.find((each) => each.name === name)
    if (port === undefined) continue
    const inside = portInside(task, port) ?? port.host
    const reach = { isPublished: isPublished(port), ...(port.bind && { isBound: true as const }) }
    return { name, protocol: port.protocol ?? 'tcp', inside, ...reach }
  }
  return undefined
}

function serviceEntrances(view: ClusterView, { id, tasks, services }: JobSpec): Entrance[] {
  return services.flatMap((service) => {
    const { meshPort } = service
    const target: TaskPort | undefined =
      portNamed(tasks, service.port) ??
      (meshPort && { name: '', protocol: meshPort.udp ? 'udp' : 'tcp', inside: meshPort.number })
    const port = listenPortOf(tasks, service)
    if (target === undefined || port === undefined) return []
    return entrancesAt(view, serviceIn(id, service.name), { port, target }, service.nodePort)
  })
}

/** The ways to instances that have joined a service, or that somebody has listed as its endpoints. */
function writtenEntrances(view: ClusterView, id: JobId): Entrance[] {
  return view.writtenPorts(id).flatMap(({ service, listen, port, isUdp = false, portName }) => {
    const target: TaskPort = { name: portName ?? '', protocol: isUdp ? 'udp' : 'tcp', inside: port }
    const nodePort = view
      .serviceDocument(service)
      ?.ports.find((each) => each.listen === listen && !each.isUdp && !isUdp)?.nodePort
    return entrancesAt(view, service, { port: listen, target }, nodePort)
  })
}

function entrancesAt(
  view: ClusterView,
  service: string,
  { port, target }: Pick<Entrance, 'port' | 'target'>,
  nodePort: number | undefined,
): Entrance[] {
  const address = view.address(service)
  const leadsOutside = view.serviceDocument(service)?.targets.some(({ host }) => host !== undefined)
  return [
    ...(address === undefined
      ? []
      : [{ address, port, target, ...(leadsOutside && { leadsOutside }) }]),
    ...(nodePort === undefined ? [] : [{ address: undefined, port: nodePort, target }]),
  ]
}

/** Returns the ports of the folder's services that have a document, and no endpoint outside the cluster. */
export function openEndedPorts(view: ClusterView, folder: string): ServicePort[] {
  return view.serviceNames(folder && `${folder}/`).flatMap((name) => {
    const document = folderOf(name) === folder ? view.serviceDocument(name) : undefined
    const address = document && view.address(name)
    if (address === undefined || document!.targets.some(({ host }) => host !== undefined)) return []
    return document!.ports.flatMap(({ listen, isUdp, nodePort }): ServicePort[] => [
      { address, port: listen, protocol: isUdp ? 'udp' : 'tcp' },
      ...(nodePort ? [{ address: undefined, port: nodePort, protocol: 'tcp' } as const] : []),
    ])
  })
}

function slotEntrances(
  view: ClusterView,
  spec: JobSpec,
  running: readonly AllocationView[],
): Entrance[] {
  if (!spec.slotAddresses) return []
  return running.flatMap(({ body }) => {
    const address = view.slotAddress(spec.id, body.slot)
    if (address === undefined) return []
    return portsOfSlot(spec, body.ports).map(({ listen, name }) => {
      const port = portNamed(spec.tasks, name)!
      return { address, port: listen, target: { ...port, inside: port.inside ?? body.ports[name] } }
    })
  })
}
