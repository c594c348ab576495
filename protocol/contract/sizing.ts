/** The question that `starling size` hands to the simulator. */
import { type Infer, integer, list, literal, object } from '../base/schema.ts'
import { submittedJobSchema } from '../placement/job/submission.ts'
import { capacitySchema, labelsSchema } from './what-if.ts'

export const failureDomains = ['node', 'rack', 'zone'] as const

export const sizingSchema = object({
  jobs: list(submittedJobSchema, 10_000),
  machine: object({ capacity: capacitySchema, labels: labelsSchema }),
  survive: literal(...failureDomains),
  zones: integer(1, 16),
  /** In each zone. */
  racks: integer(1, 64),
  seeds: integer(1, 1000),
})

export type SizingQuestion = Infer<typeof sizingSchema>
