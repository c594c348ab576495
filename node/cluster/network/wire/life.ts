/**
 * Tells which run of which agent is behind a connection. A life is one run of an agent's process, from its start to
 * its end. Two agents have the same identity when a data directory was copied, and libp2p alone cannot tell them
 * apart.
 *
 * Each side of the protector's handshake sends a nonce (protector.ts). Twenty of its bytes are a note about the
 * sender's life, encrypted with a key of the cluster, so that they look random to everybody else. Agents of older
 * releases send only random bytes and accept any, so the note needs no further message and no new format.
 */
import { createHmac, randomBytes } from 'node:crypto'
import type { MemberId } from '../../../../protocol/base/id.ts'

export interface Life {
  /** A hash of the agent's identity. */
  readonly identity: number
  /** The time of the start by the agent's own wall clock, which may be wrong. */
  readonly startedAt: number
  /** A random number. With `startedAt`, it identifies the life. */
  readonly chance: number
  /** The time of the start by our own monotonic clock. */
  readonly since: number
}

export const nonceBytes = 32
const randomPart = 12
/** 4 bytes of `identity`, 6 of `startedAt`, 3 of `chance`, 3 of the age in seconds, and 4 that must be zero. */
const noteBytes = nonceBytes - randomPart
/** 194 days. Two lives that are older count as equally old, so `startedAt` decides between them. */
const ageMax = 2 ** 24 - 1

export class OwnLife implements Life {
  readonly startedAt = Date.now()
  readonly chance = randomBytes(3).readUIntBE(0, 3)
  readonly since = performance.now()
  /** The first encrypts our own notes. */
  #keys: readonly Uint8Array[] = []
  /** Our identity under each of the keys. */
  #identities: readonly number[] = []
  readonly #self: MemberId

  constructor(key: Uint8Array, self: MemberId, otherKeys: readonly Uint8Array[] = []) {
    this.#self = self
    this.setKeys([key, ...otherKeys])
  }

  get identity(): number {
    return this.#identities[0]!
  }

  setKeys(keys: readonly Uint8Array[]): void {
    this.#keys = keys.map((each) => createHmac('sha256', each).update('life').digest())
    this.#identities = this.#keys.map((each) =>
      createHmac('sha256', each).update(this.#self).digest().readUInt32BE(0),
    )
  }

  /** Also true if the other agent uses another key of the cluster. */
  hasIdentityOf({ identity }: Life): boolean {
    return this.#identities.includes(identity)
  }

  /** Returns another nonce each time, because the keys of a connection are derived from it. */
  nonce(): Buffer {
    const nonce = Buffer.alloc(nonceBytes)
    randomBytes(randomPart).copy(nonce)
    nonce.writeUInt32BE(this.identity, randomPart)
    nonce.writeUIntBE(this.startedAt, randomPart + 4, 6)
    nonce.writeUIntBE(this.chance, randomPart + 10, 3)
    nonce.writeUIntBE(Math.min(ageMax, ageSeconds(this)), randomPart + 13, 3)
    return masked(nonce, this.#keys[0]!)
  }

  /** Returns undefined if the sender is an older agent, whose nonce has no note. */
  read(nonce: Uint8Array): Life | undefined {
    const notes = this.#keys.map((key) => masked(Buffer.from(nonce), key))
    const note = notes.find((each) => each.readUInt32BE(randomPart + 16) === 0)
    if (note === undefined) return undefined
    return {
      identity: note.readUInt32BE(randomPart),
      startedAt: note.readUIntBE(randomPart + 4, 6),
      chance: note.readUIntBE(randomPart + 10, 3),
      since: performance.now() - note.readUIntBE(randomPart + 13, 3) * 1000,
    }
  }
}

/** Encrypts and decrypts the note. */
function masked(nonce: Buffer, key: Uint8Array): Buffer {
  const mask = createHmac('sha256', key).update(nonce.subarray(0, randomPart)).digest()
  for (let i = 0; i < noteBytes; i++) nonce[randomPart + i]! ^= mask[i]!
  return nonce
}

export function ageSeconds({ since }: Life): number {
  return Math.max(0, Math.floor((performance.now() - since) / 1000))
}

export function isSameLife(a: Life, b: Life): boolean {
  return a.startedAt === b.startedAt && a.chance === b.chance
}

/** Observers measure ages a little differently, so a smaller difference than this does not count. */
const sameAgeMs = 60_000

/**
 * Whether `a` goes on and `b` ends, if both have one identity: the agent that has run longer goes on. Everybody who
 * compares the two must find the same, or both would end. So if their ages are close, `startedAt` decides, and then
 * `chance`, which are the same for every observer.
 */
export function isSenior(a: Life, b: Life): boolean {
  if (Math.abs(a.since - b.since) > sameAgeMs) return a.since < b.since
  return a.startedAt < b.startedAt || (a.startedAt === b.startedAt && a.chance < b.chance)
}
