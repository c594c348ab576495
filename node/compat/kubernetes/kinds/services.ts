/** Services. Each has the address that its name has in the cluster. */

import { randomUUID } from 'node:crypto'
import type { Issue } from '../../../../protocol/base/schema.ts'
import { byPort } from '../../../../protocol/commands/node-ports.ts'
import { rangeOf } from '../../../../protocol/discovery/address-range.ts'
import { usualAddressOf } from '../../../../protocol/discovery/service-addresses.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { folderOf as folderOfName } from '../../../../protocol/records/job/job-id.ts'
import { isUdp, listenPortOf, serviceIn } from '../../../../protocol/records/job/service.ts'
import { isEqual } from '../../shared/json.ts'
import { uidOf } from '../../shared/uid.ts'
import { withDefaults } from '../objects/defaults.ts'
import {
  type Fields,
  type KubeObject,
  keyOf,
  type Named,
  namedBy,
  timeAt,
  withMetadata,
  without,
} from '../objects/object.ts'
import { forbidden, invalid } from '../objects/refusals.ts'
import { documentOf } from '../store/documents.ts'
import { selectedTag } from '../store/marks.ts'
import type { Recent } from '../store/recent.ts'
import { byOwnService } from '../store/relations.ts'
import { builtInServices, isBuiltIn, routeService } from '../store/service-routing.ts'
import { namespaceOf, type State } from '../store/state.ts'
import { parseKey, prefixOfScope, sortedStems } from '../store/stems.ts'
import { type Plan, sentenceOf } from '../store/submit.ts'
import { terms } from '../store/terms.ts'
import { type Workload, workloadById } from '../store/workloads.ts'
import { folderOf, nativeNameOf } from '../translate/names.ts'
import { checkService, freeNodePort } from '../translate/services.ts'
import { builtInService } from './built-in-services.ts'
import { age, labelsText, listed } from './columns.ts'
import { type Held, type Resource, storedKind } from './resource.ts'
import { withSettings } from './settings.ts'
import { namesInVersions } from './workload-kind.ts'

const stored = withSettings(storedKind('v1', 'Service', 'services'))

export const services: Resource = {
  ...stored,
  ...{ shortNames: ['svc'], isInAll: true, fields: ['spec.clusterIP', 'spec.type'] },
  columns: [
    ['Type', ({ spec }) => spec.type],
    ['Cluster-IP', ({ spec }) => spec.clusterIP ?? '<none>'],
    [
      'External-IP',
      ({ spec, status }) =>
        spec.externalName ??
        listed(status.loadBalancer.ingress?.map(({ ip, hostname }: Fields) => ip ?? hostname)),
    ],
    ['Port(s)', ({ spec }) => listed(spec.ports?.map(portText))],
    age,
    ['Selector', ({ spec }) => labelsText(spec.selector), 'wide'],
  ],
  source: 'services',
  stems: (state, scope) => [
    ...stored.stems(state, scope),
    state.view.index(byOwnService).terms(prefixOfScope(scope)),
    sortedStems(Object.values(builtInServices).map(parseKey), scope),
  ],
  objectsAt: servicesAt,
  write(state, object, held) {
    if (held && 'offeredBy' in held) throw isPartOfJob(held)
    if (isBuiltIn(namedBy(object), object)) return writeBuiltIn(state, object, held)
    const { clusterIP } = object.spec
    const written = withNodePorts(state, object, held?.object)
    const spec = clusterIP === 'None' ? written : without(written, 'clusterIP', 'clusterIPs')
    const next = { ...object, spec }
    const { refusals, warnings } = checkService(next)
    if (refusals.length > 0) throw invalid(services, object.metadata.name, refusals)
    const address = addressOf(state, namedBy(object))
    const isOther = ![undefined, 'None', address].includes(clusterIP)
    const other = isOther
      ? [`spec.clusterIP is ignored: the address is derived from the name, and is ${address}`]
      : []
    const had = new Set(portsOf(held?.object).map(({ nodePort }) => nodePort))
    const added = portsOf(next).filter(({ nodePort }) => nodePort && !had.has(nodePort))
    const plan = withRouting(state, stored.write(state, next, held), namedBy(object), next)
    // Clients list the addresses of a Service without a selector.
    const remarks = warnings.filter(({ path }) => path !== 'spec.selector')
    return {
      ...plan,
      contested: added.map(({ nodePort }) => `node-port ${nodePort}`),
      warnings: [...remarks.map(sentenceOf), ...other, ...plan.warnings!],
    }
  },
  remove(state, held) {
    if ('offeredBy' in held) throw isPartOfJob(held)
    if ('isBuiltIn' in held) return renewBuiltIn(state, held)
    const named = namedBy(held.object)
    const plan = withRouting(state, stored.remove(state, held), named, null)
    const ofEndpoints = state.put(documentOf('endpoints', named), null)
    return { ...plan, documents: [...plan.documents!, ...ofEndpoints] }
  },
  gone: servicesGone,
}

