/** The body of a node's record: what a member says about its machine. */
import type { MemberId, Millis } from '../base/id.ts'
import {
  boolean,
  dictionary,
  type Infer,
  integer,
  list,
  literal,
  natural,
  nullable,
  object,
  optional,
  type Schema,
  text,
} from '../base/schema.ts'
import { type Condition, conditionsSchema } from './condition.ts'
import { type Devices, deviceCounts } from './job/device-amounts.ts'
import type { Resources } from './job/resources.ts'
import { capacitySchema } from './job/resources.ts'
import { type BlockClaim, blockClaimSchema, type NodeMesh, nodeMeshSchema } from './mesh.ts'
import { type Moved, movedTime } from './moved-times.ts'
import { type Policy, policySchema } from './policy.ts'
import { type Installation, installationSchema } from './upgrade.ts'

export interface NodeBody {
  /** The operator chooses it. Nothing makes sure that it is unique. */
  readonly name: string
  /** Multiaddrs without the peer id, the best first. */
  readonly addresses: readonly string[]
  /** Present exactly if others cannot dial the node. It names the members that relay for it, and can be empty. */
  readonly relays?: readonly MemberId[] | undefined
  /** Others can dial the node, and it relays for those that they cannot dial. Left out otherwise. */
  readonly offersRelay?: boolean | undefined
  /** Its agent reaches nodes through their relays. Older agents do not. */
  readonly dialsRelays?: boolean | undefined
  readonly labels: { readonly [key: string]: string }
  readonly capacity: Resources
  /** How many it lends of each kind, with the cores that tasks can have to themselves. Left out if it has none. */
  readonly devices?: Devices | undefined
  /** The millicores that it really has. Left out unless it offers more than those. */
  readonly realCpu?: number | undefined
  /** The runtimes that answer now. */
  readonly runtimes: readonly ('process' | 'docker')[]
  /** The messages of its conditions. Released agents write and read only these. */
  readonly troubles?: readonly string[] | undefined
  /** Left out if there are none. Read them with `conditionsOfNode`. */
  readonly conditions?: readonly Condition[] | undefined
  /** What it lets jobs do. Agents of older releases tell none. */
  readonly policy?: Policy | undefined
  /** The names of the cluster keys that its agent accepts, first the one in use. Agents of older releases tell none. */
  readonly keys?: readonly string[] | undefined
  /** Its agent checks certificates, and follows a rotation of the key. Agents of older releases do neither. */
  readonly hasRoster?: boolean | undefined
  /** Its agent keeps to quotas, and makes room for urgent jobs. Agents of older releases do neither. */
  readonly hasQuotas?: boolean | undefined
  /** Its agent knows that a new instance may take over from a healthy one in a rebalance. Older agents do not. */
  readonly canRebalance?: boolean | undefined
  /** Its agent reports on the tasks of Mesos frameworks, so its room is offered to them. Older agents do not. */
  readonly hasFrameworks?: boolean | undefined
  /** Its agent accepts a `cause` in messages. Older agents reject a message with that field. */
  readonly hasReasonCodes?: boolean | undefined
  /** Its agent arbitrates conditional writes, and votes on quorum writes. Older agents do neither. */
  readonly coordinates?: boolean | undefined
  /** Its agent drops the old versions that a `trim` record names. Older agents keep them. */
  readonly trims?: boolean | undefined
  /** Its agent keeps and exchanges a causal context. Older agents reject those messages. */
  readonly hasCausalContext?: boolean | undefined
  /** Its agent ranks duplicate instances by their `revivedStamp`. Older agents ignore it. */
  readonly ranksRevivals?: boolean | undefined
  /** Its agent reads the message `write-batch`. */
  readonly batchesWrites?: boolean | undefined
  /** Its agent aggregates the batches of others, and reads such broadcasts. Older agents reject them. */
  readonly aggregates?: boolean | undefined
  /** Its agent reads the message `aggregate-merge`. */
  readonly mergesAggregates?: boolean | undefined
  /** Its agent reads the message `forward`. */
  readonly forwards?: boolean | undefined
  /** It works without the allocations of all jobs. Only simulated nodes do. */
  readonly holdsShards?: boolean | undefined
  /**
   * Its agent reads the documents of services, instances and security levels. It also knows `update.manual`,
   * `update.partition`, `docker.sharesProcesses`, `docker.logMounts` and a volume's `sharedAs`. Older agents do not.
   */
  readonly hasInstanceControls?: boolean | undefined
  /**
   * Its agent knows the job fields `neighbours`, `values`, `batch.failFast`, `batch.waitForImage`, `docker.inPlace` and
   * `docker.resultFile`, and a service's `meshPort` and `hostname`. It applies quota limits to system jobs.
   */
  readonly hasNeighbours?: boolean | undefined
  /** Its agent was told to join other machines, so it is no cluster by itself. Left out otherwise. */
  readonly joins?: boolean | undefined
  /** The address at which the services of the node are reached. */
  readonly host: string
  /** The address at which its tasks listen, if that is not `host`, as behind a NAT. Only the node itself connects to it. */
  readonly bindHost?: string | undefined
  /** The port at which other machines reach the API of its agent there. Left out if they cannot. */
  readonly apiPort?: number | undefined
  /** Where it has the addresses of services. Left out if it is the usual range (discovery/address-range.ts). */
  readonly serviceCidr?: string | undefined
  /** `flag` if the operator has set that range, and `proposal` while the node may still take that of another one. */
  readonly serviceCidrSource?: string | undefined
  /** Its agent has `--mesh`, so it admits nothing outside the mesh, unless a user has switched that off. */
  readonly requiresMesh?: boolean | undefined
  /** What its agent reports about the mesh, also while that is off. Older agents leave it out. */
  readonly mesh?: NodeMesh | undefined
  /** The block of mesh addresses that it claims. The core writes this. Another claim may win, so read it with `blockOf`. */
  readonly block?: BlockClaim | undefined
  /** It has found no free block in the range. Left out otherwise. */
  readonly lacksBlock?: boolean | undefined
  /** It may run instances with mesh addresses whose records are sharded, so that most nodes do not see them. */
  readonly usesMeshInShards?: boolean | undefined
  readonly version: string
  /** The commit that its agent was built from, for people. Left out if it is not known, and by older agents. */
  readonly commit?: string | undefined
  /** Where clients reach its ingress. Left out without one, and by older agents. */
  readonly ingressHost?: string | undefined
  /** As images name it, such as `linux/amd64`. Older agents leave it out. */
  readonly platform?: string | undefined
  /** This is left out if the agent cannot replace itself with another version. */
  readonly installation?: Installation | undefined
  /** How far the clock of the machine is ahead of the cluster's time. Left out while it is right. */
  readonly clockAheadMs?: Millis | undefined
  /** It is new, and does not have the records of its cluster yet (placement/state/joining.ts). Left out otherwise. */
  readonly isJoining?: boolean | undefined
  /** The members behind its join addresses, once all have answered. Left out unless it is joining. */
  readonly joinTargets?: readonly string[] | undefined
  /** It cannot get the records that others have, so it is no steward. Left out otherwise. */
  readonly isBehind?: boolean | undefined
  /** Its share of the replicated state is full, so no volume may move to it. Left out otherwise. */
  readonly lacksStateRoom?: boolean | undefined
  /** Its agent has started from an old or damaged copy of its data directory. Left out otherwise. */
  readonly wasRolledBack?: boolean | undefined
  /**
   * The agent left on purpose, for a restart or an upgrade, and will be back by then. Its slots are not replaced before
   * that. null otherwise.
   */
  readonly awayUntil: Millis | null
  /** The agent is about to end together with its tasks, so others take them over now. Left out otherwise. */
  readonly isLeaving?: boolean | undefined
}

