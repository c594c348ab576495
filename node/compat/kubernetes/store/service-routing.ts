/**
 * Derives the document by which the core routes a Service (protocol/records/service-documents.ts) from the Service and
 * the addresses that clients have listed for it. It is written together with each of those objects.
 */
import { stampAt } from '../../../../protocol/base/id.ts'
import { limits } from '../../../../protocol/base/limits.ts'
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import type { AllocationView } from '../../../../protocol/contract/view.ts'
import { addressBook } from '../../../../protocol/discovery/address-book.ts'
import { rangeOf } from '../../../../protocol/discovery/address-range.ts'
import { isExternal } from '../../../../protocol/discovery/external-address.ts'
import { isEnded } from '../../../../protocol/records/allocation.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import {
  type PortMapping,
  type ServiceDocument,
  type ServiceTarget,
  servicePortsMax,
  servicePrefix,
  targetsMax,
} from '../../../../protocol/records/service-documents.ts'
import { type ListedAddress, listedAddresses, serviceListedBy } from '../objects/endpoints.ts'
import { type Fields, type KubeObject, keyOf, type Named } from '../objects/object.ts'
import { nativeNameOf } from '../translate/names.ts'
import { documentOf } from './documents.ts'
import { instancesAt } from './instances.ts'
import type { State } from './state.ts'
import { jobIdsIn, possibleStems } from './stems.ts'
import { terms } from './terms.ts'

export interface Routing {
  /** It is empty if the document is up to date. */
  readonly documents: DocumentChange[]
  readonly warnings: string[]
}

/** The objects that a request is about to write, by the names of their documents. One that it deletes is null. */
export type Pending = ReadonlyMap<string, KubeObject | null>

/** These are served by each agent itself, unless a Service with a selector takes the name. */
export const builtInServices = { api: 'default/kubernetes', dns: 'kube-system/kube-dns' }

export function isBuiltIn(named: Named, stored: KubeObject | undefined): boolean {
  return Object.values(builtInServices).includes(keyOf(named)) && !hasSelector(stored)
}

export function hasSelector(service: KubeObject | undefined): boolean {
  return Object.keys(service?.spec?.selector ?? {}).length > 0
}

/** Returns the change that gives a document of the core this content, unless it has that. */
export function changeTo(state: State, name: string, content: object | null): DocumentChange[] {
  const held = kinds.document.read(state.view.record(kinds.document.key(name))?.body ?? null)
  const text = content === null ? undefined : JSON.stringify(content)
  return held?.text === text ? [] : [{ name, body: text === undefined ? null : { text } }]
}

export function olderAgentsWarning(state: State, what: string): string[] {
  const older = state.olderNode()
  return older === undefined ? [] : [`the node ${older} does not route by ${what}: upgrade it`]
}

export function routeService(state: State, named: Named, pending: Pending = new Map()): Routing {
  const objectOf = (name: string): KubeObject | undefined =>
    pending.has(name)
      ? (pending.get(name) ?? undefined)
      : state.documents.get(name)?.content().object
  const service = objectOf(documentOf('services', named))
  const name = nativeNameOf(named)
  if (service === undefined || service.spec.type === 'ExternalName' || isBuiltIn(named, service))
    return { documents: changeTo(state, servicePrefix + name, null), warnings: [] }
  const sources = new Set([
    ...state.documents.index.idsWith(terms.listedFor(named.namespace, named.name)),
    ...pending.keys(),
  ])
  const kinds = hasSelector(service) ? ['EndpointSlice'] : ['EndpointSlice', 'Endpoints']
  const listed = [...sources]
    .sort()
    .flatMap((each) => objectOf(each) ?? [])
    .filter((each) => kinds.includes(each.kind) && serviceListedBy(each) === named.name)
    .flatMap(listedAddresses)
  const found = listed.map((each) => targetOf(state, service, each))
  const wanted = found.filter((each) => typeof each !== 'string')
  const empty = documentOfService(state, name, service)
  const targets = fitting(wanted, limits.documentLength - JSON.stringify(empty).length)
  return {
    documents: changeTo(state, servicePrefix + name, { ...empty, targets }),
    warnings: [
      ...found.filter((each) => typeof each === 'string').slice(0, 3),
      ...(targets.length < wanted.length
        ? [`the Service routes only to the first ${targets.length} addresses`]
        : []),
      ...(targets.length > 0 ? olderAgentsWarning(state, 'listed addresses') : []),
    ],
  }
}

