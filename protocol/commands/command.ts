/**
 * What every command has in common. A command is decided by a pure function of what this member knows, its facts: the
 * outcome is a refusal, which changes nothing, or the writes that it takes. Each resource has a file with its
 * commands; `requests.ts` carries the outcomes out.
 */
import type { AllocationId, JobId, MemberId, Millis, Stamp } from '../base/id.ts'
import type { Value } from '../base/value.ts'
import type { Notification } from '../contract/effect.ts'
import type { MeshUse } from '../contract/mesh.ts'
import type { Command, Problem, ProblemCode, Reply } from '../contract/request.ts'
import type { Job } from '../placement/job/job.ts'
import type { Indexes } from '../placement/state/job-index.ts'
import type { Placed } from '../placement/state/placed.ts'
import type { Volumes } from '../placement/state/volumes.ts'
import type { KnownVolumes } from '../placement/volumes/restore.ts'
import type { JobSpec } from '../records/job/job.ts'
import type { Dot, ReplicaRecord } from '../replication/store/record.ts'
import type { Claim } from '../routing/claims.ts'

/** What this member knows now. */
export interface Facts {
  readonly self: MemberId
  job(id: JobId): Job | undefined
  /** Sorted, and without the runs of scheduled jobs. */
  jobIds(prefix: string): readonly JobId[]
  readonly index: Indexes
  allocationsOf(job: JobId): readonly Placed[]
  /** The runs of a job that go on, whoever let them begin. */
  runsUnderWay(job: JobId): readonly Job[]
  isQuarantined(job: JobId): boolean
  allocation(id: AllocationId): Placed | undefined
  readonly volumes: KnownVolumes & Pick<Volumes, 'lastOf' | 'recoveredOf' | 'isKept'>
  isMember(id: MemberId): boolean
  /** The node is absent but still belongs to the cluster, even if the member table has dropped it. */
  isMissing(id: MemberId): boolean
  /** Whether the member is here, and not down. */
  isPresent(id: MemberId): boolean
  /** Whether the job's instances may stay where they are, as far as its constraints about each other go. */
  allowsPlacesOf(spec: JobSpec): boolean
  /** Also counts the allocations of members that restart. */
  meshUse(): MeshUse
  /** The newest record of a key, which may be a tombstone. */
  record(key: string): ReplicaRecord | undefined
  /** Returns the keys with this beginning that have a value, sorted. */
  keys(prefix: string): readonly string[]
  /** All records of a key that are kept, the newest first. */
  versions(key: string): readonly ReplicaRecord[]
  /** Returns the hosts and ports that stopped jobs keep. */
  reservations(): readonly Claim[]
  /** A stamp that is later than all that this member has seen. */
  stamp(): Stamp
  /** How far the time by which schedules go is behind the cluster's. */
  scheduleLag(): Millis
}

/** The answer to a client, without the number of copies. */
export type Accepted = Omit<Extract<Reply, { ok: true }>, 'copies' | 'ok'>

export interface Write {
  readonly key: string
  /** null deletes the record. */
  readonly body: Value
  /**
   * The body means the same as the one that it replaces. Its stamp is right behind that one's, so whatever others have
   * written since then wins against it.
   */
  readonly isRewording?: true
}

export type Outcome =
  | { readonly problem: Problem }
  /** There is nothing to write. `stop` is an allocation that its member is asked to stop. */
  | { readonly accepted: Accepted; readonly stop?: Placed; readonly isKill?: boolean }
  /** The records say so already: the client is answered once as many nodes have them as a write would need. */
  | { readonly accepted: Accepted; readonly confirm: readonly string[] }
  | {
      readonly writes: readonly Write[]
      readonly notifications?: readonly Notification[]
      /** `dots` name the writes, in their order. */
      readonly accepted: (dots: readonly Dot[]) => Accepted
    }

export type CommandType = Command['type']
export type CommandOf<Type extends CommandType> = Extract<Command, { readonly type: Type }>

export interface Rule<Type extends CommandType> {
  decide(command: CommandOf<Type>, facts: Facts): Outcome
  /** The keys that the command reads and writes. It waits for a write of one of them that is not durable yet. */
  keysOf(command: CommandOf<Type>): readonly string[]
}

/** The rules of the commands of one resource. */
export type Rules<Type extends CommandType> = { readonly [Each in Type]: Rule<Each> }

export function refusal(code: ProblemCode, detail: string): Problem {
  return { code, detail }
}
