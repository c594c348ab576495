/** Makes the routing table of what is offered. The same offers give the same table on every agent, in any order. */

import { compareText } from '../../../../protocol/base/id.ts'
import { durationMs } from '../../../../protocol/records/job/duration.ts'
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import { type Claim, Owners } from '../../../../protocol/routing/claims.ts'
import { pathOf } from '../../../../protocol/routing/wish.ts'
import { meteredOf } from '../../autoscale/traffic/metered.ts'
import { isCallable, toInstance } from '../../discovery/read-table.ts'
import { guardsOf } from './guards.ts'
import { forHost } from './match.ts'
import { mayWake, type Offer, type Services } from './offer.ts'
import type { RoutingTable, Rule, SecureHost, Stream, Target } from './table.ts'

export interface Built extends Pick<RoutingTable, 'rules' | 'streams' | 'secureHosts'> {
  /** The share of the requests that each offer gets now. Those whose place belongs to another folder are missing. */
  readonly shares: ReadonlyMap<Offer, number>
}

export function ownersOf(offers: readonly Offer[], reservations: readonly Claim[]): Owners {
  const claims = offers.map(({ place, name, since }) => ({ place, since, folder: folderOf(name) }))
  return new Owners([...claims, ...reservations])
}

export function buildTable(
  offers: readonly Offer[],
  reservations: readonly Claim[] = [],
  services: Services = new Map(),
): Built {
  const owners = ownersOf(offers, reservations)
  const allowed = offers
    .filter(({ name, place }) => owners.allows(folderOf(name), place))
    .sort(leadingFirst)
  const groups = [
    ...Map.groupBy(
      allowed,
      ({ place, route }) => `${place} ${pathOf(route)} ${!route.exact}`,
    ).values(),
  ]
  const shares = new Map(groups.flatMap((group) => sharesIn(group, isServed)))
  const targetsOf = (group: readonly Offer[]) =>
    group.flatMap((offer) => toTarget(offer, shares.get(offer)!))
  // A job that sleeps counts the share that it would get, so the requests wake it. Those that nobody serves count, too.
  const meterOf = (group: readonly Offer[]) =>
    meteredOf(
      sharesIn(group, (offer) => isServed(offer) || mayWake(offer) || !group.some(isServed)),
    )
  const accessOf = (group: readonly Offer[]): Pick<Rule, 'guards'> => {
    const guards = guardsOf(group, allowed, services)
    return guards.length > 0 ? { guards } : {}
  }
  const isStream = ([first]: readonly Offer[]) => first!.route.port !== undefined
  return {
    rules: groups
      .filter((group) => !isStream(group))
      .map(
        (group): Rule => ({
          ...toRule(group[0]!, targetsOf(group)),
          ...meterOf(group),
          ...accessOf(group),
        }),
      )
      .concat(
        exposed(reservations, allowed, owners).map((place) => toRule({ place, route: {} }, [])),
      )
      .sort(inOrderOfTrial),
    streams: groups
      .filter(isStream)
      .map((group) => ({ ...toStream(group[0]!, targetsOf(group)), ...meterOf(group) })),
    secureHosts: secureHostsOf(allowed),
    shares,
  }
}

/** Returns the hosts of stopped jobs whose requests would go to the wildcard of another folder. */
function exposed(
  reservations: readonly Claim[],
  allowed: readonly Offer[],
  owners: Owners,
): string[] {
  const folders = new Map(allowed.map(({ place, name }) => [place, folderOf(name)]))
  const isExposed = ({ place, folder }: Claim) =>
    !/^(tcp|udp):/.test(place) &&
    owners.allows(folder, place) &&
    (forHost(folders, place) ?? folder) !== folder
  return [...new Set(reservations.filter(isExposed).map(({ place }) => place))]
}

/** Of routes with one host and path, the one that is to get most says how requests are treated. A canary does not. */
function leadingFirst(a: Offer, b: Offer): number {
  const weightOf = ({ route }: Offer) => route.weight ?? 101
  return (
    compareText(a.place, b.place) ||
    weightOf(b) - weightOf(a) ||
    compareText(`${a.kind} ${a.name} ${a.field}`, `${b.kind} ${b.name} ${b.field}`)
  )
}

function isServed({ endpoints }: Offer): boolean {
  return endpoints.some(isCallable)
}

/** What is not able gets nothing, and the others get its part. */
function sharesIn(group: readonly Offer[], isAble: (offer: Offer) => boolean): [Offer, number][] {
  const able = group.filter(isAble)
  const given = able.flatMap(({ route }) => route.weight ?? [])
  const sizes = able.filter(({ route }) => route.weight === undefined).map(sizeOf)
  const rest = Math.max(0, 100 - sumOf(given)) / sumOf(sizes)
  const parts = group.map((offer) =>
    able.includes(offer) ? (offer.route.weight ?? rest * sizeOf(offer)) : 0,
  )
  const sum = sumOf(parts) || 1
  return group.map((offer, i) => [offer, parts[i]! / sum])
}

/** marathon-lb takes turns among the tasks of both colours of an app, so one new task beside nine gets a tenth. */
function sizeOf({ field, endpoints }: Offer): number {
  return field.startsWith('HAPROXY_') ? endpoints.filter(isCallable).length : 1
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, each) => sum + each, 0)
}

function toTarget({ endpoints, isSticky }: Offer, share: number): Target[] {
  const instances = endpoints.filter(isCallable).map(toInstance)
  return share === 0 ? [] : [{ share, isSticky, instances }]
}

function toRule(
  { place: host, route }: Pick<Offer, 'place' | 'route'>,
  targets: readonly Target[],
): Rule {
  const {
    exact = false,
    stripPath = false,
    protocol = 'http1',
    timeout = '60s',
    maxBody,
    tls,
  } = route
  const path = pathOf(route)
  return {
    ...{ host, path, isExact: exact, stripsPath: stripPath && path !== '/', protocol },
    timeoutMs: durationMs(timeout),
    maxBodyBytes: maxBody && maxBody * 2 ** 20,
    needsTls: tls !== undefined && !tls.allowHttp,
    targets,
  }
}

function toStream({ place, route }: Offer, targets: readonly Target[]): Stream {
  return { protocol: place.startsWith('udp') ? 'udp' : 'tcp', port: route.port!, targets }
}

function inOrderOfTrial(a: Rule, b: Rule): number {
  return (
    compareText(a.host, b.host) ||
    b.path.length - a.path.length ||
    Number(b.isExact) - Number(a.isExact) ||
    compareText(a.path, b.path)
  )
}

function secureHostsOf(offers: readonly Offer[]): SecureHost[] {
  const secure = offers.filter(({ route }) => route.tls !== undefined)
  return [...Map.groupBy(secure, ({ place }) => place)].map(([host, same]) => {
    const [secret, ...otherSecrets] = new Set(same.flatMap(({ route }) => route.tls?.secret ?? []))
    const isAcme = same.some(({ route }) => route.tls?.acme)
    return { host, secret, ...(otherSecrets.length > 0 && { otherSecrets }), isAcme }
  })
}
