/**
 * The table of all kinds of replicated records. A new kind is one entry here. Everything else that depends on the kind,
 * such as who may write a key, how many versions are kept, what is checked and what is journaled, reads this table. No
 * other file writes a key as text.
 *
 * A body may have fields that this version does not know. They are kept and passed on. Only a job must not have any,
 * because it would ask for something that cannot be done. Records of unknown kinds, from later versions, are passed on,
 * too.
 */

import type { JobId, MemberId, Stamp } from '../base/id.ts'
import { internedIfShared } from '../base/interned.ts'
import { limits } from '../base/limits.ts'
import {
  boolean,
  dictionary,
  integer,
  natural,
  nullable,
  object,
  optional,
  type Schema,
  text,
  withDefault,
} from '../base/schema.ts'
import { areRecordsShared } from '../base/sharing.ts'
import { accessTokenSchema } from './access-token.ts'
import { allocationSchema, moveAllocationTimes } from './allocation.ts'
import { conflictSchema } from './conflict.ts'
import { correctionsSchema, moveCorrectionTimes } from './corrections.ts'
import { deathsSchema, moveDeathTimes } from './deaths.ts'
import {
  endSchema,
  outcomesSchema,
  pauseSchema,
  settingsSchema,
  versionName,
  versionSchema,
} from './deployment.ts'
import { belongsToJob, documentSchema } from './document.ts'
import { imagesSchema } from './job/images.ts'
import { type JobBody, slotCount, storedJobSchema } from './job/job.ts'
import { serviceAddresses } from './job/service.ts'
import { admissionSchema, joinTokenSchema } from './join-token.ts'
import { keptSchema } from './kept.ts'
import { type RecordKind, recordKind } from './kind.ts'
import { meshReadySchema, meshSchema } from './mesh.ts'
import type { Moved } from './moved-times.ts'
import { isolationSchema, networkPolicySchema } from './network-policy.ts'
import { drainSchema, moveNodeTimes, nodeLabelsSchema, nodeSchema } from './node.ts'
import { preemptionSchema, quotaSchema } from './quota.ts'
import {
  rebalanceCancellationSchema,
  rebalancePolicySchema,
  rebalanceProgressSchema,
  rebalanceSchema,
} from './rebalance.ts'
import { restoreSchema } from './restore.ts'
import { moveRunTimes, runsSchema } from './runs.ts'
import { scaleSchema } from './scale.ts'
import { secretSchema } from './secret.ts'
import { certificateSchema, lockSchema, rotationSchema } from './trust.ts'
import { upgradeSchema } from './upgrade.ts'
import { variableSchema } from './variable.ts'
import {
  moveCopyTimes,
  moveVolumeTimes,
  removedVolumesSchema,
  volumeCopySchema,
  volumeSchema,
} from './volume.ts'
import { votersSchema } from './voters.ts'

const open = { keepUnknown: true }
const jobFields = {
  generation: natural,
  born: withDefault(natural, 0),
  restarted: optional(natural),
  spec: storedJobSchema,
  runs: optional(text({ min: 1, max: 32 })),
  images: optional(imagesSchema),
  returnsTo: optional(versionName),
  /** Those that are not the hash of their name (discovery/service-addresses.ts). */
  addresses: optional(serviceAddresses),
  /** Up to 768 routes, of the newest version and of those that may still run (routing/claims.ts). */
  claims: optional(dictionary(natural, 4096)),
}

