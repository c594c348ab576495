/**
 * The token of a service account of Kubernetes. It is a JSON Web Token (RFC 7519), since clients read its claims. A
 * node has signed it. So every member can check it, none has to remember it, and it outlasts a rotation of the key.
 */
import type { AllocationId, MemberId, Millis } from '../../../protocol/base/id.ts'
import type { Seal } from '../../../protocol/base/seal.ts'
import { attempt } from '../../base/attempt.ts'

export interface Account {
  readonly namespace: string
  readonly name: string
}

/** A token ends with the first of the things that it has here. */
export interface AccountClaims extends Account {
  /** The uid of the ServiceAccount. A pod's token has none, because its node does not read objects. */
  readonly uid?: string | undefined
  readonly allocation?: AllocationId | undefined
  /** The Secret that holds it, or that holds the token with which it was made. */
  readonly secret?:
    | { readonly namespace: string; readonly name: string; readonly uid: string }
    | undefined
  /** The id of the access token with which it was made. */
  readonly parent?: string | undefined
  /** The mark of the cluster's token, if it was made with that. */
  readonly mark?: string | undefined
  readonly expiresAt?: Millis | undefined
  /** The folders of whoever has made it. No binding leads beyond them. */
  readonly folders?: string[] | undefined
  /** The servers that may accept it. If it is left out, that is only this cluster's API. */
  readonly audiences?: readonly string[] | undefined
}

export const accountAudience = 'https://kubernetes.default.svc.cluster.local'

const encoded = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url')
const head = `${encoded({ alg: 'EdDSA', kid: 'starling' })}.`
const form = /^([\w-]+\.([\w-]+))\.([\w-]{86})$/

export function userOfAccount({ namespace, name }: Account): string {
  return `system:serviceaccount:${namespace}:${name}`
}

/** Returns undefined for a user who is no service account. */
export function accountOfUser(user = ''): Account | undefined {
  const [, namespace, name] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(user) ?? []
  return namespace === undefined ? undefined : { namespace, name: name! }
}

export interface AccountTokensInit {
  readonly self: MemberId
  readonly seal: Seal
  readonly authority: () => string
  /** Whether this is a node of the cluster that has not been revoked. Anybody can make up a node and sign with it. */
  readonly isTrusted: (member: MemberId) => boolean
}

export class AccountTokens {
  readonly #init: AccountTokensInit

  constructor(init: AccountTokensInit) {
    this.#init = init
  }

  /** The CA certificate of the API that accepts the tokens, as PEM. */
  authority(): string {
    return this.#init.authority()
  }

  sign(claims: AccountClaims): string {
    const { namespace, name, uid, expiresAt, audiences = [accountAudience] } = claims
    // Earlier releases check no audience. They must not find the claims of a token that is only for other servers.
    const field = audiences.includes(accountAudience) ? 'starling' : 'foreign'
    const signed = `${head}${encoded({
      iss: accountAudience,
      aud: audiences,
      sub: userOfAccount(claims),
      ...(expiresAt !== undefined && { exp: Math.floor(expiresAt / 1000) }),
      'kubernetes.io': { namespace, serviceaccount: { name, uid } },
      signer: this.#init.self,
      [field]: claims,
    })}`
    const signature = this.#init.seal.sign(Buffer.from(signed))
    return `${signed}.${Buffer.from(signature).toString('base64url')}`
  }

  /** Returns undefined unless a trusted node has signed the token for one of the audiences. It may have ended since. */
  claimsIn(
    token: string,
    audiences: readonly string[] = [accountAudience],
  ): AccountClaims | undefined {
    const [, signed = '', payload = '', signature = ''] = form.exec(token) ?? []
    const { signer, starling, foreign } = isMeantAsAccountToken(token) ? decoded(payload) : {}
    if (typeof signer !== 'string' || !this.#init.isTrusted(signer)) return undefined
    const claims = starling ?? foreign
    const own = claims?.audiences ?? [accountAudience]
    if (!Array.isArray(own) || !audiences.some((each) => own.includes(each))) return undefined
    const proof = Buffer.from(signature, 'base64url')
    return this.#init.seal.verify(signer, Buffer.from(signed), proof) ? claims : undefined
  }
}

export function isMeantAsAccountToken(token: string): boolean {
  return token.startsWith(head)
}

interface Payload {
  readonly signer?: unknown
  readonly starling?: AccountClaims
  readonly foreign?: AccountClaims
}

function decoded(payload: string): Payload {
  return attempt(() => JSON.parse(Buffer.from(payload, 'base64url').toString())) ?? {}
}
