/** The routes of the stored Ingress objects of Kubernetes. A backend is a Service, whichever jobs offer that. */

import type { EndpointView } from '../../../../protocol/contract/service.ts'
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import type { RouteSpec } from '../../../../protocol/records/job/service.ts'
import { placeOf, stampIn } from '../../../../protocol/routing/claims.ts'
import type { Backend } from '../../../api/backend.ts'
import { allEndpointsOf } from '../../../features/discovery/read-table.ts'
import {
  isOffer,
  type Offer,
  type Refused,
  type Services,
} from '../../../features/ingress/table/offer.ts'
import type { OtherOffers, RouteSource } from '../../../features/ingress/table/read.ts'
import { type Fields, type KubeObject, namedBy } from '../objects/object.ts'
import { classOf, type IngressRoute, readIngress } from '../translate/ingress.ts'
import { jobIdOf, nativeNameOf } from '../translate/names.ts'
import {
  type Documents,
  documentOf,
  documentsOf,
  parseDocumentName,
  type Stored,
} from './documents.ts'

const guarded =
  'another Ingress restricts access to this host in a way that the ingress cannot: change or delete that one'

const ownController = 'starling/ingress'
const challenges = '/.well-known/acme-challenge/'

/** Whether an IngressClass gives the object to another controller. */
export function isOfOtherController(documents: Documents, ingress: KubeObject): boolean {
  const name = classOf(ingress)
  const found = documents.get(documentOf('ingressclasses', { namespace: '', name }))
  return (
    name !== 'starling' &&
    (found?.content().object.spec?.controller ?? ownController) !== ownController
  )
}

export function ingressObjects(backend: Backend): RouteSource {
  return (view) => ingressesIn(documentsOf(backend).read(view))
}

export async function loadIngressObjects(backend: Backend): Promise<RouteSource> {
  await documentsOf(backend).catchUp(backend.view())
  return ingressObjects(backend)
}

export function ingressesIn(documents: Documents): OtherOffers {
  return (services) => offersOfIngresses(documents, services)
}

function offersOfIngresses(documents: Documents, services: Services): (Offer | Refused)[] {
  const stored = documents.storedAs('ingresses')
  const damaged = new Set<Stored>()
  // Another member may have stored fields of any type, and this runs where an error would end the agent.
  const ofAll = <T>(read: (each: Stored) => readonly T[]) =>
    stored.flatMap((each) => {
      try {
        const isSkipped = damaged.has(each) || isOfOtherController(documents, each.content().object)
        return isSkipped ? [] : read(each)
      } catch {
        damaged.add(each)
        return []
      }
    })
  // An earlier release has stored what is refused now. Its paths must not be served by the other objects of its host.
  const closed = new Set(ofAll(closedBy))
  const secure = new Set(ofAll(securedBy))
  const offers = ofAll((each) => offersOf(each, documents, services, secure)).map((each) => {
    const { kind, name, field } = each
    const isClosed = isOffer(each) && closed.has(`${folderOf(name)} ${each.place}`)
    return isClosed ? { kind, name, field, problem: guarded } : each
  })
  return [...offers, ...[...damaged].map(refusalOfDamaged)]
}

function refusalOfDamaged(stored: Stored): Refused {
  const name = nativeNameOf(
    parseDocumentName(stored.name) ?? { namespace: 'default', name: stored.name },
  )
  const problem = 'the stored object or its Service cannot be read: write both again'
  return { kind: 'ingress', name, field: 'spec', problem }
}

function closedBy(stored: Stored): string[] {
  const { object } = stored.content()
  if (readIngress(object).refusals.length === 0) return []
  const folder = folderOf(nativeNameOf(namedBy(object)))
  return (object.spec?.rules ?? [{}]).map(({ host }: Fields) => `${folder} ${host || '*'}`)
}

/** The certificate of one object holds for the paths that others add to its host, as it does in ingress-nginx. */
function securedBy(stored: Stored): string[] {
  const { object } = stored.content()
  const secure = readIngress(object).routes.filter(
    ({ route }) => route.tls?.secret ?? route.tls?.acme,
  )
  return secure.map(({ route }) => `${object.metadata.namespace} ${placeOf(route)}`)
}

function offersOf(
  stored: Stored,
  documents: Documents,
  services: Services,
  secure: ReadonlySet<string>,
): (Offer | Refused)[] {
  const { object, claims } = stored.content()
  const { namespace } = namedBy(object)
  const origin = { kind: 'ingress', name: nativeNameOf(namedBy(object)) } as const
  const { routes, refusals, leftOut, allowsHttp } = readIngress(object)
  const refused = [...refusals, ...leftOut].map(({ path, message }) => ({
    ...origin,
    field: path,
    problem: message,
  }))
  const offers = routes.map((asked) => {
    const { field, service: name, port } = asked
    const own = withIssuedSecret(asked, namespace, documents)
    const service = nativeNameOf({ namespace, name })
    const found = services.get(service)
    const { isSticky = false, scaled } = found ?? {}
    const endpoints = found === undefined ? [] : allEndpointsOf(found)
    const written = documents.get(documentOf('services', { namespace, name }))?.content().object
    const place = placeOf(own)
    // A CA checks its challenge before the host has a certificate.
    const staysPlain = allowsHttp || own.path?.startsWith(challenges)
    const inherits = own.tls === undefined && !staysPlain && secure.has(`${namespace} ${place}`)
    const route = inherits ? { ...own, tls: {} } : own
    return {
      ...{ ...origin, field, route, place, service, isSticky },
      ...(scaled && { scaled }),
      since: stampIn(claims, place) ?? stored.stamp,
      endpoints: endpoints.filter((each) => !each.isUdp && isAt(each, port, written?.spec)),
    }
  })
  return [...offers, ...refused]
}

/** A certificate that an issuer has stored takes precedence over one from the ingress's own ACME client. */
function withIssuedSecret(
  { route, secretName: name }: IngressRoute,
  namespace: string,
  documents: Documents,
): RouteSpec {
  if (!route.tls?.acme || !name || !documents.has(documentOf('secrets', { namespace, name })))
    return route
  const { acme: _, ...tls } = route.tls
  return { ...route, tls: { ...tls, secret: jobIdOf('Secret', namespace, name) } }
}

/** `spec` is that of the Service. A native job has none, and gives the names of the ports itself. */
function isAt(
  { listen, portName }: EndpointView,
  port: number | string,
  spec: Fields | undefined,
): boolean {
  if (spec === undefined) return port === listen || port === portName
  const found = spec.ports?.find((each: Fields) => port === each.name || port === each.port)
  if (found === undefined) return false
  if (spec.clusterIP !== 'None') return listen === found.port
  // A headless Service has the ports of its pods.
  return [listen, portName].includes(found.targetPort || found.port)
}
