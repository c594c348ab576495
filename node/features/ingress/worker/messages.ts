/** What an agent and the processes of its ingress say to each other. */

import { proxyGroup } from '../../../base/proxied.ts'
import type { HostPort } from '../../../cluster/network/wire/address.ts'
import type { Traffic } from '../../autoscale/traffic/meters.ts'
import type { Users } from '../proxy/access.ts'
import type { Certificates } from '../proxy/front.ts'
import type { RoutingTable } from '../table/table.ts'

/** It is the argument of the process, so it has no secret. */
export interface WorkerOptions {
  /** The agent's data directory. The next agent knows the process by it. */
  readonly data: string
  readonly http?: HostPort | undefined
  readonly https?: HostPort | undefined
  readonly logs: boolean
  readonly trustedProxies?: readonly string[] | undefined
  /** If HAProxy is to serve HTTP, this is a directory in memory for its files. */
  readonly haproxy?: string | undefined
}

export interface ToWorker {
  readonly table: RoutingTable
  readonly users: Users
  /** They are left out while they are the same. */
  readonly certificates?: Certificates
  /** It names the cluster's account at an authority of ACME, and is empty if there is none. */
  readonly thumbprint: string
}

export type FromWorker =
  /** It listens, and has followed a table as far as it could. */
  | { readonly type: 'state'; readonly troubles: readonly string[] }
  | { readonly type: 'log'; readonly lines: string }
  | { readonly type: 'traffic'; readonly traffic: Traffic }
  /** It is sent each `beatMs`, so that the agent notices a process that hangs. */
  | { readonly type: 'beat' }

export const beatMs = 2000

/** What serves HTTP in a process. */
export interface Engine {
  /** The first call begins to listen, and rejects if it cannot. Resolves with what else is wrong. */
  update(told: Required<ToWorker>): Promise<string[]>
  /** Takes no more connections, and resolves when all have ended. */
  drain(): Promise<void>
}

/** Under an agent of root, this user and group read what strangers send. */
export const ingressUser = proxyGroup
/** With this signal the next agent says that its own processes listen. */
export const succession = 'SIGUSR2'
/** Requests that are under way when the agent stops have so much time. */
export const stopMs = 10_000
