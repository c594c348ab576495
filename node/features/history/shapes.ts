/** The history on disk, between agents, and in answers to clients. */
import {
  boolean,
  type Infer,
  integer,
  list,
  literal,
  optional,
  type Schema,
  text,
} from '../../../protocol/base/schema.ts'
import type { PublicEvent } from '../../api/cluster/event-feed.ts'
import { periodMs, worstJobs } from '../../api/cluster/failure-counts.ts'
import { having, many, readJson, unlimitedText } from '../../base/json/shapes.ts'
import { historyLimits } from './limits.ts'

export const tiers = ['nodes', 'changes', 'failures', 'routine'] as const
export type Tier = (typeof tiers)[number]

const name = text({ max: 256 })
/** The limit is that of `Date`. */
const whole = integer(0, 8.64e15)

const eventSchema: Schema<PublicEvent> = having({
  id: name,
  at: whole,
  type: name,
  job: optional(name),
  node: optional(name),
  nodeId: optional(name),
  lines: optional(list(unlimitedText, historyLimits.lines)),
})

/** Agents that see the same change of the replicated state compute the same `key`. */
const entrySchema = having({ event: eventSchema, key: optional(name) })
export type Entry = Infer<typeof entrySchema>

/** Returns undefined for a line that is torn or damaged. */
export function entryIn(line: string): Entry | undefined {
  return readJson(line, entrySchema)
}

export const batchSchema = having({ entries: list(entrySchema, historyLimits.batchEvents) })

/** A time in which an agent was recording, and the archive nodes of that time. */
const spanSchema = having({ from: whole, to: whole, archives: list(name, historyLimits.archives) })
export type Span = Infer<typeof spanSchema>

const periodSchema = having({
  from: whole,
  failures: whole,
  jobs: list(having({ job: name, failures: whole }), worstJobs),
})

const summaryFields = {
  spans: list(spanSchema, historyLimits.spans),
  periods: list(periodSchema, historyLimits.keptMs / periodMs + 1),
  /** Until these times, events of the routine tier and of the others were dropped for lack of room. */
  dropped: having({ routine: whole, important: whole }),
}
export const summarySchema = having(summaryFields)
export type Summary = Infer<typeof summarySchema>

/** What one agent has stored. The extra entry shows that there are older ones. */
export const partSchema = having({
  ...summaryFields,
  member: name,
  entries: list(entrySchema, historyLimits.answerEvents + 1),
})
export type Part = Infer<typeof partSchema>

const gapSchema = having({
  from: whole,
  to: whole,
  code: literal('not-recorded', 'no-archive', 'dropped', 'routine-dropped'),
})
export type Gap = Infer<typeof gapSchema>

export const historySchema = having({
  /** The oldest first. */
  items: list(eventSchema, historyLimits.answerEvents),
  hasOlder: boolean(),
  gaps: many(gapSchema),
})
export type History = Infer<typeof historySchema>
