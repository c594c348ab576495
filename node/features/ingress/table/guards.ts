/** Turns the access rules of routes into what a proxy checks. */
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import { serviceIn } from '../../../../protocol/records/job/service.ts'
import { pathOf } from '../../../../protocol/routing/wish.ts'
import { keyOf } from '../../discovery/balancer.ts'
import { isCallable, toInstance } from '../../discovery/read-table.ts'
import { dotSegment } from './match.ts'
import type { Offer, Services } from './offer.ts'
import type { Authenticator, Guard, RoutingTable, Rule } from './table.ts'

/** Routes with one host and path share their requests, so the rules of each apply to all. */
export function guardsOf(
  group: readonly Offer[],
  all: readonly Offer[],
  services: Services,
): Guard[] {
  const guarded = group.filter(({ route }) => route.access !== undefined)
  const distinct = new Map(guarded.map((offer) => [JSON.stringify(offer.route.access), offer]))
  return [...distinct.values()].map((offer) => {
    const authenticator = authenticatorOf(offer, all, services)
    return { ...offer.route.access, ...(authenticator && { authenticator }) }
  })
}

/**
 * The client gets to see the response, and the ingress passes network policies. So a URL reaches only the route's own
 * folder, and what is open to everybody anyway.
 */
function authenticatorOf(
  offer: Offer,
  all: readonly Offer[],
  services: Services,
): Authenticator | undefined {
  const url = URL.parse(offer.route.access?.forwardAuth?.url ?? '')
  if (url === null || dotSegment.test(url.pathname)) return undefined
  const host = url.hostname === '$host' ? offer.place : url.hostname
  const name = serviceAt(host, offer.name)
  const port = Number(url.port || (url.protocol === 'https:' ? 443 : 80))
  const own = folderOf(name) === folderOf(offer.name) ? services.get(name) : undefined
  const matches = ({ place, service, route }: Offer): boolean =>
    (place === host || service === name) &&
    route.port === undefined &&
    (route.exact
      ? url.pathname === route.path
      : `${url.pathname}/`.startsWith(pathOf(route).replace(/\/?$/, '/')))
  const [best] = all.filter(matches).sort((a, b) => pathOf(b.route).length - pathOf(a.route).length)
  const open = best && mayAuthenticate(best, offer) ? best : undefined
  const endpoints =
    own?.endpoints.filter((it) => it.listen === port && !it.isUdp) ?? open?.endpoints
  return {
    host: url.hostname === '$host' ? undefined : url.host,
    path: url.pathname + url.search,
    instances: (endpoints ?? []).filter(isCallable).map(toInstance),
  }
}

/** Without its own route, the URL would fall through to the application, whose 200 would admit everybody. */
function mayAuthenticate({ place, service, route }: Offer, guarded: Offer): boolean {
  if (route.access !== undefined || route.stripPath || service === guarded.service) return false
  return place !== guarded.place || pathOf(route) !== '/'
}

/** Takes `auth`, `auth.shop`, and the full DNS names of Starling and Kubernetes. */
function serviceAt(host: string, asker: string): string {
  const [name, ...folders] = host
    .replace(/\.(svc(\.cluster\.local)?|service\.starling)$/, '')
    .split('.')
  if (name === host) return serviceIn(asker, host)
  return [...folders.filter((each) => each !== 'default').reverse(), name].join('/')
}

/** Other proxies check no access. They also close the host's other routes to the same instances. */
export function withoutGuardedRoutes(table: RoutingTable): RoutingTable {
  const backendsOf = ({ host, targets }: Rule): string[] =>
    targets.flatMap(({ instances }) => instances.map((each) => `${host} ${keyOf(each)}`))
  const guarded = new Set(table.rules.flatMap((rule) => (rule.guards ? backendsOf(rule) : [])))
  const rules = table.rules.map((rule) => {
    const { metered: _, guards: __, ...closed } = rule
    const isClosed = rule.guards !== undefined || backendsOf(rule).some((it) => guarded.has(it))
    return isClosed ? { ...closed, targets: [] } : rule
  })
  return { ...table, rules }
}
