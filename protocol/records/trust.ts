/**
 * These records say who belongs to the cluster. The core only replicates them, and the agent acts on them
 * (docs/security/certificates.md).
 */
import { limits } from '../base/limits.ts'
import { boolean, type Infer, list, natural, object, text } from '../base/schema.ts'

const open = { keepUnknown: true }

/**
 * The key of a certificate's record names a member, whose id is its public key. The author of the record is the issuer,
 * and has signed it like any other.
 */
export const certificateSchema = object({ name: text({ max: 256 }) }, open)

/** A locked cluster admits no machine for its key alone. */
export const lockSchema = object({ isLocked: boolean() }, open)

/** The name is only for people, and is cut to this length. */
export const revokedNameLength = 64

export const revokedSchema = list(
  object(
    {
      member: text({ min: 1, max: limits.memberIdLength }),
      name: text({ max: revokedNameLength }),
    },
    open,
  ),
  limits.revokedMembers,
)

export type Revoked = Infer<typeof revokedSchema>[number]

/**
 * A rotation names a new key and those who must never get it. They are in one record, so that no member can learn of
 * the key without learning of them.
 */
export const rotationSchema = object(
  {
    /** It is one more than the highest number that the author has known. */
    number: natural,
    /** This is the name of the key. The key itself is in no record. */
    key: text({ min: 1, max: 64 }),
    /** Earlier keys are accepted until then. It is 0 if they end at once. */
    graceUntil: natural,
    /** The oldest comes first. */
    revoked: revokedSchema,
  },
  open,
)

export type Rotation = Infer<typeof rotationSchema>

/** Orders rotations without a clock. Of two that were begun at the same time, everybody chooses the same. */
export function isLaterRotation(a: Rotation, b: Rotation | undefined): boolean {
  return b === undefined || (a.number === b.number ? a.key > b.key : a.number > b.number)
}

/** The cluster has one lock and one rotation, and their records have this id. */
export const wholeCluster = 'cluster'
