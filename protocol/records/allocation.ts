/**
 * An allocation binds one slot of a job to one member. Only that member writes its record, so it does not matter what
 * becomes of the steward that asked for it.
 *
 * ```
 * pending ──▶ starting ──▶ running ──▶ stopping ──▶ complete      (stopped as asked, or a batch that ended with 0)
 *    │            │           │            └──────▶ failed        (a batch or a service that gave up)
 *    └────────────┴───────────┴──▶ failed
 * ```
 * No record ever says `lost`. That is what others call an allocation whose member is down or gone.
 */

import type { AllocationId, JobId, Millis, Stamp } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import {
  boolean,
  dictionary,
  integer,
  list,
  literal,
  natural,
  nullable,
  object,
  optional,
  renamed,
  type Schema,
  text,
} from '../base/schema.ts'
import { type Cause, causeSchema, readReason } from './cause.ts'
import { type Condition, conditionsSchema, disablingCondition } from './condition.ts'
import { hostPorts } from './host-ports.ts'
import { describeHandoff, type Handoff, handoffSchema } from './job/handoff.ts'
import { type Images, imagesSchema } from './job/images.ts'
import {
  type Reservation,
  type Reserved,
  reservationSchema,
  reservedSchema,
} from './job/reservation.ts'
import type { Resources } from './job/resources.ts'
import { takenSchema } from './job/resources.ts'
import { isBeside, roleOf, roleSchema, type TaskRole } from './job/role.ts'
import { meshAddressSchema } from './mesh.ts'
import { type Moved, movedTime } from './moved-times.ts'
import type { Reason } from './reasons.ts'
import { type Succession, successionSchema } from './rebalance.ts'
import { shownStopReason } from './shown-reason.ts'
import { volumeIdLength } from './volume.ts'
import { type LeaseVoters, leaseVotersSchema } from './voters.ts'

export type AllocationState =
  'pending' | 'starting' | 'running' | 'stopping' | 'complete' | 'failed'
export type TaskState = 'pending' | 'starting' | 'running' | 'backing-off' | 'exited'

export interface TaskStatus {
  readonly name: string
  readonly state: TaskState
  readonly restarts: number
  /** Unix time of the last start. */
  readonly startedAt: Millis | null
  readonly pid: number | null
  readonly containerId: string | null
  readonly exitCode: number | null
  /** Why it last ended or could not start, for a person. */
  readonly reason: string | null
  /** The code and the facts of `reason`. Use `readReason` to read it. Older agents do not write it. */
  readonly cause?: Cause
  /** Which of its checks does not pass, and what that answered, for a person. Older agents do not write it. */
  readonly failingCheck?: string
  readonly failingCheckCause?: Cause
  /** What is wrong with it although it runs. Left out if nothing is. */
  readonly conditions?: readonly Condition[]
  /** Left out for a main task. */
  readonly role?: TaskRole
  /** The digest of the image that it last started with, or the id of a local image. Older agents do not write it. */
  readonly image?: string
  /** With `docker.inPlace`: the image that its last start has named. */
  readonly imageName?: string
  /** With `docker.resultFile`: what its last ended run has left there, and the exit code before its last restart. */
  readonly result?: string
  readonly lastExitCode?: number
}

