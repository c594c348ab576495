/**
 * What can be read of a member's state: for the API, the console, the metrics and the checkers. Every member answers
 * for the whole cluster, from what it knows now. Lists are in a stable order.
 */

import type { AllocationId, JobId, MemberId, Millis, Stamp } from '../base/id.ts'
import type { MemberState } from '../base/member-state.ts'
import type { MovedAddress } from '../discovery/service-addresses.ts'
import type { Indexes, IndexKind, TermIndex } from '../placement/state/job-index.ts'
import type { AllocationBody } from '../records/allocation.ts'
import type { DocumentBody } from '../records/document.ts'
import type { OpenHandoff } from '../records/job/handoff.ts'
import type { Images, ResolvedImages } from '../records/job/images.ts'
import type { JobSpec } from '../records/job/job.ts'
import type { Resources } from '../records/job/resources.ts'
import type { JoinTokenBody } from '../records/join-token.ts'
import type { NodeBody } from '../records/node.ts'
import type { Reason } from '../records/reasons.ts'
import type { Sealed, SecretBody } from '../records/secret.ts'
import type { ServiceDocument } from '../records/service-documents.ts'
import type { ReplicaRecord } from '../replication/store/record.ts'
import type { Used } from '../replication/store/room.ts'
import type { Claim } from '../routing/claims.ts'
import type { AutoscaleViews } from './autoscale.ts'
import type { Follower } from './changes.ts'
import type { ConflictViews } from './conflict.ts'
import type { MeshViews } from './mesh.ts'
import type { HistoryEntry, StoppedJobView } from './past-jobs.ts'
import type { PlanView } from './plan.ts'
import type { QuotaViews } from './quota.ts'
import type { RebalanceViews } from './rebalance.ts'
import type { Command, Problem } from './request.ts'
import type { ServiceView, SlotView, WrittenPort } from './service.ts'
import type { ShardViews } from './shards.ts'
import type { RestoreView, VolumeView } from './volume-view.ts'
import type { WatchView } from './watch.ts'

