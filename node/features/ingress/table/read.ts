/** Reads from the view of the cluster which routes are offered, and where they lead. */

import type { JobId } from '../../../../protocol/base/id.ts'
import type { EndpointView, ServiceView } from '../../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { byTerms } from '../../../../protocol/placement/state/job-index.ts'
import { listenPortOf, serviceIn } from '../../../../protocol/records/job/service.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { claimsOfJob, placeOfWish } from '../../../../protocol/routing/job-claims.ts'
import { isWish } from '../../../../protocol/routing/wish.ts'
import { askedBy } from '../../../../protocol/routing/wishes.ts'
import type { Backend } from '../../../api/backend.ts'
import { readNodes } from '../../discovery/read-table.ts'
import { buildTable } from './build.ts'
import { isOffer, type Offer, type Refused, type Services } from './offer.ts'
import type { RoutingTable } from './table.ts'

type View = Pick<
  ClusterView,
  'self' | 'blockOf' | 'time' | 'nodes' | 'service' | 'index' | 'specs' | 'record' | 'reservations'
>

/** Returns the routes that do not come from jobs, such as those of Kubernetes Ingress objects. */
export type OtherOffers = (services: Services) => (Offer | Refused)[]
export type RouteSource = (view: ClusterView) => OtherOffers
/** The code of a source is loaded only when routes are needed. */
export type LoadRouteSource = (backend: Backend) => Promise<RouteSource>

export function readOffers(view: View, otherOffers: OtherOffers): (Offer | Refused)[] {
  const read = new Map<string, ServiceView | undefined>()
  const services: Services = {
    get: (name) => (read.has(name) ? read : read.set(name, view.service(name))).get(name),
  }
  const asking = view.index(withRoutes).idsWith('')
  const ofJobs = asking.flatMap((id) => offersOfJob(view, id, services))
  return [...ofJobs, ...otherOffers(services)]
}

export function readRoutingTable(view: View, otherOffers: OtherOffers): RoutingTable {
  const offers = readOffers(view, otherOffers).filter(isOffer)
  const { shares: _, ...table } = buildTable(offers, view.reservations(), {
    get: (name) => view.service(name),
  })
  return { self: view.self, nodes: readNodes(view), ...table }
}

export const withRoutes = byTerms(({ id }, records) => {
  const body = kinds.spec.read(records.read(kinds.spec.key(id))?.body ?? null)
  return body && (body.claims !== undefined || askedBy(body.spec).length > 0) ? [''] : []
})

function offersOfJob(view: View, id: JobId, services: Services): (Offer | Refused)[] {
  const spec = view.specs(id)?.activeSpec
  if (spec === undefined) return []
  const claims = new Map(claimsOfJob(id, view).map(({ place, since }) => [place, since]))
  return askedBy(spec).map((asked) => {
    const origin = { kind: 'job', name: id, field: asked.field } as const
    if (!isWish(asked)) return { ...origin, problem: asked.problem }
    const service = serviceIn(id, asked.service.name)
    const listen = listenPortOf(spec.tasks, asked.service)
    const isMeant = (each: EndpointView) =>
      each.job === id && each.portName === asked.service.port && each.listen === listen
    const place = placeOfWish(spec, asked)
    const { scaled = {} } = services.get(service) ?? {}
    return {
      ...{ ...origin, route: asked.route, place, service },
      since: claims.get(place) ?? Number.MAX_SAFE_INTEGER,
      endpoints: services.get(service)?.endpoints.filter(isMeant) ?? [],
      ...(Object.hasOwn(scaled, id) && { scaled: { [id]: scaled[id]! } }),
      isSticky: asked.service.sessionAffinity === 'client-ip',
    }
  })
}