export const troublesMax = 8
export const joinTargetsMax = 64

/** The label `site` names a place whose nodes share a network, such as an office or a cloud region. */
export function siteOf(body: Pick<NodeBody, 'labels'> | undefined): string | undefined {
  return body?.labels.site || undefined
}

export const nodeSchema: Schema<NodeBody> = object(
  {
    name: text({ max: 256 }),
    addresses: list(text({ max: 1024 }), 64),
    relays: optional(list(text({ max: 128 }), 8)),
    offersRelay: optional(boolean()),
    dialsRelays: optional(boolean()),
    labels: dictionary(text({ max: 1024 }), 1024),
    capacity: capacitySchema,
    devices: optional(deviceCounts(0)),
    realCpu: optional(natural),
    runtimes: list(literal('process', 'docker'), 8),
    troubles: optional(list(text({ max: 4096 }), troublesMax)),
    conditions: optional(conditionsSchema),
    policy: optional(policySchema),
    keys: optional(list(text({ max: 64 }), 16)),
    hasRoster: optional(boolean()),
    hasQuotas: optional(boolean()),
    canRebalance: optional(boolean()),
    hasFrameworks: optional(boolean()),
    hasReasonCodes: optional(boolean()),
    coordinates: optional(boolean()),
    trims: optional(boolean()),
    hasCausalContext: optional(boolean()),
    ranksRevivals: optional(boolean()),
    batchesWrites: optional(boolean()),
    aggregates: optional(boolean()),
    mergesAggregates: optional(boolean()),
    forwards: optional(boolean()),
    holdsShards: optional(boolean()),
    hasInstanceControls: optional(boolean()),
    hasNeighbours: optional(boolean()),
    joins: optional(boolean()),
    host: text({ max: 256 }),
    bindHost: optional(text({ max: 256 })),
    apiPort: optional(integer(1, 65_535)),
    serviceCidr: optional(text({ max: 18 })),
    serviceCidrSource: optional(text({ max: 64 })),
    requiresMesh: optional(boolean()),
    mesh: optional(nodeMeshSchema),
    block: optional(blockClaimSchema),
    lacksBlock: optional(boolean()),
    usesMeshInShards: optional(boolean()),
    version: text({ max: 256 }),
    commit: optional(text({ max: 64 })),
    ingressHost: optional(text({ max: 256 })),
    platform: optional(text({ max: 64 })),
    installation: optional(installationSchema),
    clockAheadMs: optional(integer(-Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)),
    isJoining: optional(boolean()),
    joinTargets: optional(list(text({ max: 128 }), joinTargetsMax)),
    isBehind: optional(boolean()),
    lacksStateRoom: optional(boolean()),
    wasRolledBack: optional(boolean()),
    awayUntil: nullable(natural),
    isLeaving: optional(boolean()),
  },
  { keepUnknown: true },
)

