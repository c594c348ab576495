/** Lets a client act as somebody else: once with `kubectl --as`, or for longer with `kubectl create token`. */

import type { FastifyRequest } from 'fastify'
import { check } from '../../../../protocol/base/schema.ts'
import { grantSchema } from '../../../../protocol/records/access-token.ts'
import { type Caller, callerOf, setCaller } from '../../../api/auth/caller.ts'
import {
  type AccountClaims,
  accountAudience,
  accountOfUser,
} from '../../../cluster/identity/account-token.ts'
import { whyRevoked } from '../kinds/service-accounts.ts'
import { type Fields, timeAt } from '../objects/object.ts'
import { invalid, withCode } from '../objects/refusals.ts'
import { checkFields } from '../schema/check.ts'
import { badRequest } from '../schema/status-error.ts'
import type { State } from '../store/state.ts'
import { requireAllowed } from './authorize.ts'
import { bodyOf, type Call, isDryRun } from './call.ts'
import { requireAccountHeld } from './escalation.ts'
import { findOrRefuse } from './read.ts'

/**
 * Makes the user of `Impersonate-User` the caller. He has only what bindings give him, within the folders of the token.
 * The audit log names the token. Throws 403 unless that may impersonate him.
 */
export function impersonate(state: State, request: FastifyRequest): void {
  const { headers, rawHeaders } = request.raw
  if (!Object.keys(headers).some((name) => name.startsWith('impersonate-'))) return
  const user = headers['impersonate-user'] as string | undefined
  const groups = rawHeaders.filter(
    (_, i) => i % 2 && /^impersonate-group$/i.test(rawHeaders[i - 1]!),
  )
  const [caller, account] = [callerOf(request), accountOfUser(user)]
  const hostAccess = caller.hostAccess && account === undefined
  const grant = { name: caller.name, role: 'none', folders: caller.folders, hostAccess } as const
  if (!user || !check(grantSchema, { ...grant, user, groups }).ok)
    throw badRequest('Impersonate-User must name a user, and all names must be short and in ASCII')
  const wish = { verb: 'impersonate', group: '', isGlobal: account === undefined }
  const whom = account ? { plural: 'serviceaccounts', ...account } : { plural: 'users', name: user }
  requireAllowed(state, caller, { ...wish, ...whom })
  if (account !== undefined) requireAccountHeld(state, caller, account)
  for (const name of groups)
    requireAllowed(state, caller, { ...wish, isGlobal: true, plural: 'groups', name })
  setCaller(request, { ...caller, ...grant, user, groups })
}

/** Throws 401 if the caller has a token of an account that was deleted, even if another one has its name now. */
export function requireSameAccount(state: State, request: FastifyRequest): void {
  const { claims } = callerOf(request)
  if (claims?.uid === undefined) return
  const reason = whyRevoked(state, claims)
  if (reason !== undefined) throw withCode(401, reason)
}

const tokenRequest = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest' }

/** The shortest is that of Kubernetes, and the longest that of access tokens. */
const seconds = { least: 600, usual: 3600, most: 365 * 86_400 }

/** A token has them twice, and must fit into a header. */
const audiencesLengthMax = 2048

/** A new token has the folders of its maker, and ends with the token or the pod with which it was made. */
export function boundsOf(
  caller: Caller,
): Pick<AccountClaims, 'parent' | 'allocation' | 'mark' | 'folders'> {
  const {
    parent = caller.kind === 'token' ? caller.id : undefined,
    allocation,
    mark = caller.mark,
  } = caller.claims ?? {}
  return { parent, allocation, mark, folders: caller.folders ?? undefined }
}

export function createToken(call: Call): Fields {
  const [caller, state] = [callerOf(call.request), call.store.state()]
  const { spec = {} }: Fields = checkFields(tokenRequest, bodyOf(call), 'Ignore').object
  const { name, namespace = '', uid } = findOrRefuse(state, call).object.metadata
  requireAccountHeld(state, caller, { namespace, name })
  const remarks = refusalsOf(spec)
  if (remarks.length > 0) throw invalid(tokenRequest, name, remarks)
  const expirationSeconds = Math.min(spec.expirationSeconds ?? seconds.usual, seconds.most)
  const expiresAt = state.now + 1000 * expirationSeconds
  const bounds = { ...boundsOf(caller), expiresAt, secret: caller.claims?.secret }
  const audiences: string[] | undefined = spec.audiences?.length ? spec.audiences : undefined
  const token = call.backend.accounts!.sign({ namespace, name, uid, audiences, ...bounds })
  call.reply.code(201)
  return {
    ...{ ...tokenRequest, metadata: { name, namespace } },
    spec: { audiences: audiences ?? [accountAudience], expirationSeconds },
    status: { token: isDryRun(call) ? '' : token, expirationTimestamp: timeAt(expiresAt) },
  }
}

function refusalsOf({ audiences, boundObjectRef, expirationSeconds }: Fields) {
  const messages = {
    audiences:
      JSON.stringify(audiences ?? []).length > audiencesLengthMax &&
      `Too long: all audiences together may have ${audiencesLengthMax} characters`,
    boundObjectRef:
      boundObjectRef &&
      'Invalid value: a token is valid until it expires or its account is deleted, so leave this out',
    expirationSeconds:
      expirationSeconds < seconds.least &&
      `Invalid value: ${expirationSeconds}: may not specify a duration less than 10 minutes`,
  }
  return Object.entries(messages).flatMap(([field, message]) =>
    message ? [{ path: `spec.${field}`, message }] : [],
  )
}
