/** The reviews with which another server asks who its client is, and what that client may do. */
import { check } from '../../../../protocol/base/schema.ts'
import { type Grant, grantSchema } from '../../../../protocol/records/access-token.ts'
import type { Caller } from '../../../api/auth/caller.ts'
import { identify, identifyFor } from '../../../api/auth/identify.ts'
import { accountAudience } from '../../../cluster/identity/account-token.ts'
import { RequestProblem } from '../../../http/problem.ts'
import { uidOfAccount, whyRevoked } from '../kinds/service-accounts.ts'
import type { Fields } from '../objects/object.ts'
import { invalid } from '../objects/refusals.ts'
import { boundRules } from '../rbac/decide.ts'
import { allowsUrl } from '../rbac/rules.ts'
import { badRequest } from '../schema/status-error.ts'
import type { State } from '../store/state.ts'
import type { Asked } from './call.ts'
import { accessReview, foldersKey, roleKey, userInfoOf } from './reviews.ts'

export function tokenReview(state: State, caller: Caller, { token, audiences }: Fields): Fields {
  if (!token) throw badRequest('token is required for TokenReview in authentication')
  const wanted: readonly string[] = audiences ?? [accountAudience]
  const holder = holderOf(state, token, wanted, caller)
  if (typeof holder === 'string') return { user: {}, error: holder }
  const { claims } = holder
  const uid = claims && uidOfAccount(state, claims)
  const error = claims && whyRevoked(state, claims)
  if (error !== undefined) return { user: {}, error }
  const own = claims?.audiences ?? [accountAudience]
  return {
    authenticated: true,
    user: { ...userInfoOf(holder), uid },
    audiences: wanted.filter((each) => own.includes(each)),
  }
}

/** Returns the reason if the token is not valid. */
function holderOf(
  state: State,
  token: string,
  audiences: readonly string[],
  caller: Caller,
): Caller | string {
  try {
    // Only an owner learns that a token is an owner's.
    const mayBeOwn = caller.kind === 'owner' && audiences.includes(accountAudience)
    const own = mayBeOwn ? identify(token, state.backend) : undefined
    if (own?.kind === 'owner') return own
    const holder = identifyFor(token, audiences, state.backend)
    return holder ?? 'invalid bearer token, or it is for another audience'
  } catch (error) {
    if (error instanceof RequestProblem && error.code === 'unauthorized') return error.message
    throw error
  }
}

export function subjectReview(state: State, _: Caller, spec: Fields): Fields {
  requireSubject('SubjectAccessReview', spec)
  const grant = grantIn(spec)
  if (grant === undefined) return { allowed: false, reason: 'no token can be that user' }
  if (spec.resourceAttributes !== undefined) return accessReview(state, grant, spec)
  const { verb = '', path = '' } = spec.nonResourceAttributes
  const isBound = boundRules(state, grant, undefined).some((rule) => allowsUrl(rule, verb, path))
  return isBound ? { allowed: true } : accessReview(state, grant, spec)
}

export function localReview(state: State, caller: Caller, spec: Fields, asked: Asked): Fields {
  requireSubject('LocalSubjectAccessReview', spec)
  if (asked.namespace === undefined || spec.resourceAttributes?.namespace !== asked.namespace)
    throw badRequest('spec.resourceAttributes.namespace must match the namespace of the request')
  return subjectReview(state, caller, spec)
}

function requireSubject(kind: string, spec: Fields): void {
  const refusal = (path: string, message: string) =>
    invalid({ apiVersion: 'authorization.k8s.io/v1', kind }, '', [{ path, message }])
  if ((spec.resourceAttributes === undefined) === (spec.nonResourceAttributes === undefined))
    throw refusal(
      'spec.resourceAttributes',
      'Invalid value: exactly one of nonResourceAttributes or resourceAttributes must be specified',
    )
  if (!spec.user && !spec.groups)
    throw refusal('spec.user', 'Invalid value: at least one of user or group must be specified')
}

/** A server passes back the `extra` of a TokenReview, which has the role and the folders of the token. */
function grantIn({ user, groups = [], extra = {} }: Fields): Grant | undefined {
  if (user === 'system:anonymous' || groups.includes('system:unauthenticated')) return undefined
  const folders: string[] = extra[foldersKey] ?? ['*']
  const checked = check(grantSchema, {
    name: '',
    role: extra[roleKey]?.[0] ?? 'none',
    folders: folders.includes('*') ? null : folders,
    hostAccess: false,
    ...(user && !user.startsWith('starling:') && { user }),
    groups,
  })
  return checked.ok ? checked.value : undefined
}
