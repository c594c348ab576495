/**
 * The cluster's key has 32 bytes, and nobody is a member without them. All that the cluster's members must share is
 * derived from it: the keys of the network (node/cluster/network/wire/cluster.ts), the cluster's short name, and the
 * API's token. Each has a label of its own, so that nobody can compute one of them from another.
 *
 * A key is written in hexadecimal or base64url. The file that holds it is described in keyring.ts.
 */
import { hkdfSync, randomBytes } from 'node:crypto'
import { remembered } from '../../../protocol/base/remembered.ts'

const keyBytes = 32

export function newClusterKey(): Uint8Array {
  return new Uint8Array(randomBytes(keyBytes))
}

/** Returns undefined if the text is no key. */
export function parseClusterKey(text: string): Uint8Array | undefined {
  if (/^[0-9a-f]{64}$/i.test(text)) return new Uint8Array(Buffer.from(text, 'hex'))
  if (/^[A-Za-z0-9_-]{43}$/.test(text)) return new Uint8Array(Buffer.from(text, 'base64url'))
  return undefined
}

/** A short name that tells nothing of the key. A cluster is named after the first key that it ever had. */
export const keyName = remembered((key: Uint8Array): string =>
  derive(key, 'starling/1/cluster', 6).toString('hex'),
)

/** The token that the API demands if it listens on an address that other machines can reach. */
export function apiToken(key: Uint8Array): string {
  return derive(key, 'starling/1/api-token', 24).toString('base64url')
}

/** Each use has a label of its own. */
export function derive(key: Uint8Array, label: string, bytes: number): Buffer {
  return Buffer.from(hkdfSync('sha256', key, new Uint8Array(), label, bytes))
}