export const kinds = {
  /** What a member says about its machine. */
  node: recordKind('node/<member>', {
    writer: 'owner',
    body: nodeSchema,
    moveTimes: moveNodeTimes,
  }),
  /** One slot of a job on one member, and its state. */
  allocation: recordKind('alloc/<member>/<allocation>', {
    writer: 'owner',
    body: allocationSchema,
    isListed: true,
    moveTimes: moveAllocationTimes,
  }),
  /** The allocations whose records a member still keeps. The others that it wrote before this record are gone. */
  kept: recordKind('kept/<member>', { writer: 'owner', body: keptSchema }),
  /** The member's old versions up to this stamp are gone, if their key has two newer ones. See protocol/trimmer.ts. */
  trim: recordKind('trim/<member>', { writer: 'stewards', body: object({ upTo: natural }, open) }),
  /** The writes that the member has copied with earlier stamps. See protocol/replication/corrections.ts. */
  corrections: recordKind('corrections/<member>/<slot>', {
    writer: 'stewards',
    body: correctionsSchema,
    moveTimes: moveCorrectionTimes,
  }),
  /** What somebody wants to run. */
  spec: recordKind('job/<job>/spec', {
    writer: 'people',
    body: object(jobFields, open) as Schema<JobBody>,
    moveTimes: moveBirth,
  }),
  /**
   * How many slots the job has. The count has its own key, so that a scale and an edit at the same time both take
   * effect.
   */
  count: recordKind('job/<job>/count', {
    writer: 'people',
    body: object({ count: slotCount }, open),
  }),
  /** The count that the load of a job with `autoscale` asks for. */
  scale: recordKind('job/<job>/scale', {
    writer: 'stewards',
    body: scaleSchema,
    moveTimes: moveBirth,
  }),
  /** The last version of a service that has proved itself. */
  proven: recordKind('job/<job>/proven', {
    writer: 'stewards',
    body: object(
      {
        ...jobFields,
        version: versionName,
        isPartial: optional(boolean()),
        settings: optional(settingsSchema),
      },
      open,
    ),
    moveTimes: moveBirth,
  }),
  /** Whether the roll-out of a version stands still. */
  pause: recordKind('job/<job>/pause', { writer: 'people', body: pauseSchema }),
  /** A version that may replace all others, and not only run in canaries. */
  promotion: recordKind('job/<job>/promotion', { writer: 'people', body: versionSchema }),
  /** A version of a batch that goes no further. */
  cancellation: recordKind('job/<job>/cancellation', { writer: 'people', body: versionSchema }),
  /** A batch has ended. Its stamp says when. It means nothing once the version or the count is another one. */
  end: recordKind('job/<job>/end', { writer: 'stewards', body: endSchema }),
  /** Which of the last versions have failed or were promoted by themselves. */
  outcomes: recordKind('job/<job>/outcomes', { writer: 'stewards', body: outcomesSchema }),
  /** When the nodes went down that were lost with unproven instances of the job. */
  deaths: recordKind('job/<job>/deaths', {
    writer: 'stewards',
    body: deathsSchema,
    moveTimes: moveDeathTimes,
  }),
  /** The runs of a scheduled job. */
  runs: recordKind('job/<job>/runs', {
    writer: 'stewards',
    body: runsSchema,
    isJoined: true,
    moveTimes: (body, moved) => moveRunTimes(moveBirth(body, moved), moved),
  }),
  /** Whether the allocations of the member have to move to other members, or only no others come to it. */
  drain: recordKind('drain/<member>', { writer: 'people', body: drainSchema }),
  /** Labels that people have given to the member, on top of those that its agent was started with. */
  labels: recordKind('labels/<member>', { writer: 'people', body: nodeLabelsSchema }),
  /** A directory on the member's node that belongs to a slot of a job. */
  volume: recordKind('volume/<member>/<volume>', {
    writer: 'owner',
    body: volumeSchema,
    moveTimes: moveVolumeTimes,
  }),
  /** A copy of a volume's record that a step back of the time has dropped. See volume-stand-in.ts. */
  volumeStandIn: recordKind('volume-stand-in/<member>/<volume>', {
    writer: 'stewards',
    body: volumeSchema,
    moveTimes: moveVolumeTimes,
  }),
  /** The record of a volume as one life of its agent left it. The id is `<volume>@<life>`. */
  volumeCheckpoint: recordKind('volume-checkpoint/<member>/<id>', {
    // Only its member writes it. An owned key would keep fewer versions here than on an earlier release.
    writer: 'stewards',
    body: object({ volume: volumeSchema }, open),
  }),
  /** The last volumes with data that the member has removed. Others delete this once the member is gone for good. */
  removedVolumes: recordKind('removed-volumes/<member>', {
    writer: 'stewards',
    body: removedVolumesSchema,
  }),
  /** Somebody accepts the old data of a volume that was rolled back. Its member removes this at once. */
  volumeAcceptance: recordKind('volume-acceptance/<member>/<volume>', {
    writer: 'people',
    body: object({}, open),
  }),
  /** Somebody has deleted the volume. Its member removes it once it is here, and this record with it. */
  volumeDeletion: recordKind('volume-deletion/<member>/<volume>', {
    writer: 'people',
    /**
     * With `goesOn` the slot continues from the newest copy, and not with an empty volume. With that or with
     * `stopsInstance`, an instance that still uses the volume stops. Otherwise it keeps the volume until it ends.
     * With `isKept` its member does not remove the volume, but marks it as left behind.
     */
    body: object(
      {
        goesOn: optional(boolean()),
        stopsInstance: optional(boolean()),
        isKept: optional(boolean()),
        /** The deletion is void if a restore has given the volume to its job meanwhile. */
        ifStaged: optional(boolean()),
        /** The copy that was recovered. A host may have an older record of the volume. Older agents do not write this. */
        copy: optional(volumeCopySchema),
      },
      open,
    ),
    moveTimes: moveCopyTimes,
  }),
  /** Somebody wants the volume, and the others of its slot, on another node. Its member removes this at the end. */
  volumeMove: recordKind('volume-move/<member>/<volume>', {
    writer: 'people',
    body: object({ to: text({ min: 1, max: limits.memberIdLength }) }, open),
  }),
  /** Somebody wants the volume to belong to the same slot of another job. Its member removes this at once. */
  volumeGift: recordKind('volume-gift/<member>/<volume>', {
    writer: 'people',
    body: object({ job: text({ min: 1, max: limits.jobIdLength }) }, open),
  }),
  /** The job does not run while its nodes swap its volumes. They remove this at the end. See placement/volumes/restore.ts. */
  restore: recordKind('restore/<job>', { writer: 'people', body: restoreSchema }),
  /** Somebody wants to cancel the restore whose first volume this is. Its member removes this at once. */
  restoreCancellation: recordKind('restore-cancellation/<member>/<volume>', {
    writer: 'people',
    body: object({}, open),
  }),
  /** The members of which more than half have to agree before a strict slot may run. There is one such list. */
  voters: recordKind('voters/<list>', { writer: 'stewards', body: votersSchema }),
  /** It says that quorum writes are in use, so there have to be voters. There is one such record. */
  quorumUse: recordKind('quorum-use/<list>', { writer: 'stewards', body: object({}, open) }),
  /** Somebody has said that the member is gone for good. It counts until the list of voters is written again. */
  forgotten: recordKind('forgotten/<member>', { writer: 'people', body: object({}, open) }),
  /**
   * New machines get the cluster's key for the secret whose digest is in this. It must not be confidential: members of
   * earlier releases would keep more of its versions than others, and their replicas would never be equal.
   */
  joinToken: recordKind('join-token/<token>', { writer: 'people', body: joinTokenSchema }),
  /** The member has got the cluster's key for the token. */
  admission: recordKind('admission/<token>/<member>', { writer: 'people', body: admissionSchema }),
  /** The author vouches that the member belongs to the cluster. */
  certificate: recordKind('certificate/<member>', { writer: 'people', body: certificateSchema }),
  /** It says whether machines need a certificate. There is one such record. */
  lock: recordKind('lock/<cluster>', { writer: 'people', body: lockSchema }),
  /** It names the cluster's newest key, and the members that were revoked. There is one such record. */
  rotation: recordKind('rotation/<cluster>', { writer: 'people', body: rotationSchema }),
  /** Whoever has the secret whose digest is in this has a role. Like a join token, it must not be confidential. */
  accessToken: recordKind('access-token/<token>', { writer: 'people', body: accessTokenSchema }),
  /** Somebody wants all agents to have this version. There is one such record. */
  upgrade: recordKind('upgrade/<cluster>', { writer: 'people', body: upgradeSchema }),
  /** What the jobs within the folder may take together. */
  quota: recordKind('quota/<folder>', { writer: 'people', body: quotaSchema }),
  /** Only jobs within the folder may connect to its jobs. */
  isolation: recordKind('isolation/<folder>', { writer: 'people', body: isolationSchema }),
  /** Restricts the connections of some jobs of the folder. */
  networkPolicy: recordKind('network-policy/<folder>/<name>', {
    writer: 'people',
    body: networkPolicySchema,
  }),
  /** It says whether jobs stop others that have a lower priority. There is one such record. */
  preemption: recordKind('preemption/<cluster>', { writer: 'people', body: preemptionSchema }),
  /** How many nodes hold the allocations of a job; null means all. There is one such record. */
  shards: recordKind('shards/<cluster>', {
    writer: 'people',
    body: object({ holders: nullable(integer(2, limits.shardHolders)) }, open),
  }),
  /** It says whether the mesh is on, and how. There is one such record, as of the next kind. */
  mesh: recordKind('mesh/<cluster>/setting', { writer: 'people', body: meshSchema }),
  /** All nodes that run tasks have set up their tunnels, so instances may get mesh addresses. */
  meshReady: recordKind('mesh/<cluster>/ready', { writer: 'stewards', body: meshReadySchema }),
  /** The member list has dropped the member, so the quarantine of its block has begun. It deletes this if it returns. */
  blockRelease: recordKind('block-release/<member>', {
    writer: 'stewards',
    body: object({}, open),
  }),
  /** Somebody wants these moves. There is one such record, as of each of the next four kinds. */
  rebalance: recordKind('rebalance/<cluster>/plan', { writer: 'people', body: rebalanceSchema }),
  /** No further move of this rebalance begins. */
  rebalanceCancellation: recordKind('rebalance/<cluster>/cancellation', {
    writer: 'people',
    body: rebalanceCancellationSchema,
  }),
  /** Somebody wants the cluster to rebalance by itself. */
  rebalancePolicy: recordKind('rebalance/<cluster>/policy', {
    writer: 'people',
    body: rebalancePolicySchema,
  }),
  /** These moves follow from that policy. */
  automaticRebalance: recordKind('rebalance/<cluster>/automatic', {
    writer: 'stewards',
    body: rebalanceSchema,
  }),
  /** It says which moves may be made now, and how the earlier ones have ended. */
  rebalanceProgress: recordKind('rebalance/<cluster>/progress', {
    writer: 'stewards',
    body: rebalanceProgressSchema,
  }),
  /** A text that only tasks that name it may see. */
  secret: recordKind('secret/<name>', {
    writer: 'people',
    body: secretSchema,
    isConfidential: true,
  }),
  /** A text that tasks may name, and everybody may read. */
  variable: recordKind('variable/<name>', { writer: 'people', body: variableSchema }),
  /** What a door has to give back to its clients. Manifests often have passwords in them, sealed or not. */
  document: recordKind('document/<name>', {
    writer: 'people',
    body: documentSchema,
    isConfidential: true,
  }),
  /** A write that the member has acknowledged has lost. The body may hold an encrypted secret. */
  conflict: recordKind('conflict/<member>/<slot>', {
    writer: 'stewards',
    body: conflictSchema,
    isConfidential: true,
  }),
} as const

