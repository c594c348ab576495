/**
 * A new machine gets the cluster's key for a join token. A token's record has only a digest of its secret. Each
 * use is a record of its own, an admission, so that none is lost when two members admit machines at the same time.
 */
import type { Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { boolean, type Infer, integer, natural, object, optional, text } from '../base/schema.ts'

const open = { keepUnknown: true }

export const joinTokenSchema = object(
  {
    /** This is the SHA-256 of the token's secret, in hexadecimal. */
    digest: text({ min: 64, max: 64 }),
    /** This names the cluster key whose authority the token pins. */
    key: text({ min: 1, max: 64 }),
    uses: integer(1, limits.joinTokenUses),
    /** A revocation moves this to its own time. */
    expiresAt: natural,
    isRevoked: boolean(),
    /** It was made with the access token that has this id, and ends with it. */
    parent: optional(text({ min: 1, max: 64 })),
  },
  open,
)

export type JoinTokenBody = Infer<typeof joinTokenSchema>

/** `name` is the name that the machine has asked for. */
export const admissionSchema = object({ name: text({ max: 256 }) }, open)

export const joinTokenStates = ['valid', 'revoked', 'expired', 'used-up'] as const
export type JoinTokenState = (typeof joinTokenStates)[number]

export function joinTokenState(token: JoinTokenBody, used: number, now: Millis): JoinTokenState {
  if (token.isRevoked) return 'revoked'
  if (now >= token.expiresAt) return 'expired'
  return used >= token.uses ? 'used-up' : 'valid'
}
