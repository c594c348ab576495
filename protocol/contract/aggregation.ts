/** The messages that take a batch from its writer to the member that broadcasts it. */
import { anything, type Infer, literal, object, type Schema } from '../base/schema.ts'
import type { Broadcast } from './message.ts'

/** The codec checks the shape of `part`. The only answer is the broadcast that has it. */
const aggregateSchema = object({
  type: literal('aggregate'),
  part: anything() as unknown as Schema<Broadcast>,
})

/** From an aggregator to its root. Only nodes whose records have `mergesAggregates` get it. */
const mergeSchema = object({
  type: literal('aggregate-merge'),
  parts: anything() as unknown as Schema<readonly Broadcast[]>,
})

export const aggregationMessages = { aggregate: aggregateSchema, 'aggregate-merge': mergeSchema }

export type AggregationMessage = Infer<typeof aggregateSchema> | Infer<typeof mergeSchema>
