/** The facts that the doctor judges, and the form of what it finds. */

import { millisOf } from '../../../../protocol/base/id.ts'
import { limits } from '../../../../protocol/base/limits.ts'
import {
  boolean,
  dictionary,
  type Infer,
  list,
  literal,
  natural,
  nullable,
  object,
  optional,
  text,
} from '../../../../protocol/base/schema.ts'
import type { ShardsView } from '../../../../protocol/contract/shards.ts'
import type {
  AllocationView,
  JobView,
  NodeView,
  QuorumView,
} from '../../../../protocol/contract/view.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import { conditionSchema, conditionsSchema } from '../../../../protocol/records/condition.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { MeshBody } from '../../../../protocol/records/mesh.ts'
import { wholeCluster } from '../../../../protocol/records/trust.ts'
import type { ReplicaRecord } from '../../../../protocol/replication/store/record.ts'
import type { NodePath } from '../../../api/network-map.ts'
import { quorumSchema } from '../../../api/shapes.ts'
import { having } from '../../../base/json/shapes.ts'
import { knockResults } from '../../../cluster/network/knock.ts'
import type { ShownBackups } from '../../backup/scheduled/routes.ts'
import type { Expiry } from '../../ingress/overview.ts'

/** So many agents are examined, and each knocks at so many nodes: 32 × 32 × 5 = 5,120 short connections at most. */
export const examinedMax = 32

export const tasksToldMax = 32

export const checkupConditionsMax = 64

/** A report names at most this many jobs or routes for one cause. */
export const findingsMax = 32

const words = text({ max: 8192 })
const knocked = literal(...knockResults)
const range = list(natural, 2, 2)

const knockSchema = having({
  nodeId: text({ max: limits.memberIdLength }),
  agent: knocked,
  /** This is the last port of the knocker's own range for tasks. A machine that refuses it has no firewall there. */
  taskPort: natural,
  task: knocked,
})

/** Something that listens, and that no network policy guards. */
const targetSchema = having({
  kind: literal('host-port', 'instance', 'service', 'dns'),
  host: text({ max: 256 }),
  port: natural,
})

export const targetsPath = '/v1/doctor/targets'
export const targetsSchema = having({ targets: list(targetSchema, 4) })

const connectionSchema = having({
  /** The allocation in whose network it began. It is left out for the node's own network. */
  from: optional(words),
  /** The id of the target's node. */
  nodeId: words,
  target: targetSchema,
  result: knocked,
})

export const firewallsMax = 16

const firewallSchema = having({
  kind: literal('ufw', 'firewalld', 'nftables', 'iptables'),
  /** Where it can drop packets. */
  hook: literal('input', 'forward', 'output'),
  /** Only for nftables. The table has its family, as in `inet filter`. */
  table: optional(words),
  chain: optional(words),
})

export type Target = Infer<typeof targetSchema>
export type Connection = Infer<typeof connectionSchema>
export type Firewall = Infer<typeof firewallSchema>

/** What one agent finds on its machine, and from there. */
export const checkupSchema = having({
  /** The messages of the conditions, for released agents. */
  troubles: list(words, checkupConditionsMax),
  conditions: optional(list(conditionSchema, checkupConditionsMax)),
  /** The running tasks of the node that have conditions. */
  tasks: optional(
    list(
      having({ job: words, allocation: words, task: words, conditions: conditionsSchema }),
      tasksToldMax,
    ),
  ),
  digest: words,
  /** For so long a neighbour has held other records. It is null if none has ever held the same. */
  apartMs: nullable(natural),
  upMs: natural,
  config: dictionary(natural, 256),
  /** It is false if the node tells others an IP address that no interface of its machine has. */
  hasItsAddress: boolean(),
  taskPorts: range,
  /** The kernel gives these ports to outgoing connections. It is left out if the ports of tasks are reserved. */
  outgoingPorts: optional(range),
  /** Why services have no addresses there, although the agent was not told to go without. */
  namesLack: optional(words),
  /** It is left out where services have no addresses. `upstream` is the machine's own DNS. */
  dns: optional(
    having({ address: words, isReached: boolean(), answers: boolean(), upstream: boolean() }),
  ),
  knocks: list(knockSchema, examinedMax),
  /** New connections along the paths that tasks use. */
  connections: optional(list(connectionSchema, 64)),
  firewalls: optional(list(firewallSchema, firewallsMax)),
})

