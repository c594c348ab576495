/**
 * Protects each connection with the cluster key, before noise, protocol negotiation and gossip begin. Each side
 * sends a nonce, then a proof that it knows the key. From then on all bytes are encrypted with keys that are
 * derived from the cluster key and both nonces. Which member the other side is, is proven by noise inside.
 *
 * This replaces @libp2p/pnet, whose cipher has 64 MiB of memory for all connections together. Once that has to
 * grow, after one write of 640 kB or some thousand connections by any stranger, every connection makes it grow
 * further, until all of them fail. It also cannot recognise a wrong key: it takes the bytes for an unfinished
 * message, and waits for the rest.
 */
import {
  type Cipheriv,
  createCipheriv,
  createHmac,
  randomBytes,
  timingSafeEqual,
} from 'node:crypto'
import type {
  AbortOptions,
  ConnectionProtector,
  MessageStream,
  MultiaddrConnection,
} from '@libp2p/interface'
import { AbstractMultiaddrConnection, byteStream, type SendResult } from '@libp2p/utils'
import { isSameLife, type Life, nonceBytes, type OwnLife } from './wire/life.ts'
import { newcomerByte, Refusal, strangerOf } from './wire/refusal.ts'
import { timing } from './wire/timing.ts'

/** The first byte. Other programs, such as libp2p without a cluster key, begin with another one. */
const version = 1
const proofBytes = 32
/** The first messages of noise may arrive together with the proof. */
const earlyBytes = 64 * 1024

export interface LifeObserver {
  /** The run of this agent, which the other side is told of. */
  readonly life: OwnLife
  /** Called for each agent that has the cluster key, before noise has proven which member it is. */
  onLife(connection: MultiaddrConnection, life: Life): void
}

/** Answers a machine that has no key yet and asks for it. The connection is closed when this has resolved. */
export type OnNewcomer = (connection: MultiaddrConnection, signal?: AbortSignal) => Promise<void>

interface Protection {
  readonly keys: readonly Uint8Array[]
  readonly own: LifeObserver | undefined
  readonly onNewcomer: OnNewcomer | undefined
}

/** We prove that we know the first of the keys. The other side may prove that it knows any of them. */
export function protector(
  keys: () => readonly Uint8Array[],
  own?: LifeObserver,
  onNewcomer?: OnNewcomer,
): () => ConnectionProtector {
  return () => ({
    protect: (connection, options) =>
      protect({ keys: keys(), own, onNewcomer }, connection as MultiaddrConnection, options),
  })
}

async function protect(
  { keys, own, onNewcomer }: Protection,
  connection: MultiaddrConnection,
  options: AbortOptions = {},
): Promise<MessageStream> {
  const bytes = byteStream(connection, { maxBufferSize: earlyBytes })
  const ourNonce = own?.life.nonce() ?? randomBytes(nonceBytes)
  await bytes.write(Buffer.concat([Uint8Array.of(version), ourNonce]), options)
  const first = (await bytes.read({ bytes: 1, ...options }).catch(refuseSilence)).subarray()
  if (first[0] === newcomerByte && connection.direction === 'inbound' && onNewcomer !== undefined) {
    await onNewcomer(bytes.unwrap(), options.signal)
    throw new DOMException('the connection of a newcomer never becomes a link', 'AbortError')
  }
  if (first[0] !== version) {
    const rest = await bytes.read(options).catch(() => null)
    throw new Refusal(strangerOf(Buffer.concat([first, rest?.subarray() ?? first.subarray(1)])))
  }
  const theirNonce = (await bytes.read({ bytes: nonceBytes, ...options })).subarray()
  const sides = keys.map((key) =>
    connection.direction === 'outbound'
      ? handshake(key, ourNonce, theirNonce)
      : handshake(key, theirNonce, ourNonce).reverse(),
  )
  const [ours] = sides[0]!
  await bytes.write(ours!.proof, options)
  const proof = (await bytes.read({ bytes: proofBytes, ...options })).subarray()
  const theirs = sides.find(([, expected]) => timingSafeEqual(proof, expected!.proof))?.[1]
  const stranger = theirs === undefined ? 'another-key' : checkIdentity(own, connection, theirNonce)
  if (theirs === undefined || stranger !== undefined) {
    await waitForClose(connection)
    throw new Refusal(stranger ?? 'another-key')
  }
  return new ProtectedConnection(bytes.unwrap(), ours!.key, theirs.key)
}

function refuseSilence(error: unknown): never {
  const { name } = error as Error
  throw name === 'AbortError' || name === 'TimeoutError' ? new Refusal('silent') : error
}

/** Refuses an agent with our identity. libp2p would do so too, but it cannot tell a duplicate from ourselves. */
function checkIdentity(
  own: LifeObserver | undefined,
  connection: MultiaddrConnection,
  nonce: Uint8Array,
): 'ourselves' | 'duplicate' | undefined {
  const life = own?.life.read(nonce)
  if (own === undefined || life === undefined) return undefined
  own.onLife(connection, life)
  if (!own.life.hasIdentityOf(life)) return undefined
  return isSameLife(life, own.life) ? 'ourselves' : 'duplicate'
}

/** Gives the other side a moment to read our proof, by which it sees what is wrong. */
function waitForClose(connection: MultiaddrConnection): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, timing.lastWordMs)
    connection.addEventListener('close', () => {
      clearTimeout(timer)
      resolve()
    })
  })
}

/** Derives the proof and the key of the side that dials, and those of the side that listens. */
function handshake(key: Uint8Array, diallerNonce: Uint8Array, listenerNonce: Uint8Array) {
  const derive = (label: string) =>
    createHmac('sha256', key).update(diallerNonce).update(listenerNonce).update(label).digest()
  return ['dialler', 'listener'].map((side) => ({
    proof: derive(`${side} proof`),
    key: derive(`${side} key`),
  }))
}

/** Each key is used for one direction of one connection, so the counter may start at zero. */
function cipher(key: Uint8Array): Cipheriv {
  return createCipheriv('aes-256-ctr', key, Buffer.alloc(16))
}

class ProtectedConnection extends AbstractMultiaddrConnection {
  readonly #connection: MultiaddrConnection
  readonly #encrypt: Cipheriv
  readonly #decrypt: Cipheriv

  constructor(connection: MultiaddrConnection, ourKey: Uint8Array, theirKey: Uint8Array) {
    const { log, direction, remoteAddr } = connection
    super({ log, direction, remoteAddr })
    this.#connection = connection
    this.#encrypt = cipher(ourKey)
    this.#decrypt = cipher(theirKey)
    connection.addEventListener('message', ({ data }) => {
      for (const chunk of data instanceof Uint8Array ? [data] : data) {
        this.onData(this.#decrypt.update(chunk))
      }
    })
    connection.addEventListener('drain', () => this.onMuxerDrain())
    connection.addEventListener('close', ({ error, local }) => {
      if (error === undefined) this.onTransportClosed()
      else if (local === true) this.abort(error)
      else this.onRemoteReset()
    })
  }

  override sendData(data: { subarray(): Uint8Array; byteLength: number }): SendResult {
    const sentBytes = data.byteLength
    const canSendMore = this.#connection.send(this.#encrypt.update(data.subarray()))
    return { sentBytes, canSendMore }
  }

  override sendReset(error: Error): void {
    this.#connection.abort(error)
  }

  override sendPause(): void {
    this.#connection.pause()
  }

  override sendResume(): void {
    this.#connection.resume()
  }

  override async sendClose(options?: AbortOptions): Promise<void> {
    await this.#connection.close(options)
  }
}
