/**
 * An upgrade takes the agents of a cluster to another version. People write which version they want, and each node says
 * in its own record how far it is. `protocol/upgrade/progress.ts` computes from both whose turn it is.
 */
import { limits } from '../base/limits.ts'
import {
  boolean,
  dictionary,
  type Infer,
  integer,
  list,
  natural,
  object,
  optional,
  text,
} from '../base/schema.ts'
import { digestSchema, sourceSchema } from './job/artifact.ts'

const open = { keepUnknown: true }

/** A cluster has one upgrade at a time, and its record has this id. */
export const theUpgrade = 'cluster'

/** A node tells of so many versions on its disk, and an upgrade begins from so many. */
export const versionsMax = 16

/** A version becomes the name of a directory, so it has no `/`. */
export const releaseVersion = text({
  max: 64,
  pattern: /^\d+\.\d+\.\d+(-[a-z0-9.]+)?$/,
  hint: 'must be a version such as 1.2.3 or 1.2.3-rc.1',
})

/** These are the single files of a release, by architecture. A file without a source has been pushed. */
export const releaseFiles = dictionary(
  object({ sha256: digestSchema, source: optional(sourceSchema) }, open),
  8,
  /^[a-z0-9]{1,16}$/,
)

export type ReleaseFiles = Infer<typeof releaseFiles>

const upgradeId = text({ min: 1, max: 32 })

export const upgradeSchema = object(
  {
    /** A node makes one attempt for each id. So it does not fight whoever installs another version by hand. */
    id: upgradeId,
    version: releaseVersion,
    /** A node whose architecture is not among these has the version on its disk. */
    files: releaseFiles,
    /** Only nodes with these versions take part. A new machine that brings a later one keeps it. */
    from: list(text({ max: 256 }), versionsMax),
    canary: text({ min: 1, max: limits.memberIdLength }),
    isCanaryOnly: boolean(),
    /** So many nodes are upgraded at the same time, after the canary. */
    parallel: integer(1, limits.members),
    /** The canary has to be well for this long. */
    watchMs: natural,
    /** A new agent has to answer within this time. */
    startMs: natural,
    begunAt: natural,
    isCancelled: boolean(),
  },
  open,
)

export type UpgradeBody = Infer<typeof upgradeSchema>

export const attemptSchema = object(
  {
    id: upgradeId,
    /**
     * This is `fetching`, `trying`, `well` or `failed`. Any other word counts as work that goes on, because a node's
     * whole record would be unreadable if a later version could not add one.
     */
    state: text({ max: 32 }),
    reason: optional(text({ max: 4096 })),
  },
  open,
)

export type Attempt = Infer<typeof attemptSchema>

/** A node whose agent can replace itself has this in its record. */
export const installationSchema = object(
  {
    arch: text({ max: 16 }),
    /** These versions are on its disk. */
    versions: list(text({ max: 64 }), versionsMax),
    /** This is its part in the last upgrade that has reached it. */
    attempt: optional(attemptSchema),
  },
  open,
)

export type Installation = Infer<typeof installationSchema>
