/**
 * The messages between a steward and the member that it asks to take a slot. In `records` each sends the other what it
 * may not have yet, such as the job or the new allocation, so that neither has to wait for gossip. The core first puts
 * these records into the replica, which checks the signatures of their authors.
 */

import { limits } from '../../base/limits.ts'
import {
  anything,
  boolean,
  type Infer,
  integer,
  list,
  literal,
  natural,
  nullable,
  object,
  optional,
  text,
} from '../../base/schema.ts'
import { causeSchema, readReason, shortened, withReason } from '../../records/cause.ts'
import type { NodeBody } from '../../records/node.ts'

import { successionSchema } from '../../records/rebalance.ts'
import { volumeIdLength, volumeSchema } from '../../records/volume.ts'

const memberId = text({ min: 1, max: limits.memberIdLength })
const jobId = text({ min: 1, max: limits.jobIdLength })
const allocationId = text({ min: 1, max: limits.allocationIdLength })
const reasonLength = 512
const amount = integer(-1_073_741_824, 1_073_741_824)
const vector = object({ cpu: amount, memory: amount, disk: amount, gpu: amount })

export const availabilitySchema = object({
  member: memberId,
  counter: natural,
  capacity: vector,
  committed: vector,
  used: vector,
})

const slotFields = {
  job: jobId,
  slot: integer(0, limits.slotsPerJob - 1),
  version: text({ max: 32 }),
  specHash: text({ max: 32 }),
  allocation: allocationId,
  /** How many earlier allocations of the slot have failed in a row. */
  failures: integer(0, 1_000_000),
  /** For a batch: how often the work of the slot was begun before. Left out if it never was. */
  tries: optional(integer(0, 1_000_000)),
  /** The live allocation of the slot that the new one replaces, in an update or a drain. null if there is none. */
  replaces: nullable(allocationId),
  /** This is set if a rebalance wants the slot on this member. */
  succeeds: optional(successionSchema),
  hasMoved: optional(boolean()),
  /** The volume that the slot has lost, and whose place a new one is to take. The member has to know what was in it. */
  follows: optional(text({ min: 1, max: volumeIdLength })),
  /** Earlier allocations of the slot that have ended or are lost. The member may not have heard of that yet. */
  ended: list(allocationId, limits.endedPerJob),
  /** The records that describe the job, and the newest of the secrets and variables for which it starts anew. */
  records: list(anything(), 7),
}

/** Asks a member to take a slot. If the member has the slot already, it answers with the allocation that it has. */
export const placeRequestSchema = object({ type: literal('place-request'), ...slotFields })

const victims = list(allocationId, limits.victimsPerSlot)

/** Asks a member to stop others and then take a slot (contention/claims.ts). It is answered like a `place-request`. */
export const preemptRequestSchema = object({
  type: literal('preempt-request'),
  ...slotFields,
  victims,
  /** If those will not do, the member may stop others that have at most this rank (contention/victims.ts). */
  rankMax: integer(-1000, 1000),
})

/** Takes a `preempt-request` back. The member declines the slot then, unless it has admitted it already. */
export const withdrawRequestSchema = object({
  type: literal('withdraw-request'),
  claim: allocationId,
})

/** Asks the steward of a job whether these instances of it may stop. `claim` is the allocation that gets their room. */
export const consentRequestSchema = object({
  type: literal('consent-request'),
  claim: allocationId,
  job: jobId,
  victims,
})

export const consentResponseSchema = object({
  type: literal('consent-response'),
  claim: allocationId,
  job: jobId,
  isGiven: boolean(),
})

/** Asks the keeper of a folder whether a slot is within the limits (contention/permits.ts). */
export const permitRequestSchema = object({
  type: literal('permit-request'),
  job: jobId,
  slot: slotFields.slot,
  /** Set for a system job, whose instances all have one slot. */
  host: optional(text({ max: 128 })),
  allocation: allocationId,
  use: object({ cpu: natural, memory: natural, disk: natural, gpu: natural, instances: natural }),
})

export const permitResponseSchema = object({
  type: literal('permit-response'),
  allocation: allocationId,
  /** Why it is not, for a person. null if it is. */
  refusal: nullable(text({ max: 512 })),
})

export const placeResponseSchema = object({
  type: literal('place-response'),
  job: jobId,
  slot: integer(0, limits.slotsPerJob - 1),
  /** The allocation that was asked for. */
  requested: allocationId,
  /** The allocation that the member has now, which may be an earlier one. null if it declines. */
  allocation: nullable(allocationId),
  /** Why the member declines, for a person. null if it accepts. */
  reason: nullable(text({ max: reasonLength })),
  cause: optional(causeSchema),
  availability: optional(availabilitySchema),
  /** The record of the allocation. */
  records: list(anything(), 1),
})

/** Asks a member to stop an allocation. There is no answer, because the record of the allocation shows it. */
export const stopRequestSchema = object({
  type: literal('stop-request'),
  allocation: allocationId,
  reason: text({ max: reasonLength }),
  cause: optional(causeSchema),
  /** The steward believes that the allocation is not healthy. If it has turned healthy meanwhile, it goes on. */
  unlessHealthy: optional(boolean()),
  /**
   * It has to stop because this one keeps the slot. If that has ended, it goes on. A steward that was gone for a while
   * may not have heard of the end.
   */
  winner: optional(allocationId),
  /** Its tasks get no time to end, even if they have been stopping for a while. */
  isKill: optional(boolean()),
})

