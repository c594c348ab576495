/** Ingress objects. They are only stored here, and each agent with an ingress reads its routes from them. */
import { isIP } from 'node:net'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import { placeOf, stampIn, takenText } from '../../../../protocol/routing/claims.ts'
import { ownersOf } from '../../../features/ingress/table/build.ts'
import { isOffer } from '../../../features/ingress/table/offer.ts'
import { readOffers } from '../../../features/ingress/table/read.ts'
import { type Fields, type KubeObject, namedBy } from '../objects/object.ts'
import { invalid } from '../objects/refusals.ts'
import { documentOf } from '../store/documents.ts'
import { ingressesIn, isOfOtherController } from '../store/ingresses.ts'
import type { State } from '../store/state.ts'
import { type Plan, sentenceOf } from '../store/submit.ts'
import { readIngress } from '../translate/ingress.ts'
import { folderOf } from '../translate/names.ts'
import { age, listed } from './columns.ts'
import { type Held, type Resource, storedKind, withStatus } from './resource.ts'

const stored = storedKind('networking.k8s.io/v1', 'Ingress', 'ingresses')
const addressesMax = 16

export const ingresses: Resource = {
  ...stored,
  objectsAt: (state, stem) =>
    stored.objectsAt(state, stem).map((held) => withAddresses(state, held)),
  source: 'nodes',
  shortNames: ['ing'],
  columns: [
    ['Class', ({ spec }) => spec?.ingressClassName ?? '<none>'],
    ['Hosts', ({ spec }) => spec?.rules?.map(({ host = '*' }: Fields) => host).join(',') ?? '*'],
    [
      'Address',
      ({ status }) =>
        status?.loadBalancer?.ingress
          ?.map(({ ip, hostname }: Fields) => ip ?? hostname)
          .join(',') ?? '',
    ],
    ['Ports', ({ spec }) => listed(spec?.tls ? [80, 443] : [80])],
    age,
  ],
  write,
}

function withAddresses(state: State, held: Held): Held {
  const ingress = state.once('ingress addresses', () => addressesOf(state))
  if (ingress.length === 0 || isOfOtherController(state.documents, held.object)) return held
  return readIngress(held.object).routes.length === 0
    ? held
    : withStatus(held, { loadBalancer: { ingress } })
}

function addressesOf({ view }: State): Fields[] {
  const hosts = view
    .nodeBriefs()
    .flatMap(({ state, body }) => (isPresent(state) && body?.ingressHost) || [])
  return [...new Set(hosts)]
    .sort()
    .slice(0, addressesMax)
    .map((host) => (isIP(host) ? { ip: host } : { hostname: host }))
}

function write(state: State, object: KubeObject): Plan {
  if (isOfOtherController(state.documents, object)) return stored.write(state, object)
  const named = namedBy(object)
  const [document, folder] = [documentOf('ingresses', named), folderOf(named.namespace)]
  const { routes, refusals, leftOut, ignored } = readIngress(object)
  const owners = ownersOf(
    readOffers(state.partial.view, ingressesIn(state.documents)).filter(isOffer),
    state.view.reservations(),
  )
  const wanted = routes.map(({ field, route }) => ({ field, place: placeOf(route) }))
  const taken = wanted
    .filter(({ place }) => !owners.allows(folder, place))
    .map(({ field, place }) => ({ path: field, message: takenText(place) }))
  if (refusals.length + taken.length > 0)
    throw invalid(ingresses, named.name, [...refusals, ...taken])
  const held = state.documents.get(document)?.content().claims
  const sinceOf = (place: string) =>
    owners.since(folder, place) ?? stampIn(held, place) ?? state.stamp
  const claims = Object.fromEntries(wanted.map(({ place }) => [place, sinceOf(place)]))
  return {
    documents: state.put(document, { object, claims }),
    warnings: [...leftOut, ...ignored].map(sentenceOf),
  }
}

/** `extensions/v1beta1` has other names for a backend and its parts. */
export function toFirstIngress({ spec = {}, ...rest }: KubeObject): KubeObject {
  const backendOf = ({ service, ...other }: Fields) =>
    service
      ? { serviceName: service.name, servicePort: service.port?.name ?? service.port?.number }
      : other
  const { defaultBackend, ...others } = spec
  const renamed = JSON.stringify({ ...others, backend: defaultBackend }, (key, value) =>
    key === 'backend' && value ? backendOf(value) : value,
  )
  return { ...rest, spec: JSON.parse(renamed) }
}
