/** The routing table: all that a proxy has to know of the cluster. It is plain data, and has no secret in it. */
import type { RouteAccess } from '../../../../protocol/records/job/route-access.ts'
import type { Metered } from '../../autoscale/traffic/metered.ts'
import { keyOf } from '../../discovery/balancer.ts'
import type { Instance, NameTable } from '../../discovery/table.ts'

export interface RoutingTable
  extends Pick<NameTable, 'self' | 'nodes' | 'sitePatienceMs' | 'isPartial'> {
  /** They are sorted by host. The rules of a host are in the order in which they are tried. */
  readonly rules: readonly Rule[]
  readonly streams: readonly Stream[]
  readonly secureHosts: readonly SecureHost[]
}

/** What happens to the requests for a host and a path. */
export interface Rule {
  /** A name, `*.example.com`, or `*` for all other hosts. */
  readonly host: string
  /** Unless it is exact or `/`, it does not end with a slash. */
  readonly path: string
  readonly isExact: boolean
  readonly stripsPath: boolean
  readonly protocol: 'http1' | 'http2'
  readonly timeoutMs: number
  readonly maxBodyBytes?: number | undefined
  /** Requests without TLS are redirected. */
  readonly needsTls: boolean
  /** A request has to pass all of them. Left out if there are none. */
  readonly guards?: readonly Guard[]
  /** Only those are here that have healthy instances and a share. */
  readonly targets: readonly Target[]
  /** It is set if the count of a job follows these requests. */
  readonly metered?: Metered
}

export interface Guard extends RouteAccess {
  readonly authenticator?: Authenticator
}

/** Where the URL of `forwardAuth` leads. */
export interface Authenticator {
  /** Undefined stands for that of the request. */
  readonly host: string | undefined
  readonly path: string
  readonly instances: readonly Instance[]
}

/** The healthy instances that one route leads to. */
export interface Target {
  /** The shares of the targets of a rule add up to 1. */
  readonly share: number
  readonly isSticky: boolean
  readonly instances: readonly Instance[]
}

/** A port of the ingress at which all is passed on as it comes. */
export interface Stream {
  readonly protocol: 'tcp' | 'udp'
  readonly port: number
  readonly targets: readonly Target[]
  readonly metered?: Metered
}

export interface SecureHost {
  readonly host: string
  /** The secret with its certificate. */
  readonly secret?: string | undefined
  /** The secrets that other routes of the host name. They are tried if the first has no valid certificate. */
  readonly otherSecrets?: readonly string[]
  /** An authority is asked for a certificate, unless the host has a secret. */
  readonly isAcme: boolean
}

/** HAProxy takes no greater weight. */
const weightMax = 256

/** Returns the instances of all targets with whole weights from 1 to 256, for those who know no targets. */
export function weighted(targets: readonly Target[]): (Instance & { weight: number })[] {
  const all = targets.flatMap(({ share, instances }) => {
    const sum = instances.reduce((total, { weight = 1 }) => total + weight, 0)
    return instances.map((each) => ({ ...each, weight: (share * (each.weight ?? 1)) / sum }))
  })
  const once = [...Map.groupBy(all, keyOf).values()].map((same) => ({
    ...same[0]!,
    weight: same.reduce((total, { weight }) => total + weight, 0),
  }))
  const most = Math.max(...once.map(({ weight }) => weight))
  return once.map((each) => ({
    ...each,
    weight: Math.max(1, Math.round((weightMax * each.weight) / most)),
  }))
}
