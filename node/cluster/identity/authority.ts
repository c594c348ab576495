/**
 * The authority that vouches for the APIs of a cluster. It follows from the cluster's key, so every agent has it and
 * certifies itself, and nothing is stored, sent or renewed.
 */
import { p256 } from '@noble/curves/nist.js'
import { certify, type Holder, privateKeyPem } from './certificate.ts'
import { derive, keyName } from './cluster-key.ts'
import type { Keyring } from './keyring.ts'

/** 128 bits more than a key has, so that all keys are equally likely. */
const seedBytes = 48

function authorityOf(key: Uint8Array): Holder {
  const seed = derive(key, 'starling/1/authority', seedBytes)
  return { name: `Starling authority ${keyName(key)}`, secretKey: p256.utils.randomSecretKey(seed) }
}

/** What clients trust, in PEM. */
export function authorityCertificate(key: Uint8Array): string {
  const authority = authorityOf(key)
  return certify(authority, authority)
}

/**
 * Makes a key for a server, and its chain of certificates. The authority of each key certifies that of the key before
 * it, so a client that trusts any of them trusts the server.
 */
export function serverCredentials(keys: Keyring['keys'], hosts: readonly string[]) {
  const server = { name: 'Starling agent', secretKey: p256.utils.randomSecretKey() }
  const authorities = keys.map(authorityOf)
  const links = authorities.slice(1).map((issuer, i) => certify(authorities[i]!, issuer))
  const cert = [certify(server, authorities[0]!, hosts), ...links].join('')
  return { key: privateKeyPem(server), cert }
}
