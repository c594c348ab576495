/** What a node keeps of an instance that has ended. */

import { type Infer, list, nullable, object } from '../../../protocol/base/schema.ts'
import { deploymentMarksSchema } from '../../api/deployment-marks.ts'
import { anyText, measured, memberId, whole } from '../../api/shapes.ts'

export const endedLimits = {
  keptMs: 7 * 24 * 3_600_000,
  instances: 5000,
  lines: 100_000,
  listed: 100,
  /** Of a batch job with more instances, only the failed ones are kept. */
  batchSlots: 100,
  waiting: 1000,
  /** Twice the threshold of `disk-low`, so these files go before a task has to. */
  freeBytes: 2 * 1024 ** 3,
} as const

export const endedSchema = object(
  {
    allocation: anyText,
    job: anyText,
    slot: whole,
    version: anyText,
    node: anyText,
    nodeId: memberId,
    state: anyText,
    reason: nullable(anyText),
    createdAt: whole,
    endedAt: whole,
    tasks: list(anyText, 64),
  },
  { keepUnknown: true },
)

/** Nodes that were not heard from, and why. */
const missing = list(object({ node: anyText, reason: anyText }), 100_000)
/** The sum of all tasks, in millicores and MiB. */
const samples = list(object({ at: whole, cpu: measured, memory: measured }), 10_000)

export const endedListSchema = object({ items: list(endedSchema, endedLimits.listed), missing })

export const endedUsageSchema = object({ samples })

/** Each sample is the peak of its step. */
export const jobUsageSchema = object(
  { stepMs: whole, samples, deployments: deploymentMarksSchema, missing },
  { keepUnknown: true },
)

export type JobUsage = Infer<typeof jobUsageSchema>
export type Ended = Infer<typeof endedSchema>
export type EndedList = Infer<typeof endedListSchema>
export type EndedUsage = Infer<typeof endedUsageSchema>