/** The body of an allocation's record. */
export interface AllocationBody {
  readonly id: AllocationId
  readonly job: JobId
  readonly slot: number
  /** The version of the job that it was started for, see `jobVersion`. */
  readonly version: string
  /** The hash of what it runs (spec-hash.ts). Any version of the job with the same hash can leave it as it is. */
  readonly specHash: string
  /** The `revision` of its first task, if that has one. Services can choose instances by it. */
  readonly revision?: string
  /** The digests that its version has pinned. Left out if it has none. */
  readonly images?: Images
  readonly state: AllocationState
  /** It runs and all its checks pass. From then on it gets requests. */
  readonly healthy: boolean
  /**
   * It has been healthy for `update.minHealthyTime` without a restart, so it may replace another one. A batch has no
   * such field. Use `isProven` to read it.
   */
  readonly proven?: boolean
  /**
   * A check says that no service leads to it now. As a replica of a database, it can be healthy all the same. Left out
   * if there never was such a check.
   */
  readonly isStandby?: boolean
  /** It was healthy once and then was not any more. Older agents do not write it. */
  readonly wasHealthy?: boolean
  /** It was proven before it was stopped or became unhealthy. Older agents do not write it. */
  readonly wasProven?: boolean
  /** It needs a lease, whatever becomes of its job. Left out if it needs none. Older agents do not write it. */
  readonly isStrict?: boolean
  /** The newest version without leases that all members were asked about. Older agents do not write this. */
  readonly convertedFrom?: string | null
  /** A later version without leases that must not start in this slot. Older agents do not write this. */
  readonly rulesOut?: string
  /** The voter lists on which its lease depends. Older agents do not write it. */
  readonly voters?: LeaseVoters
  /** The slot that gets its room, if it was stopped for another job. That is no failure. */
  readonly preemptedFor?: { readonly job: JobId; readonly slot: number }
  /** A rebalance has begun it to take the slot over from that allocation. Left out otherwise. */
  readonly succeeds?: Succession
  /** Its slot has been on another node. Only jobs with `docker.inPlace` record that. */
  readonly hasMoved?: boolean
  readonly resources: Resources
  /** The part of `resources` that it keeps for other jobs. Left out if its job has none. */
  readonly reservation?: Reservation
  /** What it has of the reservations of others, besides `resources`. */
  readonly reserved?: Reserved
  /** The mesh address of its node, at which its host ports are reached. Left out if it was admitted without the mesh. */
  readonly host?: string
  /** Its own address on the mesh. Left out if it has none. */
  readonly address?: string
  /** Host ports by port name. */
  readonly ports: { readonly [name: string]: number }
  /** The ids of the volumes that it has, by their names in the job. Left out if there are none. */
  readonly volumes?: { readonly [name: string]: string }
  readonly tasks: readonly TaskStatus[]
  /** When the member admitted it. This tells an original from its replacement. */
  readonly createdStamp: Stamp
  /** Unix time when it last began to run. null before that. */
  readonly runningSince: Millis | null
  /** Why it stops or failed, for a person. */
  readonly reason: string | null
  /** The code and the facts of `reason`. Use `readReason` to read it. Older agents do not write it. */
  readonly cause?: Cause
  /** How many earlier allocations of this slot have failed in a row. The steward needs it for the back-off. */
  readonly failures: number
  /** For a batch: how often the work of the slot was begun, by this allocation and by earlier ones. */
  readonly tries?: number
  /** When its member found that the machine had gone down while it was unproven. Removed once it has proved itself. */
  readonly nodeLosses?: readonly Stamp[]
  /** An unproven instance of the same version, which its member knew to be lost before it started this one. */
  readonly followsLoss?: AllocationId
  /** When it was last started again after it had died while its agent was away. Older agents do not write this. */
  readonly revivedStamp?: Stamp
  /** Set while a planned stop waits for the task's `handoff` command. */
  readonly handoff?: Handoff
}

export const nodeLossesMax = 8

export function isLive(state: AllocationState): boolean {
  return state === 'pending' || state === 'starting' || state === 'running'
}

/**
 * Whether it may replace another one in a roll-out or a drain, and whether somebody who waits for the job is done
 * waiting.
 */
export function isProven({ healthy, proven }: Pick<AllocationBody, 'healthy' | 'proven'>): boolean {
  return healthy && (proven ?? true)
}

/** Whether nobody has to be told of the later one. */
export function isSameNews(
  before: Pick<AllocationBody, 'state' | 'healthy' | 'isStandby'>,
  after: Pick<AllocationBody, 'state' | 'healthy' | 'isStandby'>,
): boolean {
  const { state, healthy, isStandby } = before
  return state === after.state && healthy === after.healthy && isStandby === after.isStandby
}