function withRouting(state: State, plan: Plan, named: Named, next: KubeObject | null): Plan {
  const pending = new Map([[documentOf('services', named), next]])
  const { documents, warnings } = routeService(state, named, pending)
  return { ...plan, documents: [...plan.documents!, ...documents], warnings }
}

function writeBuiltIn(state: State, object: KubeObject, held: Held | undefined): Plan {
  const named = namedBy(object)
  const plan = withRouting(state, stored.write(state, object, held), named, object)
  const isSame = isEqual(object.spec.ports, builtInService(state, named).object.spec.ports)
  const warning = 'spec is ignored: each agent serves this Service itself, unless it has a selector'
  return { ...plan, warnings: isSame && object.spec.type === 'ClusterIP' ? [] : [warning] }
}

/** Kubernetes makes it again at once, and kubectl waits for the new uid. */
function renewBuiltIn(state: State, held: Held): Plan {
  const renewed = { uid: randomUUID(), creationTimestamp: timeAt(state.now) }
  const { object } = builtInService(state, namedBy(held.object))
  return stored.write(state, withMetadata(object, renewed), held)
}

/** Jobs that have not come through this door have such ports, too. */
function isOfferedBeyond(state: State, namespace: string, port: number): boolean {
  const { view } = state.partial
  return view
    .index(byPort)
    .idsWith(String(port))
    .filter((id) => folderOfName(id) !== folderOf(namespace))
    .flatMap((id) => view.specs(id)!.activeSpec.services.map(({ name }) => serviceIn(id, name)))
    .some((name) => view.service(name)?.nodePorts?.[port] !== undefined)
}

function servicesWithPort(state: State, port: number): KubeObject[] {
  return state.storedWith(terms.nodePort(port)).map((each) => each.content().object)
}

/** A Service has its port of the nodes also while no job offers it, so no job of another folder may take that. */
export function takenNodePorts(state: State, job: JobSpec): Issue[] {
  const isForeign = ({ metadata }: KubeObject) =>
    folderOf(metadata.namespace!) !== folderOfName(job.id)
  const message = 'is used by a Service in another folder: choose another one'
  return job.services.flatMap(({ nodePort }, i) =>
    nodePort !== undefined && servicesWithPort(state, nodePort).some(isForeign)
      ? [{ path: `services[${i}].nodePort`, message }]
      : [],
  )
}

/** Returns the spec with a port of the nodes for each port that needs one. A port keeps the one that it has had. */
function withNodePorts(state: State, object: KubeObject, before: KubeObject | undefined): Fields {
  const { spec, metadata } = object
  if (spec.ports === undefined) return spec
  const isOpen = spec.type === 'NodePort' || spec.type === 'LoadBalancer'
  if (!isOpen)
    return { ...spec, ports: spec.ports.map((port: Fields) => without(port, 'nodePort')) }
  const isOfOthers = (port: number): boolean =>
    servicesWithPort(state, port).some((each) => each.metadata.uid !== metadata.uid) ||
    isOfferedBeyond(state, metadata.namespace!, port)
  const own = new Set([object, before].flatMap(portsOf).map(({ nodePort }) => nodePort))
  const isTaken = (port: number): boolean => own.has(port) || isOfOthers(port)
  const ports = portsOf(object).map((port, i) => {
    const clash = {
      path: `spec.ports[${i}].nodePort`,
      message: 'is used by another Service: choose another one, or leave it out',
    }
    if (port.nodePort && isOfOthers(port.nodePort)) throw invalid(services, metadata.name, [clash])
    if (port.nodePort || port.protocol === 'UDP') return port
    const had = portsOf(before).find((each) => each.port === port.port && each.nodePort)?.nodePort
    const nodePort =
      had ?? freeNodePort(`${metadata.namespace}/${metadata.name}:${port.port}`, isTaken)
    own.add(nodePort)
    return { ...port, nodePort }
  })
  return { ...spec, ports }
}

