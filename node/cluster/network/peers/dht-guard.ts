/**
 * Limits what each member may ask of this node's part of the DHT. By itself the library reads requests of 4 MB on 32
 * streams of each connection, and keeps any number of entries and addresses. It has no settings for that, so this
 * wraps two of its methods. What is refused costs a hint, and never a member's score.
 */
import type { Connection, PeerId, Stream } from '@libp2p/interface'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { peerLimits } from '../../../base/limits.ts'
import type { Counters, DropReason } from '../wire/counters.ts'
import { timing } from '../wire/timing.ts'
import type { Peers } from './peers.ts'

interface Request {
  readonly type: string
  readonly key?: Uint8Array
  readonly providers: readonly { readonly id: Uint8Array; readonly multiaddrs: Uint8Array[] }[]
}

interface Server {
  onIncomingStream(stream: Stream, connection: Connection): Promise<void>
  handleMessage(peer: PeerId, request: Request, options?: object): Promise<unknown>
}

/** Agents store no values. */
const served: ReadonlySet<string> = new Set(['FIND_NODE', 'ADD_PROVIDER', 'GET_PROVIDERS', 'PING'])
/** The key of a service has 36 bytes, and the id of a member 38. */
const keyBytesMax = 64
/** An address with the longest name of a host and the id of its member has 300 bytes. */
const addressBytesMax = 512

/** Must be called before the DHT starts. */
export function guardDht(dht: unknown, peers: Peers, counters: Counters): void {
  const server = (dht as { rpc: Server }).rpc
  const { onIncomingStream, handleMessage } = server
  const entries = new Held(peerLimits.dhtEntries, timing.dhtValidityMs)
  const addresses = new Held(peerLimits.dhtAddresses, timing.dhtValidityMs)
  const refusal = (reason: DropReason) => {
    counters.drop(reason)
    return new Error(reason)
  }
  server.onIncomingStream = (stream, connection) => {
    let bytes = 0
    stream.addEventListener('message', ({ data }) => {
      bytes += data.byteLength
      if (bytes > peerLimits.dhtStreamBytes && stream.status === 'open')
        stream.abort(refusal('too-large'))
    })
    return onIncomingStream.call(server, stream, connection)
  }
  server.handleMessage = async (peer, request, options) => {
    const [member, now] = [peer.toString(), performance.now()]
    const { type, key = new Uint8Array(0), providers } = request
    if (!served.has(type) || key.length > keyBytesMax) throw refusal('dht-refused')
    if (!peers.of(member).dhtRequests.take(1, now)) throw refusal('over-allowance')
    if (type !== 'ADD_PROVIDER') return await handleMessage.call(server, peer, request, options)
    if (!entries.admits(member, key, now)) throw refusal('dht-full')
    const isKept = (address: Uint8Array) =>
      address.length <= addressBytesMax && addresses.admits(member, address, now)
    const kept = providers.slice(0, 1).map(({ id, multiaddrs: all }) => {
      const multiaddrs = all.slice(0, peerLimits.dhtAddresses.each).filter(isKept)
      if (multiaddrs.length < all.length) counters.drop('dht-full')
      return { id, multiaddrs }
    })
    return await handleMessage.call(server, peer, { ...request, providers: kept }, options)
  }
}

/** Counts what members have stored here until it expires. To renew something needs no further place. */
export class Held {
  readonly #max: { readonly each: number; readonly all: number }
  readonly #validityMs: number
  /** The first to expire comes first. */
  readonly #items = new Map<string, { readonly member: MemberId; readonly until: number }>()
  readonly #counts = new Map<MemberId, number>()

  constructor(max: { readonly each: number; readonly all: number }, validityMs: number) {
    this.#max = max
    this.#validityMs = validityMs
  }

  admits(member: MemberId, item: Uint8Array, now: number): boolean {
    this.#expire(now)
    const name = `${member} ${Buffer.from(item).toString('latin1')}`
    if (!this.#items.delete(name)) {
      const count = this.#counts.get(member) ?? 0
      if (count >= this.#max.each || this.#items.size >= this.#max.all) return false
      this.#counts.set(member, count + 1)
    }
    this.#items.set(name, { member, until: now + this.#validityMs })
    return true
  }

  #expire(now: number): void {
    for (const [name, { member, until }] of this.#items) {
      if (until > now) return
      this.#items.delete(name)
      const left = this.#counts.get(member)! - 1
      if (left > 0) this.#counts.set(member, left)
      else this.#counts.delete(member)
    }
  }
}