/** The reason for an event. A last task that fails changes no state, so nothing else would tell of it. */
function toldReason(reason: string | null, { tasks }: AllocationBody): string | null {
  const failed = tasks.filter((task) => task.role === 'last' && task.reason !== null)
  const notes = failed.map((task) => `${task.name}: ${task.reason}`)
  return notes.length === 0 ? reason : [reason ?? [], notes].flat().join('; ')
}

/** The `reason` and the `cause` of an event. */
export function toldReasonFields(body: AllocationBody): {
  readonly reason: string | null
  readonly cause?: Reason
} {
  const shown = shownStopReason(body)
  const cause = shown && { ...shown, message: toldReason(shown.message, body)! }
  return { reason: toldReason(body.reason, body), ...(cause && { cause }) }
}

export function failingCheckOf({
  failingCheck,
  failingCheckCause,
}: TaskStatus): Reason | undefined {
  return readReason('task', { reason: failingCheck, cause: failingCheckCause })
}

/** Whether services lead to it. */
export function isServing({
  healthy,
  isStandby = false,
}: Pick<AllocationBody, 'healthy' | 'isStandby'>): boolean {
  return healthy && !isStandby
}

export function isEnded(state: AllocationState): boolean {
  return state === 'complete' || state === 'failed'
}

/**
 * What is wrong with a live allocation, for a person. A program that crashes again and again is healthy in between, so
 * this ends only when the allocation has proved itself.
 */
export function troubleOf(
  body: Pick<AllocationBody, 'state' | 'tasks' | 'healthy' | 'proven'>,
): string | undefined {
  if (!isLive(body.state) || isProven(body)) return undefined
  for (const task of body.tasks) {
    const condition = disablingCondition(task)
    if (condition !== undefined) return `${task.name}: ${condition.message}`
  }
  const isTroubled = ({ reason, failingCheck }: TaskStatus) => (failingCheck ?? reason) !== null
  const troubled = body.tasks.find(isTroubled)
  if (troubled === undefined) return undefined
  const { name, reason, failingCheck } = troubled
  const [first, second] = reason === null ? [failingCheck] : [reason, failingCheck]
  return `${name}: ${first}${second === undefined ? '' : `; now ${second}`}`
}

/**
 * Whether it has never been healthy, but still has time for that. Many programs need a while before they answer, so
 * a check that fails until then is no fault. One that has ended or failed before is no slow start.
 */
export function isComingUp(
  { state, healthy, wasHealthy, failures, tasks, runningSince }: AllocationBody,
  deadlineMs: Millis,
  now: Millis,
): boolean {
  if (!isLive(state) || healthy || wasHealthy || failures > 0) return false
  const isInTime = runningSince === null || now < runningSince + deadlineMs
  return isInTime && tasks.every(({ reason }) => reason === null)
}

/** Whether a task of it has ended too often, and waits for its next start. Nobody would call that running. */
export function isBackingOff({ tasks }: Pick<AllocationBody, 'tasks'>): boolean {
  return tasks.some(({ state }) => state === 'backing-off')
}

/** Whether the task was to run to its end, and has done its work. No other task ends with 0 and without a reason. */
export function hasDoneItsWork({ state, exitCode, reason }: TaskStatus): boolean {
  return state === 'exited' && exitCode === 0 && reason === null
}

/** What runs besides the main tasks, for a person: `init: migrate runs`, or a handoff. Undefined if nothing does. */
export function stageOf({
  state,
  tasks,
  handoff,
}: Pick<AllocationBody, 'state' | 'tasks' | 'handoff'>): string | undefined {
  if (isEnded(state)) return undefined
  if (handoff !== undefined) return describeHandoff(handoff)
  const mayRun = (task: TaskStatus) => task.state === 'starting' || task.state === 'running'
  const task = tasks.find((each) => !isBeside(each) && mayRun(each))
  return task && `${task.role}: ${task.name} runs`
}