/** The kinds by what their keys begin with, up to the first `/`. */
const byName = new Map<string, RecordKind[]>()
for (const kind of Object.values(kinds) as unknown as RecordKind[]) {
  const name = kind.prefix.slice(0, -1)
  byName.set(name, [...(byName.get(name) ?? []), kind])
}

/** What the keys of all kinds begin with, each once. */
export const keyPrefixes: readonly string[] = [...byName.keys()].map((name) => `${name}/`)

/** The keys of all records about a job that are not its allocations. */
export function keysOfJob(job: JobId): string[] {
  return [...(byName.get('job') ?? []).map((kind) => kind.key(job)), kinds.document.key(job)]
}

/** Returns undefined for a kind that this version does not know. */
export function kindOf(key: string): RecordKind | undefined {
  return parsed(key).kind
}

/** Returns the only member that may write the key, or undefined if the key is shared. */
export function ownerOf(key: string): MemberId | undefined {
  return parsed(key).owner
}

/** Whether the key describes a node or what runs on it. Such records change often, and end without a tombstone. */
export function isNodeStatus(key: string): boolean {
  const kind: unknown = kindOf(key)
  return kind === kinds.allocation || kind === kinds.node || kind === kinds.kept
}

/** Returns the first id in a key of a known kind. */
export function firstIdOf(key: string): string {
  const found = parsed(key)
  found.id ??= internedIfShared(found.kind!.idsOf(key)[0]!)
  return found.id
}