export interface ClusterView
  extends AutoscaleViews,
    ConflictViews,
    MeshViews,
    QuotaViews,
    RebalanceViews,
    ShardViews {
  readonly self: MemberId
  /** The cluster's time. It is the machine's time while the machine's clock is right. */
  time(): Millis
  /** False after a start until the time was compared with another member's, for 10 s at most. */
  isTimeKnown(): boolean
  /** The root hash of the replicated state. Members that hold the same have the same one. */
  digest(): string
  /** It grows with each record that this member takes in, and costs less than the digest. */
  revision(): number
  /**
   * For how long a neighbour has not been seen with the same records: 0 for a member that is alone, and Infinity if one
   * never was.
   */
  apartMs(): Millis
  /** How long each of the last 100 changes by others has taken to get here, the shortest first. */
  travelTimes(): readonly Millis[]
  /** All records that the digest is over, by key, then newest first. */
  records(): Iterable<ReplicaRecord>
  /** The newest record of a key, which may be a tombstone. */
  record(key: string): ReplicaRecord | undefined
  /** Returns the keys with this prefix that have a value, sorted. */
  keys(prefix: string): readonly string[]
  /** Starts to collect what changes. The caller has to close the follower. */
  follow(): Follower
  /** By name, then id. Members that left long ago are not among them. */
  nodes(): NodeView[]
  /** The same nodes in the same order. This costs far less than `nodes`, which visits all allocations. */
  nodeBriefs(): NodeBrief[]
  node(member: MemberId): NodeView | undefined
  quorum(): QuorumView
  /**
   * Undefined if this node reaches a quorum of the voters, or a majority of the nodes while there are no voters yet. A
   * suspect is not reached.
   */
  minority(): { readonly reached: number; readonly total: number } | undefined
  /** The record of the member's node. This costs far less than `node`. */
  nodeBody(member: MemberId): NodeBody | undefined
  memberState(member: MemberId): MemberState | undefined
  watch(member: MemberId): WatchView
  /** Multiaddrs at which a member can be reached, best first; empty if none is known. */
  addressesOf(member: MemberId): readonly string[]
  /** By id: all, or those with ids that pass. It visits all jobs, so an agent uses `jobIds` or `index`. */
  jobs(isWanted?: (id: JobId) => boolean): JobView[]
  /** Sorted. This costs far less than `jobs`. */
  jobIds(prefix?: string): readonly JobId[]
  /** The jobs and runs that have allocations, also deleted ones. Sorted. */
  placedJobIds(prefix?: string): readonly JobId[]
  /** The members that have allocations, in no order. */
  hostIds(): MemberId[]
  /** An index has all jobs, also those that the caller of a request may not see. */
  readonly index: Indexes
  /** Builds an index in small steps, so that its first use need not visit all jobs. It has none if the index is there. */
  indexSteps(kind: IndexKind<TermIndex>): Iterable<void>
  job(id: JobId): JobView | undefined
  /** What the job is to run. This costs far less than `job`. */
  specs(id: JobId): JobSpecs | undefined
  /** Jobs that somebody has stopped, while they are kept. Sorted. */
  stoppedJobIds(): JobId[]
  /** Returns the hosts and ports of the ingress that these jobs keep. */
  reservations(): readonly Claim[]
  /** A later version has written fields into these jobs that this one does not know. */
  unreadableJobIds(): JobId[]
  /** Names the write that is the value of the key. */
  newestDot(key: string): string | undefined
  /** Undefined if nobody has stopped a job with this id, or if it is forgotten. */
  stoppedJob(id: JobId): StoppedJobView | undefined
  /** The member that decides about the job now. */
  stewardOf(id: JobId): MemberId | undefined
  /** Newest first; empty for a job that is no service. */
  deployments(id: JobId): DeploymentView[]
  /** Newest first; empty for a job that was never there. */
  history(id: JobId): HistoryEntry[]
  /**
   * The runs of a job that has only runs. The newest first; empty for any other job. With `isExplained` those that are
   * pending say what they wait for, which takes a search.
   */
  runs(id: JobId, isExplained?: boolean): RunView[]
  /** Some thousand candidates are listed at most. With `only` they are all for this slot, and the others have none. */
  why(id: JobId, only?: number): WhyView | undefined
  /**
   * What submitting the job would do, or the problem for which it would be refused. `ifMatch` is as in the command.
   */
  plan(
    spec: unknown,
    ifMatch: string | null,
    images?: ResolvedImages,
  ): PlanView | { readonly problem: Problem }
  /** The problem for which the command would be refused now, or undefined if it would not. */
  foresee(command: Command): Problem | undefined
  /** What `roll-back-job` would submit now. Undefined if it would be refused, or change nothing. */
  rollbackOf(job: JobId, version: string | null): JobSpec | undefined
  /** In the order of (job, slot, created). Those of a job's runs are among them, and for a while ended ones. */
  allocations(filter?: { job?: JobId; member?: MemberId }): AllocationView[]
  allocation(id: AllocationId): AllocationView | undefined
  /** By name. */
  secrets(): SecretView[]
  secret(name: string): SecretView | undefined
  variables(): VariableView[]
  variable(name: string): VariableView | undefined
  /** The documents of doors, by name: all, or those whose names begin like this. */
  documents(prefix?: string): DocumentView[]
  /** They are sorted by id. `admitted` has the names of the machines that have used the token. */
  joinTokens(): (JoinTokenBody & { id: string; admitted: string[] })[]
  certificates(): { member: MemberId; name: string; issuer: MemberId; issuedAt: Millis }[]
  /** By job, slot and name. */
  volumes(job?: JobId): VolumeView[]
  restores(): RestoreView[]
  /** Why `restore-volumes` would be refused, whichever volumes are staged. */
  restoreObstacle(job: JobId, lost: readonly string[]): string | undefined
  /** Why an instance of the job would not start on that node after a stop, apart from capacity and cordons. */
  startObstacle(job: JobId, member: MemberId): string | undefined
  /** Sorted. */
  serviceNames(prefix?: string): readonly string[]
  services(prefix?: string): ServiceView[]
  service(name: string): ServiceView | undefined
  /** The document of a service, if it has one. See records/service-documents.ts. */
  serviceDocument(name: string): ServiceDocument | undefined
  /** The services whose documents name an instance of the job. Without a job: those that name an external address. */
  writtenServices(job?: JobId): readonly string[]
  /** How those services route to the job. */
  writtenPorts(job: JobId): WrittenPort[]
  /** The slots that have addresses of their own. */
  slots(job?: JobId): SlotView[]
  /** The slot's own address, if it has one. */
  slotAddress(job: JobId, slot: number): string | undefined
  /** The address of a service, or that of a folder's resolver for `<folder>/`. */
  address(name: string): string | undefined
  /** What has lost its address to something older when a partition healed. */
  movedAddresses(): readonly MovedAddress[]
  counts(): CountsView
  /** How full the replicated state is, and this member's share of it. */
  stateUsed(): Used
}