/** Which main tasks of a live allocation have done their work while others run, for a person. */
export function unfinishedTasks({
  state,
  tasks,
}: Pick<AllocationBody, 'state' | 'tasks'>): string | undefined {
  const main = tasks.filter((task) => roleOf(task) === 'main')
  const names = (isOver: boolean) =>
    main.filter((task) => (task.state === 'exited') === isOver).map(({ name }) => name)
  const [ended, others] = [names(true), names(false)]
  if (!isLive(state) || ended.length === 0 || others.length === 0) return undefined
  const [have, run] = [ended.length > 1 ? 'have' : 'has', others.length > 1 ? 'run' : 'runs']
  return `${ended.join(', ')} ${have} ended, ${others.join(', ')} still ${run}`
}

const exitCode = integer(-2_147_483_648, 4_294_967_295)
const reason = nullable(text({ max: 4096 }))
/** Later versions may add fields. Those are kept and passed on. */
const open = { keepUnknown: true }

const taskStatusSchema = object(
  {
    name: text({ max: 63 }),
    state: literal('pending', 'starting', 'running', 'backing-off', 'exited'),
    restarts: natural,
    startedAt: nullable(natural),
    pid: nullable(natural),
    containerId: nullable(text({ max: 256 })),
    exitCode: nullable(exitCode),
    reason,
    cause: optional(causeSchema),
    failingCheck: optional(text({ max: 4096 })),
    failingCheckCause: optional(causeSchema),
    conditions: optional(conditionsSchema),
    role: optional(roleSchema),
    image: optional(text({ max: 256 })),
    imageName: optional(text({ max: 512 })),
    lastExitCode: optional(exitCode),
    result: optional(text({ max: limits.taskResultBytes })),
  },
  open,
)

const allocationFields: Schema<AllocationBody> = object(
  {
    id: text({ min: 1, max: limits.allocationIdLength }),
    job: text({ min: 1, max: limits.jobIdLength }),
    slot: integer(0, limits.slotsPerJob - 1),
    version: text({ max: 32 }),
    specHash: text({ max: 32 }),
    revision: optional(text({ max: 256 })),
    images: optional(imagesSchema),
    state: literal('pending', 'starting', 'running', 'stopping', 'complete', 'failed'),
    healthy: boolean(),
    proven: optional(boolean()),
    isStandby: optional(boolean()),
    wasHealthy: optional(boolean()),
    wasProven: optional(boolean()),
    isStrict: optional(boolean()),
    convertedFrom: optional(nullable(text({ min: 1, max: 32 }))),
    rulesOut: optional(text({ min: 1, max: 32 })),
    voters: optional(leaseVotersSchema),
    preemptedFor: optional(object({ job: text({ max: limits.jobIdLength }), slot: natural }, open)),
    succeeds: optional(successionSchema),
    hasMoved: optional(boolean()),
    resources: takenSchema,
    reservation: optional(reservationSchema),
    reserved: optional(reservedSchema),
    host: optional(meshAddressSchema),
    address: optional(meshAddressSchema),
    ports: hostPorts,
    volumes: optional(dictionary(text({ max: volumeIdLength }), limits.volumesPerJob)),
    tasks: list(taskStatusSchema, limits.tasksPerJob),
    createdStamp: natural,
    runningSince: nullable(natural),
    reason,
    cause: optional(causeSchema),
    failures: natural,
    tries: optional(natural),
    revivedStamp: optional(natural),
    handoff: optional(handoffSchema),
    nodeLosses: optional(list(natural, nodeLossesMax)),
    followsLoss: optional(text({ min: 1, max: limits.allocationIdLength })),
  },
  open,
)

/** Format 1 called the hash `essence`. */
export const allocationSchema = renamed({ specHash: 'essence' }, allocationFields)

export function moveAllocationTimes(body: AllocationBody, moved: Moved): AllocationBody {
  const tasks = body.tasks.map((task) => ({
    ...task,
    startedAt: movedTime(task.startedAt, moved),
  }))
  const createdStamp = moved(body.createdStamp)
  const runningSince = movedTime(body.runningSince, moved)
  const losses = body.nodeLosses && { nodeLosses: body.nodeLosses.map(moved) }
  const revived = body.revivedStamp !== undefined && { revivedStamp: moved(body.revivedStamp) }
  return { ...body, createdStamp, runningSince, tasks, ...losses, ...revived }
}