interface ParsedKey {
  readonly key: string
  readonly kind: RecordKind | undefined
  readonly owner: MemberId | undefined
  /** The first id, once somebody has asked for it. */
  id: string | undefined
}

/** A record's key is asked for a dozen times while it is taken in. This has room for the keys of several batches. */
const parsedKeys = new Map<string, ParsedKey>()
/** Simulated members share it, and some of them are far behind the others. */
const parsedKeysMax = { own: 2048, shared: 262_144 }
let lastParsed: ParsedKey | undefined

function parsed(key: string): ParsedKey {
  if (lastParsed?.key !== key) lastParsed = parsedKeys.get(key) ?? parse(key)
  return lastParsed
}

function parse(key: string): ParsedKey {
  const kind = byName.get(key.slice(0, key.indexOf('/')))?.find((each) => each.isKindOf(key))
  const found = {
    key,
    kind,
    owner: kind?.writer === 'owner' ? ownerIn(key, kind) : undefined,
    id: undefined,
  }
  if (parsedKeys.size >= parsedKeysMax[areRecordsShared() ? 'shared' : 'own']) parsedKeys.clear()
  parsedKeys.set(key, found)
  return found
}

function ownerIn(key: string, { prefix }: RecordKind): string {
  const end = key.indexOf('/', prefix.length)
  return internedIfShared(key.slice(prefix.length, end < 0 ? undefined : end))
}

/**
 * An owned key has one author, so its writes are never concurrent. A shared key also keeps the versions that lost,
 * unless it is confidential. The document of a job has no secret in it, and comes back if the job is started again.
 */
export function versionsKept(key: string): number {
  const kind = kindOf(key)
  // Earlier releases do not know this kind, and keep this many versions of it.
  if (kind === kinds.conflict) return limits.versionsPerKey
  if (kind === kinds.document && belongsToJob(kinds.document.idsOf(key)[0]))
    return limits.versionsPerKey
  return kind?.writer === 'owner' || kind?.isConfidential ? 1 : limits.versionsPerKey
}

/** An allocation has to be younger than its job, even if both were created in the same moment. */
function moveBirth<Body extends { born: Stamp; restarted?: Stamp | undefined }>(
  body: Body,
  moved: Moved,
): Body {
  const before = (stamp: Stamp): Stamp => (moved(stamp) === stamp ? stamp : moved(stamp) - 1)
  const { born, restarted } = body
  return {
    ...body,
    born: before(born),
    ...(restarted !== undefined && { restarted: before(restarted) }),
  }
}
