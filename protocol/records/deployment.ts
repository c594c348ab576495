/**
 * Records about the roll-out of one version of a job. People pause and promote it; stewards find out how it went. Each
 * record names the version, so that it means nothing for the next one.
 */
import { limits } from '../base/limits.ts'
import {
  boolean,
  dictionary,
  type Infer,
  list,
  literal,
  natural,
  nullable,
  object,
  optional,
  text,
} from '../base/schema.ts'
import { causeSchema } from './cause.ts'

const open = { keepUnknown: true }
export const versionName = text({ min: 1, max: 32 })

/** What the variables and secrets were whose change starts instances anew (placement/job/settings.ts). */
export const settingsSchema = object(
  {
    /** Another one after each change, also after one back to an earlier value. */
    change: text({ min: 1, max: 16 }),
    /** The names of the values, by the keys of the variables and secrets. */
    values: dictionary(text({ max: 32 }), limits.settingsPerJob),
  },
  open,
)

export type Settings = Infer<typeof settingsSchema>

/** Somebody has paused the roll-out, or lets it go on. */
export const pauseSchema = object({ version: versionName, paused: boolean() }, open)

/** What somebody has decided is true of this version only. */
export const versionSchema = object({ version: versionName }, open)

/** Nothing of this version is left to be done. `skipped` says why it never began, if it did not. */
export const endSchema = object(
  { version: versionName, count: natural, skipped: optional(text({ max: 4096 })) },
  open,
)

/** `promoted`: the canaries have proved themselves, and the job has `update.autoPromote`. */
const outcomeSchema = object(
  {
    version: versionName,
    state: literal('promoted', 'failed'),
    /** For a person. */
    reason: nullable(text({ max: 4096 })),
    cause: optional(causeSchema),
  },
  open,
)

/**
 * What stewards have found out about the last versions of the job. A version that is not here has neither failed nor
 * been promoted. Two stewards may add to the list at the same time, so readers join all versions of the record.
 */
export const outcomesSchema = object({ outcomes: list(outcomeSchema, limits.versionsPerKey) }, open)

export type Outcome = Infer<typeof outcomeSchema>
