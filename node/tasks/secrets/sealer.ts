/**
 * Seals the values of secrets with AES-256-GCM, and opens them again. The keys are derived from those of the cluster,
 * so every member has them. The name of the secret is authenticated too: a sealed value that is moved to another name
 * does not open.
 *
 * Each value gets a nonce of 12 random bytes. With one key that is safe for 2^32 values.
 */
import { createCipheriv, createDecipheriv, createSecretKey, randomBytes } from 'node:crypto'
import { hmac } from '@noble/hashes/hmac.js'
import { sha256 } from '@noble/hashes/sha2.js'
import type { SecretView } from '../../../protocol/contract/view.ts'
import { type Sealed, valueIdOf } from '../../../protocol/records/secret.ts'
import { derive, keyName } from '../../cluster/identity/cluster-key.ts'
import type { Keyring } from '../../cluster/identity/keyring.ts'

const algorithm = 'aes-256-gcm'
const keyBytes = 32
const nonceBytes = 12
const tagBytes = 16

export const keyStandings = ['current', 'former', 'next', 'unknown'] as const
export type KeyStanding = (typeof keyStandings)[number]

/** The name under which a door's document is sealed. No secret has it, so neither opens as the other. */
export function sealedAs(document: string): string {
  return `document ${document}`
}

type Keys = Pick<Keyring, 'keys' | 'former'>

function deriveAll({ keys, former }: Keys) {
  const keysFor = <T>(purpose: string, make: (derived: Uint8Array) => T): Map<string, T> =>
    new Map([...keys, ...former].map((key) => [keyName(key), make(derive(key, purpose, keyBytes))]))
  return {
    from: keys,
    accepted: keys.map(keyName),
    former: new Set(former.map(keyName)),
    keys: keysFor('starling/1/secrets', (key) => createSecretKey(key)),
    // Each write needs a MAC, and an HMAC of Node.js takes longer to set up than this one takes to compute.
    macs: keysFor('starling/1/mac', (key) => hmac.create(sha256, key)),
  }
}

export class Sealer {
  readonly #keyring: Keys
  #derived: ReturnType<typeof deriveAll> | undefined

  /** The keyring may change later. It has a new list of `keys` after each change. */
  constructor(keyring: Keys) {
    this.#keyring = keyring
  }

  /** The name of the key that seals. */
  get key(): string {
    return this.accepted[0]!
  }

  /** The names of the keys that prove membership, first the one in use. */
  get accepted(): readonly string[] {
    return this.#held.accepted
  }

  get #held() {
    if (this.#derived?.from !== this.#keyring.keys) this.#derived = deriveAll(this.#keyring)
    return this.#derived
  }

  /**
   * What the key of a sealed value is to this agent. A `next` key was added and is not used here yet. Other agents may
   * use it already, so what it has sealed stays as it is. An `unknown` key opens nothing here.
   */
  standingOf({ key }: Pick<Sealed, 'key'>): KeyStanding {
    if (key === this.key) return 'current'
    if (this.#held.former.has(key)) return 'former'
    return this.#held.keys.has(key) ? 'next' : 'unknown'
  }

  seal(name: string, value: string): Sealed {
    const nonce = randomBytes(nonceBytes)
    const cipher = createCipheriv(algorithm, this.#held.keys.get(this.key)!, nonce)
    cipher.setAAD(Buffer.from(name))
    const parts = [nonce, cipher.update(value, 'utf8'), cipher.final(), cipher.getAuthTag()]
    return { key: this.key, text: Buffer.concat(parts).toString('base64url') }
  }

  /** Returns the HMAC of a text that need not be hidden. It is undefined if this agent has no key of that name. */
  macOf(text: string, key: string): string | undefined {
    const mac = this.#held.macs.get(key)?.clone().update(Buffer.from(text)).digest()
    return mac && Buffer.from(mac).toString('base64url')
  }

  /** Returns the name of a value: that of an earlier one of the secret, if it is the same, or a new one. */
  nameOf(name: string, value: string, held: SecretView | undefined): string {
    const known = held === undefined ? [] : [held, ...(held.before ? [held.before] : [])]
    const same = known.find(({ sealed }) => this.open(name, sealed) === value)
    return same === undefined ? randomBytes(8).toString('hex') : valueIdOf(same)
  }

  /** Undefined if none of the keys opens it. */
  open(name: string, sealed: Sealed): string | undefined {
    const key = this.#held.keys.get(sealed.key)
    const bytes = Buffer.from(sealed.text, 'base64url')
    if (key === undefined || bytes.length < nonceBytes + tagBytes) return undefined
    const decipher = createDecipheriv(algorithm, key, bytes.subarray(0, nonceBytes))
    decipher.setAAD(Buffer.from(name)).setAuthTag(bytes.subarray(-tagBytes))
    try {
      const value = decipher.update(bytes.subarray(nonceBytes, -tagBytes))
      return Buffer.concat([value, decipher.final()]).toString('utf8')
    } catch {
      return undefined
    }
  }
}
