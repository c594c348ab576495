/** The routes as people and other proxies get them. It is loaded with the first request. */

import type { ServiceView } from '../../../protocol/contract/service.ts'
import { takenText, wildcardOver } from '../../../protocol/routing/claims.ts'
import type { Backend } from '../../api/backend.ts'
import { requireEndpoints } from '../../api/services/require-endpoints.ts'
import { buildIndexes } from '../../api/whole-cluster.ts'
import { compareKeys, type SortKey } from '../../http/page.ts'
import { failureOf } from './certificates/failures.ts'
import { isFor, StoredCertificates, secretsOf } from './certificates/stored.ts'
import { configs, type ProxyName } from './configs/configs.ts'
import type { Place } from './configs/parts.ts'
import type { ShownRoute } from './routes.ts'
import { type IngressSettings, opensPort } from './settings.ts'
import { type Built, buildTable } from './table/build.ts'
import { withoutGuardedRoutes } from './table/guards.ts'
import { isOffer, mayWake, type Offer, type Refused } from './table/offer.ts'
import { type RouteSource, readOffers, readRoutingTable, withRoutes } from './table/read.ts'
import type { SecureHost } from './table/table.ts'
import { usersIn } from './users.ts'

type Certified = Pick<ShownRoute, 'certifiedUntil' | 'problems'>

export interface Expiry {
  readonly host: string
  readonly expiresAt: number
}

const expiringMs = 14 * 86_400_000

export class Overview {
  readonly #backend: Backend
  readonly #routeSource: RouteSource
  readonly #settings: IngressSettings | undefined

  constructor(backend: Backend, settings: IngressSettings | undefined, routeSource: RouteSource) {
    this.#settings = settings
    this.#backend = backend
    this.#routeSource = routeSource
  }

