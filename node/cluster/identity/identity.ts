/**
 * The identity of this node: an Ed25519 key in the data directory, made at the first start. The public key is the
 * libp2p PeerId, and that is the member's id. The private key signs the node's records and broadcasts.
 */
import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import type { Ed25519PrivateKey } from '@libp2p/interface'
import { peerIdFromPrivateKey, peerIdFromString } from '@libp2p/peer-id'
import { FifoMap } from 'toad-cache'
import type { MemberId } from '../../../protocol/base/id.ts'
import { packed } from '../../../protocol/base/memory.ts'
import type { Seal } from '../../../protocol/base/seal.ts'
import { AgentError } from '../../base/errors.ts'
import { agentLimits } from '../../base/limits.ts'
import { writeSecret } from '../../base/secret-file.ts'

export interface Identity {
  readonly self: MemberId
  readonly privateKey: Ed25519PrivateKey
  readonly seal: Seal
}

export async function loadIdentity(directory: string): Promise<Identity> {
  const file = join(directory, 'identity.key')
  const encoded = await readFile(file).catch((error) => {
    if (error.code === 'ENOENT') return undefined
    throw new AgentError('data-unusable', `${file} cannot be read: ${error.message}`, error)
  })
  const privateKey = encoded === undefined ? await makeKey(file) : readKey(file, encoded)
  const self = peerIdFromPrivateKey(privateKey).toString()
  return { self, privateKey, seal: createSeal(self, privateKey) }
}

async function makeKey(file: string): Promise<Ed25519PrivateKey> {
  const privateKey = await generateKeyPair('Ed25519')
  await writeSecret(file, privateKeyToProtobuf(privateKey))
  return privateKey
}

function readKey(file: string, encoded: Uint8Array): Ed25519PrivateKey {
  try {
    const key = privateKeyFromProtobuf(encoded)
    if (key.type === 'Ed25519' && isPair(key)) return key
  } catch {
    // The error below says so.
  }
  throw new AgentError(
    'identity-invalid',
    `${file} contains no Ed25519 key; remove it to give this node a new identity`,
  )
}

/** The file has both halves of the key. If one is damaged, nobody would believe what this node signs. */
function isPair(key: Ed25519PrivateKey): boolean {
  const secret = createPrivateKey({ key: privateJwk(key), format: 'jwk' })
  const known = createPublicKey({ key: publicJwk(key.publicKey.raw), format: 'jwk' })
  return verify(null, key.publicKey.raw, known, sign(null, key.publicKey.raw, secret))
}

export function createSeal(self: MemberId, privateKey: Ed25519PrivateKey): Seal {
  const secret = createPrivateKey({ key: privateJwk(privateKey), format: 'jwk' })
  // Decoding a public key takes as long as a verification. Ids without a key are kept too.
  const keys = new FifoMap<KeyObject | null>(agentLimits.publicKeys)
  keys.set(self, publicKeyOf(self) ?? null)
  return {
    sign: (bytes) => packed(sign(null, bytes, secret)),
    verify(author, bytes, signature) {
      if (keys.get(author) === undefined) keys.set(author, publicKeyOf(author) ?? null)
      const key = keys.get(author) ?? null
      return key !== null && signature.length === 64 && verify(null, bytes, key, signature)
    },
  }
}

/** An Ed25519 PeerId contains the public key. Returns undefined for other kinds, and for other spellings of an id. */
export function publicKeyOf(member: MemberId): KeyObject | undefined {
  try {
    const id = peerIdFromString(member)
    if (id.type !== 'Ed25519' || id.toString() !== member) return undefined
    return createPublicKey({ key: publicJwk(id.publicKey.raw), format: 'jwk' })
  } catch {
    return undefined
  }
}

function publicJwk(raw: Uint8Array) {
  return { kty: 'OKP', crv: 'Ed25519', x: Buffer.from(raw).toString('base64url') }
}

/** libp2p stores the 32 bytes of the private key followed by the public key. */
function privateJwk({ raw, publicKey }: Ed25519PrivateKey) {
  const d = Buffer.from(raw.subarray(0, 32)).toString('base64url')
  return { ...publicJwk(publicKey.raw), d }
}
