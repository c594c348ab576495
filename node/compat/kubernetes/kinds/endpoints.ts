/**
 * Endpoints and EndpointSlices. Those of a Service with a selector are computed from its pods. Clients write the
 * others, and the Service routes to the addresses that they list.
 */
import { randomUUID } from 'node:crypto'
import { isEqual } from '../../shared/json.ts'
import { uidOf } from '../../shared/uid.ts'
import { listedAddresses, serviceListedBy, serviceNameLabel } from '../objects/endpoints.ts'
import {
  type Fields,
  type KubeObject,
  type Named,
  namedBy,
  ownedBy,
  timeAt,
  withMetadata,
  without,
} from '../objects/object.ts'
import { forbidden } from '../objects/refusals.ts'
import { documentOf } from '../store/documents.ts'
import { routeService } from '../store/service-routing.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import { age, listed } from './columns.ts'
import { type Held, type Resource, storedKind } from './resource.ts'
import { selectedBy, type Target } from './service-targets.ts'
import { services } from './services.ts'

const storedEndpoints = storedKind('v1', 'Endpoints', 'endpoints')
const storedSlices = storedKind('discovery.k8s.io/v1', 'EndpointSlice', 'endpointslices')

/** Writes or deletes the object, together with the routing of each Service that it lists addresses for. */
function planOf(state: State, plural: string, next: KubeObject | null, before?: KubeObject): Plan {
  const { namespace, name } = namedBy(next ?? before!)
  const document = documentOf(plural, { namespace, name })
  const names = new Set([next, before].flatMap((each) => (each && serviceListedBy(each)) || []))
  const routings = [...names]
    .filter((each) => state.documents.has(documentOf('services', { namespace, name: each })))
    .map((each) => routeService(state, { namespace, name: each }, new Map([[document, next]])))
  return {
    documents: [
      ...state.put(document, next && { object: next }),
      ...routings.flatMap(({ documents }) => documents),
    ],
    warnings: next === null ? [] : routings.flatMap(({ warnings }) => warnings),
  }
}

function metadataOf({ metadata }: KubeObject, name: string): KubeObject['metadata'] {
  const { namespace, uid, creationTimestamp, labels = {} } = metadata
  return { name, namespace: namespace!, uid: uidOf(`${uid} ${name}`), creationTimestamp, labels }
}

export const endpoints: Resource = {
  ...storedEndpoints,
  shortNames: ['ep'],
  columns: [['Endpoints', ({ subsets = [] }) => listed(subsets.flatMap(placesIn))], age],
  source: 'services',
  stems: (state, scope) => [
    ...services.stems(state, scope),
    ...storedEndpoints.stems(state, scope),
  ],
  objectsAt: endpointsAt,
  write(state, object, held) {
    if (held === undefined || !('isComputed' in held))
      return planOf(state, 'endpoints', object, held?.object)
    const isSame = isEqual(object.subsets ?? [], held.object.subsets)
    const warning =
      'subsets are ignored, because the Service of this name has a selector: remove that'
    const { documents } = storedEndpoints.write(state, without(object, 'subsets'))
    return { documents: documents!, warnings: isSame ? [] : [warning] }
  },
  remove(state, held, { isWithNamespace }) {
    if (isWithNamespace || !('isComputed' in held))
      return planOf(state, 'endpoints', null, held.object)
    // Kubernetes makes them again at once, and kubectl waits for the new uid.
    const renewed = { uid: randomUUID(), creationTimestamp: timeAt(state.now) }
    const metadata = { ...namedBy(held.object), ...renewed }
    return storedEndpoints.write(state, { apiVersion: 'v1', kind: 'Endpoints', metadata })
  },
  gone: async (recent) => [
    ...(await storedEndpoints.gone(recent)),
    ...(await services.gone!(recent))!,
  ],
}

