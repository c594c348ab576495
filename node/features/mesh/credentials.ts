/**
 * The node's keys for the mesh. They are derived from its identity with HKDF, so there is no further file to protect,
 * and they never leave the machine.
 */
import { X509Certificate } from 'node:crypto'
import { x25519 } from '@noble/curves/ed25519.js'
import { p256 } from '@noble/curves/nist.js'
import { certify, privateKeyPem } from '../../cluster/identity/certificate.ts'
import { derive } from '../../cluster/identity/cluster-key.ts'
import { hashOfCertificate } from './tunnel/certificate-hash.ts'
import type { Setup } from './tunnel/plan.ts'

export interface Credentials extends Pick<Setup, 'privateKey' | 'tls'> {
  /** These two go into the node's record. */
  readonly key: string
  readonly certificate: string
}

export function credentialsOf(identityKey: Uint8Array): Credentials {
  const secret = derive(identityKey, 'starling/1/mesh/wireguard', 32)
  // WireGuard reports a key in this form (RFC 7748, section 5).
  secret[0]! &= 248
  secret[31] = (secret[31]! & 127) | 64
  const seed = derive(identityKey, 'starling/1/mesh/relay', 48)
  const holder = { name: 'Starling node', secretKey: p256.utils.randomSecretKey(seed) }
  const cert = certify(holder, holder, ['node.starling'])
  return {
    privateKey: secret.toString('base64'),
    key: Buffer.from(x25519.getPublicKey(secret)).toString('base64'),
    tls: { key: privateKeyPem(holder), cert },
    certificate: hashOfCertificate(new X509Certificate(cert).raw),
  }
}