/**
 * Asks a witness whether the work of a run's slot may begin (placement/witness/witness.ts), or a voter whether a strict
 * slot may (placement/strict/). The record of a run's allocation says already that it has begun.
 */
export const beginRequestSchema = object({
  type: literal('begin-request'),
  job: jobId,
  slot: integer(0, limits.slotsPerJob - 1),
  allocation: allocationId,
  /** How often the work was begun before. */
  tries: integer(0, 1_000_000),
  records: list(anything(), 1),
})

export const beginResponseSchema = object({
  type: literal('begin-response'),
  allocation: allocationId,
  mayBegin: boolean(),
  /** For a person: why a run never may, or why a lease or a conversion has to wait. A run that may begin later gets null. */
  refusal: nullable(text({ max: 512 })),
  /** The record of the allocation that has begun instead. */
  records: list(anything(), 1),
})

/** Tells a steward that an allocation has ended or proved itself, for which one of its jobs waits. */
export const awaitedNewsSchema = object({
  type: literal('awaited-news'),
  records: list(anything(), 1),
})

/** The sender's node never uses these volumes again. The member has all that is in them, and takes them over. */
export const volumeHandoverSchema = object({
  type: literal('volume-handover'),
  volumes: list(
    object({ id: text({ min: 1, max: volumeIdLength }), body: volumeSchema }),
    limits.volumesPerJob,
  ),
})

/** The records of these volumes are on the member's disk. */
export const volumeReceiptSchema = object({
  type: literal('volume-receipt'),
  volumes: list(object({ id: text({ min: 1, max: volumeIdLength }) }), limits.volumesPerJob),
})

/** A thousand members that each report the most still add up to less than 2^53. */
export const loadMax = 1e12
const load = optional(integer(0, loadMax))
const reading = optional(object({ value: load, trouble: optional(text({ max: 200 })) }))

/** What one member has measured of a job with `autoscale`. All but `open` and `instances` are in thousandths. */
const jobLoadSchema = object(
  {
    job: jobId,
    /** How many its proxies see in a second, and how many requests and connections are open there. */
    requests: load,
    open: load,
    /** So many of its instances were measured. They use so many percent of what each has asked for, in sum. */
    instances: load,
    cpu: load,
    memory: load,
    /** Only the agent of the steward asks for these. */
    queue: reading,
    query: reading,
  },
  { keepUnknown: true },
)

/** It goes to the steward of the jobs every two seconds, for as long as there is something to tell. */
export const loadReportSchema = object({
  type: literal('load-report'),
  loads: list(jobLoadSchema, limits.loadsPerReport),
  /** The member that has measured them, if the sender only passes them on (autoscale/relay.ts). */
  origin: optional(memberId),
})

export const placementMessages = {
  'load-report': loadReportSchema,
  'volume-handover': volumeHandoverSchema,
  'volume-receipt': volumeReceiptSchema,
  'place-request': placeRequestSchema,
  'place-response': placeResponseSchema,
  'preempt-request': preemptRequestSchema,
  'withdraw-request': withdrawRequestSchema,
  'consent-request': consentRequestSchema,
  'consent-response': consentResponseSchema,
  'permit-request': permitRequestSchema,
  'permit-response': permitResponseSchema,
  'stop-request': stopRequestSchema,
  'begin-request': beginRequestSchema,
  'begin-response': beginResponseSchema,
  'awaited-news': awaitedNewsSchema,
}

/**
 * Returns the message as its receiver can read it. Older agents reject a message with a field that they do not know, so
 * only a node that has said otherwise gets the `cause`.
 */
export function forReceiver<Sent extends PlaceResponse | StopRequest>(
  message: Sent,
  receiver: Pick<NodeBody, 'hasReasonCodes'> | undefined,
): Sent {
  const reason = readReason(message.type === 'stop-request' ? 'stop' : 'placement', message)
  if (reason === undefined) return message
  const sent = withReason(message, shortened(reason, reasonLength))
  if (receiver?.hasReasonCodes) return sent
  const { cause: _, ...withoutCause } = sent
  return withoutCause as Sent
}

export type PlaceRequest = Infer<typeof placeRequestSchema>
export type PlaceResponse = Infer<typeof placeResponseSchema>
export type StopRequest = Infer<typeof stopRequestSchema>
export type BeginRequest = Infer<typeof beginRequestSchema>
export type BeginResponse = Infer<typeof beginResponseSchema>
export type AwaitedNews = Infer<typeof awaitedNewsSchema>
export type VolumeHandover = Infer<typeof volumeHandoverSchema>
export type VolumeReceipt = Infer<typeof volumeReceiptSchema>
export type LoadReport = Infer<typeof loadReportSchema>
export type JobLoad = Infer<typeof jobLoadSchema>
export type PreemptRequest = Infer<typeof preemptRequestSchema>
export type ConsentRequest = Infer<typeof consentRequestSchema>
export type ConsentResponse = Infer<typeof consentResponseSchema>
export type PermitRequest = Infer<typeof permitRequestSchema>
export type PermitResponse = Infer<typeof permitResponseSchema>
export type ContentionMessage =
  | PreemptRequest
  | Infer<typeof withdrawRequestSchema>
  | ConsentRequest
  | ConsentResponse
  | PermitRequest
  | PermitResponse
export type PlacementMessage =
  | ContentionMessage
  | LoadReport
  | VolumeHandover
  | VolumeReceipt
  | PlaceRequest
  | PlaceResponse
  | StopRequest
  | BeginRequest
  | BeginResponse
  | AwaitedNews
