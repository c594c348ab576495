/** The load, memory and disk of whole machines, including programs that Starling does not run. */
import { type Infer, list, object } from '../../protocol/base/schema.ts'
import { usageLimits } from '../base/limits.ts'
import { deploymentMarksSchema } from './deployment-marks.ts'
import { anyText, measured, memberId, whole } from './shapes.ts'

const open = { keepUnknown: true } as const

/** The load average of one minute, and the used MiB of memory and of the data directory's file system. */
const sampleSchema = object({ at: whole, load: measured, memory: whole, disk: whole }, open)

const hostSchema = object(
  {
    node: anyText,
    nodeId: memberId,
    total: object({ cores: whole, memory: whole, disk: whole }, open),
    now: sampleSchema,
    stepMs: whole,
    /** The peak of each step, the oldest first. */
    samples: list(sampleSchema, usageLimits.steps + 1),
    /** Of the jobs that have instances on the node. */
    deployments: deploymentMarksSchema,
  },
  open,
)

export const hostUsageSchema = object(
  {
    items: list(hostSchema, usageLimits.nodesAsked + 1),
    missing: list(object({ node: anyText, reason: anyText }), 100_000),
  },
  open,
)

export type HostSample = Infer<typeof sampleSchema>
export type Host = Infer<typeof hostSchema>
export type HostUsage = Infer<typeof hostUsageSchema>
