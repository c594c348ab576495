/**
 * An access token gives whoever has it a role, in some folders or in the whole cluster. Its record has only a digest of
 * its secret, so the record need not be confidential.
 */
import type { Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import {
  boolean,
  type Infer,
  list,
  literal,
  natural,
  nullable,
  object,
  optional,
  text,
} from '../base/schema.ts'
import { jobIdSchema } from './job/job-id.ts'

/** Each role may do all that the ones before it may. `none` has only what the bindings of Kubernetes give. */
export const accessRoles = ['none', 'read', 'deploy', 'submit', 'operate', 'admin'] as const
export type AccessRole = (typeof accessRoles)[number]

/** Names go into the header of a request between agents: 64 groups of 128 characters are half of its 16 KiB. */
export const groupsPerToken = 64
export const subjectName = text({ min: 1, max: 128, pattern: /^[ -~]*$/, hint: 'must be ASCII' })

export const grantFields = {
  /** Says who has the token. The audit log shows it. */
  name: text({ max: 128 }),
  role: literal(...accessRoles),
  /** null stands for the whole cluster. */
  folders: nullable(list(jobIdSchema, limits.foldersPerToken, 1)),
  /** Whether its jobs may be processes, and use the paths, devices and network of their nodes. */
  hostAccess: boolean(),
  /** Whom the bindings of Kubernetes take it for. Unlike `name`, these come only from who may speak for everybody. */
  user: optional(text({ min: 1, max: 512, pattern: /^[ -~]*$/, hint: 'must be ASCII' })),
  groups: optional(list(subjectName, groupsPerToken)),
}

export const grantSchema = object(grantFields, { keepUnknown: true })
export type Grant = Infer<typeof grantSchema>

export const accessTokenSchema = object(
  {
    ...grantFields,
    /** This is the SHA-256 of the token's secret, in hexadecimal. */
    digest: text({ min: 64, max: 64 }),
    /** The id of the access token with which this one was made. This one ends when that one does. */
    parent: optional(text({ min: 1, max: 64 })),
    /** A revocation moves this to its own time. */
    expiresAt: natural,
    isRevoked: boolean(),
  },
  { keepUnknown: true },
)

export type AccessTokenBody = Infer<typeof accessTokenSchema>

export const accessTokenStates = ['valid', 'revoked', 'expired'] as const
export type AccessTokenState = (typeof accessTokenStates)[number]

/** `parent` is the token that `token.parent` names, if it is still there. */
export function accessTokenState(
  token: AccessTokenBody,
  parent: AccessTokenBody | undefined,
  now: Millis,
): AccessTokenState {
  if (token.isRevoked) return 'revoked'
  if (token.parent !== undefined && (parent?.isRevoked ?? true)) return 'revoked'
  return now >= Math.min(token.expiresAt, parent?.expiresAt ?? Infinity) ? 'expired' : 'valid'
}