export const drainSchema = object(
  {
    draining: boolean(),
    cordoned: optional(boolean()),
    /** The record's author has cordoned the node to remove it from its pool. That takes at most this long. */
    removalMs: optional(natural),
    deadlineMs: optional(natural),
    /** The volumes of slots go to other nodes, too. */
    withVolumes: optional(boolean()),
  },
  { keepUnknown: true },
)

export type DrainBody = Infer<typeof drainSchema>

const labelsMax = 64
const label = text({ max: 1024 })

/** null takes away a label that the agent was started with. */
export const labelChangesSchema = dictionary(
  nullable(label),
  labelsMax,
  /^[A-Za-z0-9][\w./-]{0,62}$/,
)

export const nodeLabelsSchema = object({ labels: labelChangesSchema }, { keepUnknown: true })

export type LabelChanges = Infer<typeof labelChangesSchema>

export function withLabels(body: NodeBody, changes: LabelChanges): NodeBody {
  const labels: { [key: string]: string } = { ...body.labels }
  for (const [key, value] of Object.entries(changes))
    if (value === null) delete labels[key]
    else labels[key] = value
  return { ...body, labels }
}

export function moveNodeTimes(body: NodeBody, moved: Moved): NodeBody {
  const block = body.block && { block: { ...body.block, claimedAt: moved(body.block.claimedAt) } }
  return { ...body, awayUntil: movedTime(body.awayUntil, moved), ...block }
}