export type Checkup = Infer<typeof checkupSchema>
export type Knock = Infer<typeof knockSchema>

export interface Patient extends Pick<NodeView, 'id' | 'state' | 'body' | 'clockAheadMs'> {
  readonly isRevoked?: boolean | undefined
  readonly isForgotten?: boolean | undefined
  readonly votes?: boolean | undefined
  readonly cordoned: boolean
  readonly draining: boolean
  /** It is left out if the agent was not asked, or has not told. */
  readonly checkup?: Checkup | undefined
  /** Why an agent that counts as alive has not answered. */
  readonly silence?: string | undefined
}

export interface Facts {
  readonly nodes: readonly Patient[]
  /** A snapshot has none. */
  readonly quorum?: QuorumView
  /** It is undefined if that is not known. A cluster that is as it was founded has no record of its lock. */
  readonly isLocked: boolean | undefined
  /** What is wrong with the certificates of routes. A snapshot cannot tell, since its secrets are sealed. */
  readonly certificates?: readonly string[]
  readonly expiring?: readonly Expiry[]
  /** A snapshot has none, because their state depends on who is alive. */
  readonly jobs?: readonly JobView[]
  readonly shards?: ShardsView
  /** Sharded jobs whose allocations could not be loaded. */
  readonly unknownJobs?: readonly string[]
  readonly volumes?: readonly VolumeView[]
  readonly backups?: ShownBackups
  /** The instances that are placed and have not started. */
  readonly pending?: readonly AllocationView[]
  /** Undefined if the mesh has never been on. `ageMs` counts from when it was switched on. */
  readonly mesh?:
    | (MeshBody & { readonly ageMs: number; readonly awaited: readonly string[] })
    | undefined
  /** They are tested only while the mesh is on. */
  readonly paths?: readonly NodePath[]
  /** By node: the jobs that listen there on a port that they do not publish. */
  readonly unpublished?: ReadonlyMap<string, readonly string[]>
  /** The time of the cluster. */
  readonly now?: number
  /** The newest rotation. `ageMs` counts from its start, and `hasGrace` says that the earlier key still counts. */
  readonly rotation?: { key: string; ageMs: number; hasGrace: boolean } | undefined
}

type Newest = (key: string) => Pick<ReplicaRecord, 'body' | 'stamp'> | undefined

/** Reads the lock and the rotation from the newest records, at the cluster's time `now`. */
export function trustFacts(newest: Newest, now: number): Omit<Facts, 'nodes'> {
  const lock = kinds.lock.read(newest(kinds.lock.key(wholeCluster))?.body ?? null)
  const record = newest(kinds.rotation.key(wholeCluster))
  const rotation = kinds.rotation.read(record?.body ?? null)
  return {
    isLocked: lock?.isLocked,
    rotation: rotation && {
      key: rotation.key,
      ageMs: now - millisOf(record!.stamp),
      hasGrace: now < rotation.graceUntil,
    },
  }
}

export const findingSchema = object({
  /** A stable word for scripts. docs/operations/troubleshooting.md lists them. */
  cause: words,
  /** A problem means that something does not work. A warning means that it works, and is at risk. */
  severity: literal('problem', 'warning'),
  /** It is left out if the finding is about the whole cluster. */
  node: optional(words),
  job: optional(words),
  /** The host of a route. */
  host: optional(words),
  say: words,
  todo: words,
})

export const reportSchema = object({
  /** It says in a sentence what has been examined, and what has not. */
  scope: words,
  /** Problems come first. */
  findings: list(findingSchema, 16 * limits.members),
  /** Left out if no running agent has examined the cluster. */
  quorum: optional(quorumSchema),
})

export type Finding = Infer<typeof findingSchema>
export type Report = Infer<typeof reportSchema>

export function patientOf(node: NodeView): Patient {
  return {
    ...node,
    isForgotten: node.state === 'down' && node.body !== undefined && !node.isMissing,
  }
}

export function nameOf({ id, body }: Patient): string {
  return body?.name ?? id
}
