/**
 * The token of a service account of Kubernetes. It is a JSON Web Token (RFC 7519), since clients read its claims. Every
 * member can sign and check it with the cluster's key, so none has to remember it.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import type { AllocationId, Millis } from '../../protocol/base/id.ts'
import { derive } from './cluster-key.ts'

export interface Account {
  readonly namespace: string
  readonly name: string
}

/** A token ends with the first of the things that it has here. */
export interface AccountClaims extends Account {
  /** The uid of the ServiceAccount. A pod's token has none, because its node does not read objects. */
  readonly uid?: string | undefined
  readonly allocation?: AllocationId | undefined
  /** The id of the access token with which it was made. */
  readonly parent?: string | undefined
  readonly expiresAt?: Millis | undefined
  /** The folders of whoever has made it. No binding leads beyond them. */
  readonly folders?: string[] | undefined
}

export const accountAudience = 'https://kubernetes.default.svc.cluster.local'

const encoded = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url')
const head = `${encoded({ alg: 'HS256', kid: 'starling' })}.`

export function userOfAccount({ namespace, name }: Account): string {
  return `system:serviceaccount:${namespace}:${name}`
}

/** Returns undefined for a user who is no service account. */
export function accountOfUser(user = ''): Account | undefined {
  const [, namespace, name] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(user) ?? []
  return namespace === undefined ? undefined : { namespace, name: name! }
}

export function accountToken(key: Uint8Array, claims: AccountClaims): string {
  const { namespace, name, uid, expiresAt } = claims
  const signed = `${head}${encoded({
    ...{ iss: accountAudience, aud: [accountAudience], sub: userOfAccount(claims) },
    ...(expiresAt !== undefined && { exp: Math.floor(expiresAt / 1000) }),
    'kubernetes.io': { namespace, serviceaccount: { name, uid } },
    starling: claims,
  })}`
  return `${signed}.${signatureOf(key, signed)}`
}

export function isMeantAsAccountToken(token: string): boolean {
  return token.startsWith(head)
}

/** Returns undefined unless one of the keys has signed the token. It may have ended since. */
export function claimsIn(token: string, keys: readonly Uint8Array[]): AccountClaims | undefined {
  if (!isMeantAsAccountToken(token)) return undefined
  const signed = token.slice(0, token.lastIndexOf('.'))
  const given = Buffer.from(token.slice(signed.length + 1))
  const isSignedWith = (key: Uint8Array) => {
    const right = Buffer.from(signatureOf(key, signed))
    return right.length === given.length && timingSafeEqual(right, given)
  }
  if (!keys.some(isSignedWith)) return undefined
  return JSON.parse(Buffer.from(signed.slice(head.length), 'base64url').toString()).starling
}

function signatureOf(key: Uint8Array, signed: string): string {
  const own = derive(key, 'starling/1/account-token', 32)
  return createHmac('sha256', own).update(signed).digest('base64url')
}
