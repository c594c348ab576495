/**
 * People pass a join token on as `CLUSTER.PIN.ID.SECRET`, in hexadecimal. The first two parts identify the
 * cluster to the new machine, and the last two identify the new machine to the cluster. No part tells anything of the
 * cluster's key.
 */
import { createHash, type X509Certificate } from 'node:crypto'

export interface JoinToken {
  /** It is the name in the cluster's key file. */
  readonly cluster: string
  /** It identifies the cluster's authority (identity/authority.ts). See `pinOf`. */
  readonly pin: string
  /** It names the token in lists and logs. */
  readonly id: string
  /** It has 128 random bits. The cluster keeps only their digest. */
  readonly secret: string
}

const form = /^([0-9a-f]{12})\.([0-9a-f]{32})\.([0-9a-f]{8})\.([0-9a-f]{32})$/

/** Returns undefined if the text is no token. */
export function parseJoinToken(text: string): JoinToken | undefined {
  const [, cluster, pin, id, secret] = form.exec(text.trim()) ?? []
  return cluster && pin && id && secret ? { cluster, pin, id, secret } : undefined
}

export function formatJoinToken({ cluster, pin, id, secret }: JoinToken): string {
  return [cluster, pin, id, secret].join('.')
}

export function digestOf(secret: string): string {
  return createHash('sha256').update(secret).digest('hex')
}

/** Returns the first 128 bits of the SHA-256 of the authority's public key, which is how RFC 7469 pins a key. */
export function pinOf({ publicKey }: X509Certificate): string {
  const encoded = publicKey.export({ type: 'spki', format: 'der' })
  return createHash('sha256').update(encoded).digest('hex').slice(0, 32)
}
