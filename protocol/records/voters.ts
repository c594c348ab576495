/** The members that decide together whether a strict slot may run (placement/strict/). */
import { limits } from '../base/limits.ts'
import { type Infer, list, natural, object, optional, text } from '../base/schema.ts'

const memberId = text({ min: 1, max: limits.memberIdLength })

export const votersSchema = object(
  {
    /** It rises with each change. Agents of earlier releases do not write it. */
    generation: optional(natural),
    members: list(memberId, limits.voters),
  },
  { keepUnknown: true },
)

export type VotersBody = Infer<typeof votersSchema>

/** There is one such list in a cluster. */
export const votersOf = 'strict-slots'

/** The generations of the voter list on which the lease of an allocation depends. */
export const leaseVotersSchema = object(
  {
    /** Its host counts the quorum in this one. */
    generation: natural,
    /** Its guard may still have time that a quorum of this one has granted. */
    oldest: natural,
  },
  { keepUnknown: true },
)

export type LeaseVoters = Infer<typeof leaseVotersSchema>
