/** Describes this node for its record: its name, where it is reached, and what it offers. */

import { isIPv6 } from 'node:net'
import type { Condition } from '../../protocol/records/condition.ts'
import type { Resources } from '../../protocol/records/job/resources.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import { ownCommit } from '../base/commit.ts'
import { messagesOf } from '../base/conditions.ts'
import { version } from '../base/version.ts'
import { MachineAddresses, type Place } from '../cluster/machine/addresses.ts'
import { isLinkLocal, isWildcard } from '../cluster/machine/interfaces.ts'
import type { RelayState } from '../cluster/network/network.ts'
import { formatHostPort, toHostPort, toMultiaddr } from '../cluster/network/wire/address.ts'
import type { Seeker } from '../features/join/find.ts'
import { isLoopback } from '../http/auth.ts'
import { countsOf, labelsOf } from '../tasks/runtime/resources/offer.ts'
import { cpuOf } from '../tasks/runtime/resources/settings.ts'
import { joinsCluster, type Settings } from './settings.ts'

/** Describes this node as one that looks for the other agents of a cluster. */
export function seekerOf({ listen }: Place, host: string, cluster: string): Seeker {
  return { cluster, host, port: listen.port }
}

/**
 * The URL of the API. Where it listens on all addresses, it is the one at `host`, or at the best address of the machine
 * if that is only the loopback or of another family.
 */
export function reachableUrl({ api }: Pick<Settings, 'api'>, host: string, url: string): string {
  if (!isWildcard(api.host)) return url
  const isServed = !isLoopback(host) && (api.host === '::' || !isIPv6(host))
  const at = isServed ? host : new MachineAddresses({ advertise: undefined, listen: api }).bind
  return `http://${formatHostPort({ host: at, port: Number(url.split(':').at(-1)) })}`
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
export function joinedAt({ listen }: Place, host: string, addresses: readonly string[]): string {
  const [best] = reachable(addresses, host)
  return toHostPort(best ?? '') ?? formatHostPort(listen)
}

/** Port 0 is any that is free, and nobody else knows which one. */
function servesOthers(api: Settings['api'], { advertised, bind }: Offer['machine']): boolean {
  if (api.port === 0 || isLoopback(advertised)) return false
  if (isWildcard(api.host)) return api.host === '::' || !isIPv6(bind)
  return !isLoopback(api.host) && (api.host === advertised || api.host === bind)
}

export interface Offer {
  readonly machine: Pick<MachineAddresses, 'bind' | 'advertised'>
  readonly conditions: readonly Condition[]
  readonly addresses: readonly string[]
  readonly relayState?: RelayState
  readonly joinTargets?: NodeBody['joinTargets']
  readonly capacity: Resources
  readonly runtimes: NodeBody['runtimes']
  readonly policy: NodeBody['policy']
  readonly keys: readonly string[]
  readonly services?: Pick<NodeBody, 'serviceCidr' | 'serviceCidrSource'>
  readonly mesh?: NodeBody['mesh']
  readonly installation?: NodeBody['installation']
}

export function describeNode(settings: Settings, offer: Offer): NodeBody {
  const { advertised: host, bind } = offer.machine
  const [devices, { real }] = [countsOf(settings.offer), cpuOf(settings)]
  const { conditions } = offer
  const commit = ownCommit()
  const ingress = (settings.ingress?.http ?? settings.ingress?.https)?.host
  return {
    name: settings.name,
    addresses: reachable(offer.addresses, host),
    ...offer.relayState,
    labels: { ...labelsOf(settings.offer), ...settings.labels },
    capacity: offer.capacity,
    ...(devices && { devices }),
    ...(real < offer.capacity.cpu && { realCpu: real }),
    runtimes: offer.runtimes,
    ...(offer.policy && { policy: offer.policy }),
    ...(conditions.length > 0 && { conditions, troubles: messagesOf(conditions) }),
    keys: offer.keys,
    hasRoster: true,
    hasQuotas: true,
    canRebalance: true,
    hasInstanceControls: true,
    hasNeighbours: true,
    hasFrameworks: true,
    hasReasonCodes: true,
    coordinates: true,
    trims: true,
    hasCausalContext: true,
    ranksRevivals: true,
    batchesWrites: true,
    aggregates: true,
    mergesAggregates: true,
    forwards: true,
    holdsShards: true,
    dialsRelays: true,
    ...(joinsCluster(settings) && { joins: true }),
    ...(offer.joinTargets && { joinTargets: offer.joinTargets }),
    host,
    ...(bind !== host && { bindHost: bind }),
    ...(servesOthers(settings.api, offer.machine) && { apiPort: settings.api.port }),
    ...(ingress && { ingressHost: isWildcard(ingress) || ingress === bind ? host : ingress }),
    platform: `${process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`,
    ...offer.services,
    ...(settings.mesh && { requiresMesh: true }),
    version,
    ...(commit !== undefined && { commit }),
    ...(offer.installation && { installation: offer.installation }),
    ...(offer.mesh && { mesh: offer.mesh }),
    awayUntil: null,
  }
}
