/** Writes certificates of X.509 (RFC 5280) with keys of P-256, which every client and browser takes. */
import { createHash } from 'node:crypto'
import { isIP } from 'node:net'
import { p256 } from '@noble/curves/nist.js'
import ipaddr from 'ipaddr.js'

// Few certificates are made, and the usual table of points would block the event loop for the first one.
p256.Point.BASE.precompute(3)

export interface Holder {
  readonly name: string
  readonly secretKey: Uint8Array
}

const tags = {
  boolean: 0x01,
  integer: 0x02,
  bits: 0x03,
  octets: 0x04,
  identifier: 0x06,
  text: 0x0c,
  shortTime: 0x17,
  longTime: 0x18,
  sequence: 0x30,
  set: 0x31,
}

/** A value in DER: its tag, its length, and its content. */
function der(tag: number, ...parts: Uint8Array[]): Buffer {
  const content = Buffer.concat(parts)
  const { length } = content
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length]
  return Buffer.concat([Buffer.of(tag, ...size), content])
}

const sequence = (...parts: Uint8Array[]) => der(tags.sequence, ...parts)
const bits = (bytes: Uint8Array) => der(tags.bits, Buffer.of(0), bytes)
const identifier = (hex: string) => der(tags.identifier, Buffer.from(hex, 'hex'))
const yes = der(tags.boolean, Buffer.of(0xff))

const identifiers = {
  ecdsaWithSha256: identifier('2a8648ce3d040302'),
  ecPublicKey: identifier('2a8648ce3d0201'),
  prime256v1: identifier('2a8648ce3d030107'),
  commonName: identifier('550403'),
  subjectKey: identifier('551d0e'),
  keyUsage: identifier('551d0f'),
  alternativeNames: identifier('551d11'),
  basicConstraints: identifier('551d13'),
  authorityKey: identifier('551d23'),
  extendedKeyUsage: identifier('551d25'),
  serverAuthentication: identifier('2b06010505070301'),
  clientAuthentication: identifier('2b06010505070302'),
}

/** Clocks may be wrong by years. A certificate ends when its authority is no longer trusted, and not by a date. */
const always = sequence(
  der(tags.shortTime, Buffer.from('700101000000Z')),
  der(tags.longTime, Buffer.from('99991231235959Z')),
)

/**
 * Returns the certificate in PEM. The same arguments give the same bytes (RFC 6979).
 *
 * @param hosts are the names and addresses of a server. An empty list makes it a client, and none an authority.
 */
export function certify(subject: Holder, issuer: Holder, hosts?: readonly string[]): string {
  const algorithm = sequence(identifiers.ecdsaWithSha256)
  const keyType = sequence(identifiers.ecPublicKey, identifiers.prime256v1)
  const extensions = sequence(
    extension(identifiers.subjectKey, der(tags.octets, keyId(subject))),
    extension(identifiers.authorityKey, sequence(der(0x80, keyId(issuer)))),
    ...(hosts === undefined ? authorityExtensions() : leafExtensions(hosts)),
  )
  const signed = sequence(
    der(0xa0, der(tags.integer, Buffer.of(2))),
    // The serial number must be positive, and differ between the certificates of one issuer.
    der(tags.integer, Buffer.of(1), keyId(subject).subarray(0, 16)),
    ...[algorithm, nameOf(issuer), always, nameOf(subject)],
    sequence(keyType, bits(publicKeyOf(subject))),
    der(0xa3, extensions),
  )
  const signature = p256.sign(signed, issuer.secretKey, { format: 'der' })
  return pem('CERTIFICATE', sequence(signed, algorithm, bits(signature)))
}

/** RFC 5915. */
export function privateKeyPem({ secretKey }: Holder): string {
  const version = der(tags.integer, Buffer.of(1))
  const curve = der(0xa0, identifiers.prime256v1)
  return pem('EC PRIVATE KEY', sequence(version, der(tags.octets, secretKey), curve))
}

function pem(label: string, bytes: Buffer): string {
  const lines = bytes.toString('base64').replace(/.{1,64}/g, '$&\n')
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`
}

function publicKeyOf({ secretKey }: Holder): Uint8Array {
  return p256.getPublicKey(secretKey, false)
}

function keyId(holder: Holder): Buffer {
  return createHash('sha256').update(publicKeyOf(holder)).digest().subarray(0, 20)
}

function nameOf({ name }: Holder): Buffer {
  const common = sequence(identifiers.commonName, der(tags.text, Buffer.from(name)))
  return sequence(der(tags.set, common))
}

function extension(id: Buffer, value: Buffer, isCritical = false): Buffer {
  return sequence(id, ...(isCritical ? [yes] : []), der(tags.octets, value))
}

function authorityExtensions(): Buffer[] {
  const signsCertificates = der(tags.bits, Buffer.of(2, 0x04))
  return [
    extension(identifiers.basicConstraints, sequence(yes), true),
    extension(identifiers.keyUsage, signsCertificates, true),
  ]
}

function leafExtensions(hosts: readonly string[]): Buffer[] {
  const signsHandshakes = der(tags.bits, Buffer.of(7, 0x80))
  const usage = extension(identifiers.keyUsage, signsHandshakes, true)
  if (hosts.length === 0)
    return [
      usage,
      extension(identifiers.extendedKeyUsage, sequence(identifiers.clientAuthentication)),
    ]
  const names = hosts.map((host) =>
    isIP(host) ? der(0x87, addressBytes(host)) : der(0x82, Buffer.from(host)),
  )
  return [
    usage,
    extension(identifiers.extendedKeyUsage, sequence(identifiers.serverAuthentication)),
    extension(identifiers.alternativeNames, sequence(...names)),
  ]
}

function addressBytes(address: string): Buffer {
  return Buffer.from(ipaddr.parse(address.split('%')[0]!).toByteArray())
}
