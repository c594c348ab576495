/** What two members tell each other whose clocks differ: for how long each has kept its time. */
import { boolean, type Infer, integer, literal, object } from '../base/schema.ts'

const clockSchema = object({
  type: literal('clock'),
  ageMs: integer(0, Number.MAX_SAFE_INTEGER),
  /** This replies to such a message, and is not replied to. */
  isReply: boolean(),
})

export const timekeepingMessages = { clock: clockSchema }

export type ClockMessage = Infer<typeof clockSchema>