export interface NodeView {
  id: MemberId
  state: MemberState
  /** An admin has thrown it out. */
  isRevoked?: true
  /** It is down, and has been neither forgotten nor revoked. The cluster keeps seeking it. */
  isMissing?: true
  incarnation: number
  draining: boolean
  /** It keeps what it runs, and gets no more. */
  cordoned: boolean
  /** When what is still on it is stopped. Undefined unless it is drained with a deadline. */
  drainUntil?: Millis | undefined
  /** How many live allocations it has. */
  instances: number
  /** Undefined until the member's record has arrived. */
  body: NodeBody | undefined
  /** How far the clock of its machine is ahead of most others; 0 while it is right. */
  clockAheadMs: Millis
  /** What its allocations and volumes reserve. */
  committed: Resources
  used: Resources
  /** Whether it is one of those of which more than half have to be here for strict slots. */
  votes?: boolean
  /** Whether it is a neighbour on the probe rings, to which `keep-links` holds a link. */
  linked: boolean
}

export type NodeBrief = Pick<NodeView, 'id' | 'state' | 'body' | 'linked'>

export interface JobCounts {
  /** Live allocations, those of them that run, and those that run and are healthy. */
  live: number
  running: number
  healthy: number
  /** Slots whose instance has never been healthy, but still has time for that. */
  comingUp: number
  /** Slots without a live allocation. */
  waiting: number
  /** Slots that run the current version, which has been healthy there for `update.minHealthyTime`. */
  proven: number
  /** Slots of a batch that ended with success, and those that failed and may not be repeated. */
  complete: number
  failed: number
}

export interface JobView extends JobCounts {
  id: JobId
  /** The newest version that somebody has submitted. If it has failed, the job may run an earlier one. */
  version: string
  /** Names the version and the count, so it changes with a scale as well. */
  revision: string
  count: number
  /** So many slots are to be healthy at any time: `update.minHealthy` of `activeSpec`. */
  minHealthy: number
  spec: JobSpec
  /** What the job runs. It is an earlier version than `spec`, if that has failed and was taken back. */
  activeSpec: JobSpec
  /** The digests of the images of the newest version, by task. */
  images?: Images | undefined
  /** Set if instances of the version that runs have different images. For a person. */
  mixedImages?: string | undefined
  /** The handoff that an update, drain or scale-down waits for. */
  handoff?: OpenHandoff
  /** The newest deployment; undefined for a job that is no service. */
  deployment?: DeploymentView | undefined
  /**
   * A batch is `failed` as soon as one of its slots has failed for good, even while others still run. One with
   * parameters is `ready` to be dispatched. One with a schedule is `scheduled`, or `paused` by somebody. One that comes
   * after others is `skipped` if they have not ended in the way that it asks for.
   */
  state: JobState
  /** Undefined for a job without a schedule. */
  schedule?: ScheduleView | undefined
  /** Why a batch goes no further, if it was cancelled or skipped, or has taken too long. */
  reason?: string | undefined
  /** `reason` with its code. */
  cause?: Reason | undefined
  /** What is wrong with an instance of the newest version, or how it has failed, until its slot has proved itself. */
  trouble?: string | undefined
  /** How many slots have such trouble. */
  troubled: number
  /** What a failing `alert` check of an instance reports. */
  alert?: string
  /** Set while the newest version is quarantined, because nodes were lost with its unproven instances. */
  quarantine?: QuarantineView | undefined
}

export interface JobSpecs extends Pick<JobView, 'id' | 'spec' | 'activeSpec'> {
  /** That of a system job does not count its nodes. */
  count: number
  /** Its schedule is paused. */
  isPaused: boolean
}

export interface QuarantineView {
  /** What has happened, for a person. */
  reason: string
  /** The nodes that were lost. */
  members: readonly MemberId[]
  /** From then on one instance is tried. Undefined if the job runs an earlier version meanwhile. */
  retryAt: Millis | undefined
}

export type JobState =
  | 'pending'
  | 'running'
  | 'complete'
  | 'degraded'
  | 'failed'
  | 'cancelled'
  | 'skipped'
  | 'ready'
  | 'scheduled'
  | 'paused'

export interface ScheduleView {
  /** Undefined while the schedule is paused, and if no time is to come. */
  nextAt: Millis | undefined
  /** How many scheduled runs go on. */
  active: number
  /** The last scheduled run that has ended. */
  last: RunView | undefined
  /** The scheduled time of the last run that was complete. */
  lastSuccessAt: Millis | undefined
  /** For how long a success has been due: since the first scheduled time after the last one. 0 while it is paused. */
  overdueMs: Millis
}