  /** Does in slices what the first read would do at once. */
  prepare(): Promise<void> {
    return buildIndexes(this.#backend.view(), withRoutes)
  }

  /** With shards, `routes` and `config` need this first. */
  async requireEndpoints(): Promise<void> {
    const view = this.#backend.view()
    if (view.shardedJobs({ prefix: '' }).length === 0) return
    const names: string[] = []
    const service = (name: string): ServiceView | undefined => {
      names.push(name)
      return view.service(name)
    }
    readRoutingTable({ ...view, service }, this.#routeSource(view))
    await requireEndpoints(this.#backend, names)
  }

  /** They are in the order of their keys. */
  routes(): { key: SortKey; shown: ShownRoute }[] {
    const { offers, built } = this.#read()
    const secure = this.#certifiedHosts(built)
    return offers
      .map((offer, i) => ({
        key: [offer.name, offer.kind, i],
        shown: this.#withAccess(this.#withPort(show(offer, built, secure)), built),
      }))
      .sort((a, b) => compareKeys(a.key, b.key))
  }

  /** Returns a sentence for each fault of a host's certificate. */
  certificateProblems(): string[] {
    const hosts = this.#certifiedHosts(this.#read().built)
    return [...hosts].flatMap(([host, { problems }]) => problems.map((each) => `${host}: ${each}`))
  }

  /** ACME renews a certificate with a third of its life left, so one with a quarter is overdue. */
  expiring(): Expiry[] {
    const stored = new StoredCertificates(this.#backend)
    const now = this.#backend.view().time()
    return this.#read().built.secureHosts.flatMap((secure) => {
      const found = stored.of(secure)
      if (typeof found !== 'object') return []
      const expiresAt = found.leaf.validToDate.getTime()
      const lifeMs = expiresAt - found.leaf.validFromDate.getTime()
      return expiresAt - now < Math.min(expiringMs, lifeMs / 4)
        ? { host: secure.host, expiresAt }
        : []
    })
  }

  #read(): { offers: (Offer | Refused)[]; built: Built } {
    const view = this.#backend.view()
    const offers = readOffers(view, this.#routeSource(view))
    return {
      offers,
      built: buildTable(offers.filter(isOffer), view.reservations(), {
        get: (name) => view.service(name),
      }),
    }
  }

  #certifiedHosts({ secureHosts }: Built): Map<string, Certified> {
    const stored = new StoredCertificates(this.#backend)
    const wildcards = new Set(secureHosts.flatMap(({ host, secret }) => (secret ? host : [])))
    return new Map(secureHosts.map((each) => [each.host, this.#certified(each, stored, wildcards)]))
  }

  config(proxy: ProxyName, place: Place): string {
    const view = this.#backend.view()
    return configs[proxy](
      withoutGuardedRoutes(readRoutingTable(view, this.#routeSource(view))),
      place,
    )
  }

  #withAccess(shown: ShownRoute, { rules }: Built): ShownRoute {
    if (shown.route?.access === undefined) return shown
    const { basicAuth: { secret } = {}, forwardAuth: { url } = {} } = shown.route.access
    const stored = new StoredCertificates(this.#backend)
    const guard = rules
      .flatMap(({ host, guards = [] }) => (host === shown.place ? guards : []))
      .find(({ forwardAuth }) => forwardAuth?.url === url)
    const problems = [...shown.problems]
    if (this.#settings?.proxy === 'haproxy')
      problems.push('access rules need the built-in proxy, so this agent does not serve the route')
    if (secret && usersIn(secret, (name) => stored.valueOf(name)).length === 0)
      problems.push(
        `the secret ${secret} has no user: set it to the output of \`htpasswd -nB NAME\``,
      )
    if (url && !guard?.authenticator?.instances.length)
      problems.push(`${url} matches no healthy service in this folder and no unrestricted route`)
    return { ...shown, problems }
  }

  /** An agent knows only the settings of its own ingress. */
  #withPort(shown: ShownRoute): ShownRoute {
    const [settings, port] = [this.#settings, shown.route?.port]
    if (settings === undefined || port === undefined || opensPort(settings, port)) return shown
    const open = settings.ports?.join('-') ?? 'none'
    const problem = `the port is closed on this agent, because --ingress-ports is ${open}`
    return { ...shown, problems: [problem, ...shown.problems] }
  }

  /** A host without a certificate of its own gets that of a wildcard, or that of the agent. */
  #fallbackOf(host: string, stored: StoredCertificates, wildcards: ReadonlySet<string>) {
    if (this.#settings === undefined || wildcards.has(wildcardOver(host))) return undefined
    const { certificate } = this.#settings
    if (certificate !== undefined) return stored.in(certificate)
    return 'no certificate: set a secret or ACME in the route, or start the agents with --ingress-certificate'
  }

  #certified(
    secure: SecureHost,
    stored: StoredCertificates,
    wildcards: ReadonlySet<string>,
  ): Certified {
    const { host, secret, isAcme } = secure
    const view = this.#backend.view()
    const found = stored.of(secure) ?? this.#fallbackOf(host, stored, wildcards)
    const isOrdered = isAcme && secret === undefined
    const failure = isOrdered ? failureOf(view, host) : undefined
    const failed = failure
      ? [
          `the last certificate order failed; retrying at ${new Date(failure.dueAt).toISOString()}: ${failure.reason}`,
        ]
      : []
    const lack = isOrdered
      ? 'no certificate yet: an agent with --ingress-acme will order one'
      : found
    if (typeof found !== 'object')
      return { problems: failure ? failed : typeof lack === 'string' ? [lack] : [] }
    const certifiedUntil = Math.max(0, found.leaf.validToDate.getTime())
    const problems = [
      ...failed,
      ...secretsOf(secure)
        .map((name) => stored.in(name))
        .filter((each) => typeof each === 'string'),
      ...(certifiedUntil < view.time() ? ['the certificate has expired: update the secret'] : []),
      ...(isFor(found, host) ? [] : ['the certificate does not match the host: update the secret']),
    ]
    return { certifiedUntil, problems }
  }
}

function show(
  offer: Offer | Refused,
  { shares }: Built,
  secure: ReadonlyMap<string, Certified>,
): ShownRoute {
  const { kind, name, field } = offer
  if (!isOffer(offer)) return { kind, name, field, healthy: 0, share: 0, problems: [offer.problem] }
  const { route, place, service, endpoints } = offer
  const healthy = endpoints.filter((each) => each.healthy).length
  const shown = { kind, name, field, route, place, service, healthy, share: shares.get(offer) ?? 0 }
  if (!shares.has(offer)) return { ...shown, problems: [takenText(place)] }
  const { problems = [], ...certified } = (route.tls && secure.get(place)) ?? {}
  const lack =
    healthy === 0 && !mayWake(offer)
      ? [
          `service ${service} has no healthy instance on this port; check the service name and the port`,
        ]
      : []
  return { ...shown, ...certified, problems: [...lack, ...problems] }
}
