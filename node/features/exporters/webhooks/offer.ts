/**
 * The one request between agents that webhooks need. An agent offers events to the one whose turn it is to send them.
 * That one keeps those that it does not know, and answers which are settled. The same request tells the keepers
 * what its sender has settled, so that they need not ask.
 */
import {
  type Infer,
  list,
  natural,
  nullable,
  optional,
  text,
} from '../../../../protocol/base/schema.ts'
import { having } from '../../../base/json/shapes.ts'
import { outletLimits } from '../send/limits.ts'

const id = text({ min: 1, max: 64 })

const member = text({ max: 256 })
const ids = list(id, outletLimits.offeredEvents)

export const hookEventSchema = having({
  id,
  /** Unix time in milliseconds. */
  at: natural,
  /** This member sends it, as long as it is there. Without one, the first of the keepers does. */
  first: nullable(member),
  /** This is set if the event says that this member is down. */
  deathOf: optional(member),
  /** That member has said that it would be back by then. So the event waits, and is dropped at its return. */
  excusedUntil: optional(natural),
  body: text({ max: 16_384 }),
})

export const offerShape = {
  name: 'OfferedEvents',
  schema: having({ events: list(hookEventSchema, outletLimits.offeredEvents), settled: ids }),
}

export type Offer = Infer<typeof offerShape.schema>

export const settledShape = {
  name: 'SettledEvents',
  schema: having({ settled: ids }),
}
