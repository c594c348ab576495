/** Where the instances of Services are reached: at their own addresses, or else at those of their nodes. */

import type { Stamp } from '../../../../protocol/base/id.ts'
import type { EndpointView } from '../../../../protocol/contract/service.ts'
import { instanceOf } from '../../../../protocol/network-policy/read-workload.ts'
import { uidOf } from '../../shared/uid.ts'
import { type Fields, type KubeObject, type Named, namedBy, ownedBy } from '../objects/object.ts'
import { type Instance, instancesAt } from '../store/instances.ts'
import type { State } from '../store/state.ts'
import { stemOfJob } from '../store/stems.ts'
import { nativeNameOf } from '../translate/names.ts'
import { age, listed } from './columns.ts'
import { nodeNameOf } from './pods.ts'
import type { Resource } from './resource.ts'
import { services } from './services.ts'

/** One instance of a service, with the ports that it has at that address. */
interface Target {
  readonly ip: string
  readonly isReady: boolean
  readonly about: Fields
  readonly ports: readonly Fields[]
  readonly changed: Stamp
}

function targetsOf(state: State, service: KubeObject): Target[] {
  const { namespace } = service.metadata
  const endpoints = state.view.service(nativeNameOf(namedBy(service)))?.endpoints ?? []
  return [...Map.groupBy(endpoints, ({ allocation }) => allocation)].flatMap(
    ([allocation, atNode]) => {
      const ports = atOwnAddress(state, atNode) ?? atNode
      const [{ host: ip, healthy: isReady, member }] = ports as [EndpointView]
      return podsOfAllocation(state, allocation).map(({ name, uid, changed }) => {
        const about = {
          nodeName: nodeNameOf(state, member),
          targetRef: { kind: 'Pod', namespace, name, uid },
        }
        return { ip, isReady, about, changed, ports: ports.map((each) => portOf(service, each)) }
      })
    },
  )
}

/** The endpoints are those of one allocation. Returns undefined if it has no address of its own. */
function atOwnAddress(state: State, endpoints: EndpointView[]): EndpointView[] | undefined {
  const placed = state.view.allocation(endpoints[0]!.allocation)!
  const { address: host, job } = placed.body
  if (host === undefined) return undefined
  const { ports } = instanceOf(state.view, placed, state.view.specs(job)?.activeSpec)
  return endpoints.map((each) => {
    const port = ports.find((it) => it.host === each.port)?.inside ?? each.port
    return { ...each, host, port }
  })
}

function podsOfAllocation(state: State, allocation: string): Instance[] {
  const { job } = state.view.allocation(allocation)!.body
  const pods = state.once(`pods by allocation ${job}`, () =>
    Map.groupBy(instancesAt(state, stemOfJob(job)), (each) => each.allocation?.body.id),
  )
  return pods.get(allocation) ?? []
}

function portOf({ spec }: KubeObject, { listen, port, isUdp: isOfUdp }: EndpointView): Fields {
  const protocol = isOfUdp ? 'UDP' : 'TCP'
  const name = spec.ports?.find(
    (each: Fields) => each.port === listen && each.protocol === protocol,
  )?.name
  return { name: name ?? '', port, protocol }
}

function withTargets(state: State, stem: Named) {
  const selecting = services
    .objectsAt(state, stem)
    .filter(({ object }) => object.spec.type !== 'ExternalName')
  return selecting.map((held) => ({ ...held, targets: targetsOf(state, held.object) }))
}

function metadataOf(
  { metadata: { namespace, uid, creationTimestamp, labels } }: KubeObject,
  name: string,
) {
  return {
    name,
    namespace: namespace!,
    uid: uidOf(`${uid} ${name}`),
    creationTimestamp,
    labels: labels ?? {},
  }
}

export const endpoints: Resource = {
  ...{ apiVersion: 'v1', kind: 'Endpoints', plural: 'endpoints', shortNames: ['ep'] },
  columns: [['Endpoints', ({ subsets = [] }) => listed(subsets.flatMap(placesIn))], age],
  source: 'services',
  stems: services.stems,
  objectsAt: (state, stem) =>
    withTargets(state, stem).map(({ object, written, targets }) => {
      const subsets = targets.map(({ ip, isReady, about, ports }) => ({
        [isReady ? 'addresses' : 'notReadyAddresses']: [{ ip, ...about }],
        ports,
      }))
      const metadata = metadataOf(object, object.metadata.name)
      const changed = Math.max(0, ...targets.map((each) => each.changed))
      return {
        written,
        changed,
        object: { apiVersion: 'v1', kind: 'Endpoints', metadata, subsets },
      }
    }),
  gone: services.gone!,
}

function placesIn({ addresses = [], ports }: Fields): string[] {
  return (addresses as Fields[]).flatMap(({ ip }) =>
    ports.map(({ port }: Fields) => `${ip}:${port}`),
  )
}

/** All endpoints of a slice have the same ports, so each instance has a slice of its own. */
export const endpointSlices: Resource = {
  ...{ apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', plural: 'endpointslices' },
  columns: [
    ['AddressType', ({ addressType }) => addressType],
    ['Ports', ({ ports }) => listed(ports.map(({ port }: Fields) => port))],
    ['Endpoints', (slice) => listed(slice.endpoints[0].addresses)],
    age,
  ],
  source: 'services',
  stems: services.stems,
  objectsAt: (state, stem) =>
    withTargets(state, stem).flatMap(({ object, written, targets }) =>
      targets.map((target) => ({
        written,
        changed: target.changed,
        object: sliceOf(object, target),
      })),
    ),
}

function sliceOf(service: KubeObject, { ip, isReady, about, ports }: Target): KubeObject {
  const own = metadataOf(service, `${service.metadata.name}-${about.targetRef.uid.slice(0, 8)}`)
  const labels = { ...own.labels, 'kubernetes.io/service-name': service.metadata.name }
  return {
    ...{ apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', ports },
    metadata: { ...own, labels, ownerReferences: ownedBy(service) },
    addressType: ip.includes(':') ? 'IPv6' : 'IPv4',
    endpoints: [{ addresses: [ip], conditions: { ready: isReady, serving: isReady }, ...about }],
  }
}