function endpointsAt(state: State, stem: Named): (Held & { readonly isComputed?: true })[] {
  const stored = storedEndpoints.objectsAt(state, stem)
  const [service] = services.objectsAt(state, stem)
  const selected = service && selectedBy(state, service)
  if (selected === undefined) return stored
  const subsets = selected.targets.map(({ ip, isReady, about, ports }) => ({
    [isReady ? 'addresses' : 'notReadyAddresses']: [{ ip, ...about }],
    ports: ports.map((port) => (port.name === '' ? without(port, 'name') : port)),
  }))
  const given = metadataOf(service!.object, stem.name)
  const own = stored[0]?.object.metadata
  const metadata = { ...given, ...own, labels: { ...own?.labels, ...given.labels } }
  const object = { apiVersion: 'v1', kind: 'Endpoints', metadata, subsets }
  const written = Math.max(service!.written, stored[0]?.written ?? 0)
  return [{ object, written, changed: selected.changed, isComputed: true }]
}

function placesIn({ addresses = [], ports = [] }: Fields): string[] {
  return (addresses as Fields[]).flatMap(({ ip }) =>
    ports.length === 0 ? [ip] : ports.map(({ port }: Fields) => `${ip}:${port}`),
  )
}

export const endpointSlices: Resource = {
  ...without(storedSlices, 'gone'),
  columns: [
    ['AddressType', ({ addressType }) => addressType],
    ['Ports', ({ ports }) => listed(ports?.map(({ port = '*' }: Fields) => port))],
    [
      'Endpoints',
      (slice) => listed(slice.endpoints?.flatMap(({ addresses }: Fields) => addresses)),
    ],
    age,
  ],
  source: 'services',
  stems: (state, scope) => [...services.stems(state, scope), ...storedSlices.stems(state, scope)],
  objectsAt: (state, stem) => [...storedSlices.objectsAt(state, stem), ...slicesAt(state, stem)],
  write(state, object, held) {
    if (held !== undefined && 'isComputed' in held) throw isComputed(held)
    const plan = planOf(state, 'endpointslices', object, held?.object)
    const warning = 'Services do not route to an FQDN: write a Service of the type ExternalName'
    return object.addressType === 'FQDN' ? { ...plan, warnings: [warning] } : plan
  },
  remove(state, held, { isWithNamespace }) {
    if (!('isComputed' in held)) return planOf(state, 'endpointslices', null, held.object)
    if (isWithNamespace) return {}
    throw isComputed(held)
  },
}

function isComputed({ object }: Held): Error {
  const why = 'it is computed from its Service, so change that, its pods or its Endpoints'
  return forbidden(endpointSlices, object.metadata.name, why)
}

/** All endpoints of a slice have the same ports, so each address has a slice of its own. */
function slicesAt(state: State, stem: Named): (Held & { readonly isComputed: true })[] {
  const [service] = services.objectsAt(state, stem)
  if (service === undefined || service.object.spec.type === 'ExternalName') return []
  const { targets, changed } = selectedBy(state, service) ?? mirrored(state, stem)
  return targets.map((target) => ({
    written: service.written,
    changed: target.changed ?? changed,
    object: sliceOf(service.object, target),
    isComputed: true,
  }))
}

/** Clients that read only slices see written Endpoints as slices, too. */
function mirrored(state: State, stem: Named): { targets: Target[]; changed: number } {
  const [stored] = storedEndpoints.objectsAt(state, stem)
  const isSkipped =
    stored?.object.metadata.labels?.['endpointslice.kubernetes.io/skip-mirror'] === 'true'
  const targets = (stored && !isSkipped ? listedAddresses(stored.object) : []).map((each) => ({
    ...each,
    uid: uidOf(JSON.stringify([each.ip, each.ports])),
    ports: each.ports.map((port) => ({ name: '', ...port })),
  }))
  return { targets, changed: stored?.written ?? 0 }
}

function sliceOf(service: KubeObject, { uid, ip, isReady, about, ports }: Target): KubeObject {
  const { name } = service.metadata
  const conditions = { ready: isReady, serving: isReady }
  const slice = {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: metadataOf(service, `${name}-${uid.slice(0, 8)}`),
    ports,
    addressType: ip.includes(':') ? 'IPv6' : 'IPv4',
    endpoints: [{ addresses: [ip], conditions, ...about }],
  }
  const labels = { ...slice.metadata.labels, [serviceNameLabel]: name }
  return withMetadata(slice, { labels, ownerReferences: ownedBy(service) })
}