function portsOf(service: KubeObject | undefined): Fields[] {
  return service?.spec.ports ?? []
}

function isPartOfJob(held: Held) {
  const why = `it is a part of the job ${(held as NativeService).offeredBy}, so change or delete that one`
  return forbidden(services, held.object.metadata.name, why)
}

async function servicesGone(recent: Recent): Promise<Named[]> {
  const ofJobs = await namesInVersions(recent, (job) =>
    job.services.map(({ name }) => ({ namespace: namespaceOf(job.id), name })),
  )
  return [...(await stored.gone(recent)), ...ofJobs]
}

function portText({ port, nodePort, protocol }: Fields): string {
  return `${port}${nodePort ? `:${nodePort}` : ''}/${protocol}`
}

/** A Service that selects nothing yet is told the address that it will get, unless another name takes it first. */
function addressOf(state: State, named: Named): string {
  const name = nativeNameOf(named)
  const given = state.view.address(name)
  return given ?? usualAddressOf(name, rangeOf(state.node(state.view.self) ?? {}))
}

/** A stored Service hides those of jobs, and the first job hides the others. */
function ownServiceAt(state: State, named: Named): Held[] {
  const written = stored.objectsAt(state, named)
  const [job] = written.length > 0 ? [] : state.view.index(byOwnService).idsWith(keyOf(named))
  if (job === undefined)
    return isBuiltIn(named, written[0]?.object)
      ? [builtInService(state, named, written[0])]
      : written
  const offered = servicesOfJob(workloadById(state, job)!)
  return offered.filter(({ object }) => object.metadata.name === named.name)
}

function servicesAt(state: State, named: Named): Held[] {
  return ownServiceAt(state, named).map((held) => {
    const { spec } = held.object
    const clusterIP = spec.clusterIP ?? addressOf(state, namedBy(held.object))
    const address = spec.type !== 'ExternalName' && { clusterIP, clusterIPs: [clusterIP] }
    // helm waits until a load balancer has an address. This one is reached from the nodes only.
    const loadBalancer = spec.type === 'LoadBalancer' ? { ingress: [{ ip: clusterIP }] } : {}
    return {
      ...held,
      object: { ...held.object, spec: { ...spec, ...address }, status: { loadBalancer } },
    }
  })
}

interface NativeService extends Held {
  readonly offeredBy: string
}

function servicesOfJob({ job: { id, spec: job }, object, written }: Workload): NativeService[] {
  const own = job.services.filter(({ tags }) => !tags.includes(selectedTag))
  const { namespace, uid, creationTimestamp } = object.metadata
  return [...Map.groupBy(own, ({ name }) => name)].map(([name, offers]) => {
    const ports = offers.flatMap((offer) => {
      const port = listenPortOf(job.tasks, offer)
      const protocol = isUdp(job.tasks, offer) ? 'UDP' : 'TCP'
      return port === undefined
        ? []
        : [{ name: offer.port, port, targetPort: offer.port, protocol }]
    })
    const metadata = {
      name,
      namespace: namespace!,
      uid: uidOf(`${uid} ${name}`),
      creationTimestamp,
    }
    const spec = {
      selector: object.spec.selector?.matchLabels,
      ...(ports.length > 0 ? { ports } : { clusterIP: 'None' }),
    }
    return {
      offeredBy: id,
      written,
      object: withDefaults({ apiVersion: 'v1', kind: 'Service', metadata, spec }),
    }
  })
}
