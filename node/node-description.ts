/** Describes this node for its record: its name, where it is reached, and what it offers. */
import { isIPv4 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { usualRange } from '../protocol/discovery/address-range.ts'
import type { Resources } from '../protocol/records/job/resources.ts'
import type { NodeBody } from '../protocol/records/node.ts'
import { version } from './base/version.ts'
import { isLoopback } from './http/auth.ts'
import type { Seeker } from './join/find.ts'
import { isLinkLocal } from './names/ranges/footprint.ts'
import { toHostPort, toMultiaddr } from './network/wire/address.ts'
import { countsOf, labelsOf } from './runtime/resources/offer.ts'
import { cpuOf } from './runtime/resources/settings.ts'
import type { Settings } from './settings.ts'

type Place = Pick<Settings, 'advertise' | 'listen'>

/**
 * The host at which others reach this node and its tasks: the one that the operator advertises, or the one that the
 * agent listens on. If that is a wildcard, it is the machine's first address.
 */
export function hostOf({ advertise, listen }: Place): string {
  if (advertise !== undefined) return advertise
  return isWildcard(listen.host) ? (firstAddress() ?? '127.0.0.1') : listen.host
}

/** Describes this node as one that looks for the other agents of a cluster. */
export function seekerOf(place: Place, cluster: string): Seeker {
  return { cluster, host: hostOf(place), port: place.listen.port }
}

/** The URL of the API for clients. Where it listens on all addresses, it is one that other machines can use. */
export function reachableUrl({ advertise, api }: Pick<Settings, 'advertise' | 'api'>, url: string) {
  if (!isWildcard(api.host)) return url
  const host = hostOf({ advertise, listen: api })
  return `http://${host.includes(':') ? `[${host}]` : host}:${url.split(':').at(-1)}`
}

function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::'
}

function firstAddress(): string | undefined {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
  return all.find(({ address, internal }) => !internal && isIPv4(address) && !isLinkLocal(address))
    ?.address
}

/** The multiaddrs that others are told instead of those that the agent listens on. None means no difference. */
export function announced({ advertise, listen }: Place): string[] {
  return advertise === undefined ? [] : [toMultiaddr({ host: advertise, port: listen.port })]
}

/**
 * Sorts addresses by their use for others, the best first. Loopback addresses are left out if `host` is another one,
 * and always those of links to services.
 */
export function reachable(addresses: readonly string[], host: string): string[] {
  const isLocal = isLoopback(host)
  const [best, others] = [[] as string[], [] as string[]]
  for (const address of addresses) {
    const at = address.split('/')[2] ?? ''
    if (at === host) best.push(address)
    else if (!isLinkLocal(at) && (isLocal || !isLoopback(at))) others.push(address)
  }
  return [...best, ...others]
}

/** HOST:PORT for the `--join` of other agents. */
export function joinedAt(place: Place, addresses: readonly string[]): string {
  const [best] = reachable(addresses, hostOf(place))
  return toHostPort(best ?? '') ?? `${place.listen.host}:${place.listen.port}`
}

/** Port 0 is any that is free, and nobody else knows which one. */
function servesOthers(api: Settings['api'], host: string): boolean {
  return api.port > 0 && !isLoopback(host) && (isWildcard(api.host) || api.host === host)
}

export interface Offer {
  readonly addresses: readonly string[]
  readonly capacity: Resources
  readonly runtimes: NodeBody['runtimes']
  readonly policy: NodeBody['policy']
  readonly troubles: readonly string[]
  readonly keys: readonly string[]
  readonly installation?: NodeBody['installation']
}

export function describeNode(settings: Settings, offer: Offer): NodeBody {
  const host = hostOf(settings)
  const [devices, { real }] = [countsOf(settings.offer), cpuOf(settings)]
  return {
    name: settings.name,
    addresses: reachable(offer.addresses, host),
    labels: { ...labelsOf(settings.offer), ...settings.labels },
    capacity: offer.capacity,
    ...(devices && { devices }),
    ...(real < offer.capacity.cpu && { realCpu: real }),
    runtimes: offer.runtimes,
    ...(offer.policy && { policy: offer.policy }),
    ...(offer.troubles.length > 0 && { troubles: offer.troubles }),
    keys: offer.keys,
    hasRoster: true,
    hasQuotas: true,
    canRebalance: true,
    hasFrameworks: true,
    host,
    ...(servesOthers(settings.api, host) && { apiPort: settings.api.port }),
    ...(settings.serviceCidr !== usualRange.cidr && { serviceCidr: settings.serviceCidr }),
    version,
    ...(offer.installation && { installation: offer.installation }),
    awayUntil: null,
  }
}