/** One run of a job that has a schedule or parameters. */
export interface RunView {
  id: JobId
  /** When a steward, or somebody who dispatched it, let it begin. */
  begunAt: Millis
  /** Undefined for a run that somebody has dispatched. */
  scheduledAt: Millis | undefined
  state: 'pending' | 'running' | 'complete' | 'failed' | 'cancelled' | 'skipped'
  /** Undefined until its tasks run. */
  startedAt: Millis | undefined
  /** Undefined until it has ended. */
  endedAt: Millis | undefined
  /** The last member that had work of it. */
  member: MemberId | undefined
  /** Why it is not complete. */
  reason: string | undefined
  /** `reason` with its code. */
  cause?: Reason | undefined
  /** Two members have done the same work of it. That happens only if they could not see each other. */
  isDoubled: boolean
}

/** How one version of a service took the place of the one before, or failed to. */
export interface DeploymentView {
  job: JobId
  version: string
  /**
   * `reverted`: the version has failed, and the job runs an earlier one again. `failed`: it has failed, and nothing is
   * done about it. `replaced`: a newer version came before this one had proved itself. `lost`: a concurrent
   * version won, whose author had not seen this one.
   */
  state:
    | 'running'
    | 'paused'
    | 'awaiting-promotion'
    | 'successful'
    | 'failed'
    | 'reverted'
    | 'replaced'
    | 'lost'
  /** Why it has failed. */
  reason?: string | undefined
  /** `reason` with its code. */
  cause?: Reason | undefined
  /** The version that runs instead. */
  runs?: string | undefined
  submittedBy: MemberId
  submittedAt: Millis
}

export interface AllocationView {
  member: MemberId
  /**
   * Whether it does what its job asks for now. If not, it is of an earlier version or of an earlier job of this name.
   */
  isCurrent: boolean
  /** It has never been healthy, but still has time for that. What its checks answer may pass by itself. */
  isComingUp: boolean
  /** `lost` if the member is gone, or `failed` if its work may not be repeated then. Else what the member wrote. */
  state: AllocationBody['state'] | 'lost'
  body: AllocationBody
}

export interface WhyView {
  job: JobId
  steward: MemberId | undefined
  /** Why a roll-out does not go on. */
  note: string | undefined
  /** The code of the note, if that says why instances wait. */
  cause?: Reason | undefined
  /** Set while the job waits because this member reaches too few others: when it goes on without them. */
  isolatedUntil?: Millis | undefined
  slots: WhySlot[]
}

export interface WhySlot {
  slot: number
  /** Where the slot runs. Undefined while it waits. */
  member: MemberId | undefined
  /** `queued`: as many slots of the batch run as may run at the same time. */
  state: 'placed' | 'placing' | 'waiting' | 'queued' | 'complete' | 'failed' | 'backing-off'
  /** What it waits for, if that is no free node: how it failed, or a node that is suspect or away. */
  reason?: string | undefined
  /** `reason` with its code. */
  cause?: Reason | undefined
  /** When it is tried again, if that is known. */
  until?: Millis | undefined
  /** In the order in which they are asked. */
  candidates: WhyCandidate[]
}

export interface WhyCandidate {
  member: MemberId
  /** The lowest score is the best. Undefined if the member is refused. */
  score: number | undefined
  /** What is missing, such as `cpu: needs 2000, 500 free`, `label.zone = a: is b`, `draining` or `down`. */
  refusal: string | undefined
  /** `refusal` with its code. */
  cause?: Reason | undefined
  /** The first trouble of a member that fits. It may decline for that reason, which only it can know. */
  trouble?: string
}

/** A secret as this member holds it: whoever has the key can open it. */
export interface SecretView {
  name: string
  /** Names the write: another one after each change. */
  version: string
  sealed: Sealed
  valueId: string
  before?: SecretBody['before'] | undefined
  /** The member that took the value, and when. */
  setBy: MemberId
  setAt: Millis
}

export interface VariableView {
  name: string
  version: string
  value: string
  /** The member that took the value, and when. */
  setBy: MemberId
  setAt: Millis
}

export interface DocumentView {
  name: string
  body: DocumentBody
  stamp: Stamp
  author: MemberId
}

export interface CountsView {
  members: { alive: number; suspect: number; down: number; left: number }
  records: number
  tombstones: number
  jobs: number
  /** How many messages were dropped, by reason. */
  rejections: { readonly [reason: string]: number }
  storageFailed: boolean
}

export interface QuorumView {
  /** While it is false, the numbers are those of the nodes that elect the first voters. */
  readonly elected: boolean
  readonly voters: number
  readonly reached: number
  readonly needed: number
  /** How many more voters can fail at the same time without the loss of the quorum. */
  readonly failureTolerance: number
  /** Only after a lost quorum was forgotten: the names of up to 100 nodes whose votes are missing to replace it. */
  readonly waitsFor?: string[]
  /** Only while this node is new, and has reached neither its cluster nor all its join addresses. */
  readonly joining?: boolean
}
