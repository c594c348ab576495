/** What two members tell each other whose clocks differ: for how long each has kept its time, and its floor. */
import { boolean, type Infer, integer, literal, natural, object } from '../base/schema.ts'

const clockSchema = object({
  type: literal('clock'),
  ageMs: integer(0, Number.MAX_SAFE_INTEGER),
  /** This replies to such a message, and is not replied to. */
  isReply: boolean(),
})

/** See time-floor.ts. 0 means none. */
export const floorFields = {
  confirmedMs: natural,
  /** How many nodes were present when that time was confirmed. */
  confirmedBy: natural,
  provisionalMs: natural,
}

const floorSchema = object({
  type: literal('time-floor'),
  ...floorFields,
  /** The sender has rejected the receiver's floors, and these replace them. */
  isRejection: boolean(),
})

export const timekeepingMessages = { clock: clockSchema, 'time-floor': floorSchema }

export type ClockMessage = Infer<typeof clockSchema>
export type FloorMessage = Infer<typeof floorSchema>
export type Floors = Pick<FloorMessage, keyof typeof floorFields>
