/** The message by which a member asks an aggregator to broadcast a batch for it. */
import { anything, type Infer, literal, object, type Schema } from '../base/schema.ts'
import type { Broadcast } from './message.ts'

/** The codec checks the shape of `part`. The only answer is the broadcast that has it. */
const aggregateSchema = object({
  type: literal('aggregate'),
  part: anything() as unknown as Schema<Broadcast>,
})

export const aggregationMessages = { aggregate: aggregateSchema }

export type AggregationMessage = Infer<typeof aggregateSchema>