function documentOfService(state: State, name: string, service: KubeObject): ServiceDocument {
  const isHeadless = service.spec.clusterIP === 'None'
  const ports = routedPorts(service).map(({ port, protocol, nodePort }) => ({
    listen: port,
    ...(protocol === 'UDP' ? { isUdp: true } : nodePort && { nodePort }),
  }))
  const address = state.view.index(addressBook).toKeepFor(name)
  return {
    born: stampAt(Date.parse(service.metadata.creationTimestamp) || 0),
    ...(address && { address }),
    ports: isHeadless ? [] : ports,
    ...(service.spec.sessionAffinity === 'ClientIP' && { isSticky: true }),
    ...(isHeadless && { isHeadless }),
    targets: [],
  }
}

export function routedPorts({ spec }: KubeObject): Fields[] {
  const ports: Fields[] = spec.ports ?? []
  return ports.filter(({ protocol }) => protocol !== 'SCTP').slice(0, servicePortsMax)
}

/** Clients of a headless Service connect to the port of the pod. */
export function mappingOf({ spec }: KubeObject, ofService: Fields, port: number): PortMapping {
  const listen = spec.clusterIP === 'None' ? port : ofService.port
  return { listen, port, ...(ofService.protocol === 'UDP' && { isUdp: true }) }
}

/** Returns a sentence if the Service cannot route there. */
function targetOf(
  state: State,
  service: KubeObject,
  listed: ListedAddress,
): ServiceTarget | string {
  const { ip, isReady, about } = listed
  const { namespace = '', name: serviceName } = service.metadata
  const isHeadless = service.spec.clusterIP === 'None'
  const ports = routedPorts(service).flatMap((wanted) => {
    const isMeant = ({ name = '', protocol }: Fields): boolean =>
      name === (wanted.name ?? '') && protocol === wanted.protocol
    const port = listed.ports.find(isMeant)?.port
    return port === undefined ? [] : [mappingOf(service, wanted, port)]
  })
  const refusal = `the Service ${serviceName} does not route to ${ip}`
  if (ports.length === 0 && !isHeadless)
    return `${refusal}: give its ports the names and protocols that they have in the Service`
  const common = { ...(isHeadless && about.hostname && { name: about.hostname }), isReady, ports }
  const pod = podAt(state, namespace, listed)?.body
  if (pod !== undefined) return { job: pod.job, allocation: pod.id, ...common }
  const ownRanges = [
    rangeOf(state.node(state.view.self) ?? {}).cidr,
    state.view.meshSetting()?.cidr,
  ]
  if (isHeadless || isExternal(ip, ownRanges)) return { host: ip, ...common }
  return `${refusal}: that is neither a pod of this namespace nor an IPv4 address outside the cluster`
}

function podAt(state: State, namespace: string, listed: ListedAddress): AllocationView | undefined {
  const { view } = state
  const byAddress = state.once(`pods by address ${namespace}`, () => {
    const jobs = jobIdsIn(state, namespace)
    state.requireJobs(jobs)
    const live = jobs
      .flatMap((job) => view.allocations({ job }))
      .filter(({ body }) => !isEnded(body.state))
      .sort((a, b) => claimOf(a) - claimOf(b))
    return new Map(
      live.flatMap((each) => [
        [view.slotAddress(each.body.job, each.body.slot), each],
        [each.body.address, each],
      ]),
    )
  })
  return byAddress.get(listed.ip) ?? podAtNode(state, namespace, listed)
}

/** The pods of one slot share its address, and the one with the strongest claim is meant. */
function claimOf({ state }: AllocationView): number {
  if (state === 'lost') return 0
  return state === 'running' ? 2 : 1
}

/** A pod without an address of its own shows that of its node, so only its name tells which one is meant. */
function podAtNode(
  state: State,
  namespace: string,
  { ip, about: { targetRef } }: ListedAddress,
): AllocationView | undefined {
  if (targetRef?.kind !== 'Pod' || !targetRef.name) return undefined
  const pod = possibleStems({ namespace, name: targetRef.name })
    .flatMap((stem) => instancesAt(state, stem))
    .find(({ name }) => name === targetRef.name)
  if (pod?.allocation === undefined || pod.job.tasks.some((it) => it.docker?.network === 'host'))
    return undefined
  const { body, member } = pod.allocation
  return ip === (body.host ?? state.node(member)?.host) ? pod.allocation : undefined
}

/** Returns the first targets whose JSON has at most so many characters. */
function fitting(targets: readonly ServiceTarget[], length: number): ServiceTarget[] {
  let left = length
  return targets.slice(0, targetsMax).filter((each) => {
    left -= JSON.stringify(each).length + 1
    return left >= 0
  })
}
