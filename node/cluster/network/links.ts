/**
 * The links to other members. A member is linked while at least one connection to it has a stream of messages
 * (direct.ts) on which it has proven to be a member.
 *
 * Two members that dial each other at the same time get two connections, and keep both: if each closed one, both
 * might be gone. Messages take the latest connection, because a member that dials again has given up the earlier
 * one. But a direct connection that answers comes before a circuit.
 */
import type { Connection, Stream } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { MemberId } from '../../../protocol/base/id.ts'
import { limits } from '../../../protocol/base/limits.ts'
import { Patience } from '../../../protocol/base/patience.ts'
import { within } from '../../base/within.ts'
import { Dialler } from './dialler.ts'
import { type DirectOwner, DirectStream } from './direct.ts'
import type { DuplicateAgents } from './duplicate-agents.ts'
import type { Node } from './libp2p.ts'
import type { NetworkHandlers } from './network.ts'
import type { Peers } from './peers/peers.ts'
import { dialable } from './wire/address.ts'
import { hello, type ProtocolIds } from './wire/cluster.ts'
import type { Counters } from './wire/counters.ts'
import { SendQueue } from './wire/send-queue.ts'
import { timing } from './wire/timing.ts'

export interface LinksInit {
  node: Node
  self: MemberId
  /** Returns the cluster's keys, first the one in use. */
  keys(): readonly Uint8Array[]
  protocols: ProtocolIds
  counters: Counters
  handlers: NetworkHandlers
  /** Without it, members have no limits. */
  peers?: Peers
  /** Without it, everybody who proves to be a member is linked. */
  duplicates?: DuplicateAgents
  /** Returns undefined for a member that libp2p can dial at its addresses. */
  dialRelayed?(member: MemberId, signal: AbortSignal): Promise<unknown> | undefined
  /** Changes when the member may be reached in another way than before. */
  routeOf?(member: MemberId): string
  onProven?(stream: DirectStream): void
  /** The agent that we have dialled there has hung up before it proved to be a member. */
  onHungUp?(address: Multiaddr): void
}

const hungUp = 'it closed before it authenticated as a node of the cluster'

export class Links implements DirectOwner {
  readonly dialler: Dialler
  /** How long pings take at present. */
  readonly patience = new Patience()
  readonly #init: LinksInit
  readonly #stopping = new AbortController()
  /** All streams of messages, proven or not, by the id of their connection. */
  readonly #streams = new Map<string, DirectStream>()
  /** The proven streams of each member, the latest last. */
  readonly #linked = new Map<MemberId, DirectStream[]>()
  /** Messages for members that are being dialled. */
  readonly #queues = new Map<MemberId, SendQueue>()
  /** Callbacks of those who have dialled a member and wait for its proof. */
  readonly #awaitingProof = new Map<MemberId, (() => void)[]>()
  /** The same for the proof on one connection. */
  readonly #awaitingProofOn = new WeakMap<Connection, () => void>()

  constructor(init: LinksInit) {
    this.#init = init
    this.dialler = new Dialler({
      self: init.self,
      dial: (member, signal) => this.#dialMember(member, signal),
      routeOf: init.routeOf,
      isLinked: (member) => this.isLinked(member),
      onFailed: (member) => this.#dropQueue(member),
    })
  }

  async start(): Promise<void> {
    const { node, protocols } = this.#init
    node.addEventListener('connection:open', ({ detail }) => {
      if (detail.direction === 'outbound') void this.#openStream(detail)
    })
    const handler = (stream: Stream, connection: Connection) => this.#onStream(stream, connection)
    await node.handle(protocols.direct, handler, { maxInboundStreams: 1, maxOutboundStreams: 1 })
  }

  get count(): number {
    return this.#linked.size
  }

  isLinked(member: MemberId): boolean {
    return this.#linked.has(member)
  }

  members(): IterableIterator<MemberId> {
    return this.#linked.keys()
  }

  /** The stream on which messages to the member are sent. */
  streamTo(member: MemberId): DirectStream | undefined {
    const streams = this.streamsTo(member)
    const latest = streams.at(-1)
    if (latest?.relay === undefined) return latest
    return streams.findLast(({ relay, isStalled }) => relay === undefined && !isStalled) ?? latest
  }

  /** The proven streams of the member, the latest last. */
  streamsTo(member: MemberId): readonly DirectStream[] {
    return this.#linked.get(member) ?? []
  }

  streams(): IterableIterator<DirectStream> {
    return this.#streams.values()
  }

  isProven(connection: Connection): boolean {
    return this.#streams.get(connection.id)?.isProven ?? false
  }

  send(to: MemberId, bytes: Uint8Array): void {
    const { counters } = this.#init
    if (bytes.length > limits.messageBytes) return counters.drop('too-large')
    const stream = this.streamTo(to)
    if (stream !== undefined) return stream.send(bytes)
    const attempt = to === this.#init.self ? undefined : this.dialler.demand(to, 'may-wait')
    if (attempt === undefined) return counters.drop('unreachable')
    const queue = this.#queues.get(to) ?? new SendQueue()
    this.#queues.set(to, queue)
    if (!queue.push(bytes)) counters.drop('queue-full')
  }

  /** Returns the member's connection, and dials the member if there is none. */
  async connect(member: MemberId, signal: AbortSignal): Promise<Connection> {
    if (!this.isLinked(member)) {
      await Promise.race([this.dialler.demand(member, 'now'), aborted(signal)])
    }
    const stream = this.streamTo(member)
    if (stream === undefined) throw new Error('no connection could be opened')
    return stream.connection
  }

  /** Dials an address without knowing whose it is. Resolves when that member is linked. */
  async dialAddress(address: string): Promise<MemberId> {
    return await this.#dial(dialable([address]), this.#dialLimit())
  }

  /** Resolves when the member has proved itself on this very connection. Rejects when it closes first. */
  async awaitProofOn(connection: Connection): Promise<void> {
    if (connection.status === 'open' && !this.isProven(connection))
      await new Promise<void>((resolve) => {
        this.#awaitingProofOn.set(connection, resolve)
        connection.addEventListener('close', () => resolve(), { once: true })
      })
    if (!this.isProven(connection)) throw new Error(hungUp)
  }

  /** Gives members a moment to read what was sent before the stop. */
  async end(limitMs: number): Promise<void> {
    const ended = Promise.all([...this.#streams.values()].map((stream) => stream.end()))
    await within(ended, limitMs, () => undefined)
  }

  stop(): void {
    this.#stopping.abort()
    this.dialler.stop()
    for (const member of this.#queues.keys()) this.#dropQueue(member)
  }

  admits(stream: DirectStream): true | Promise<boolean> {
    const linked = () => this.#linked.get(stream.member) ?? []
    const { duplicates } = this.#init
    if (duplicates === undefined) return true
    if (stream.connection.direction === 'inbound') return duplicates.admits(stream, linked)
    // A member that we have dialled already sends messages. If it must not be linked, its connection is closed later.
    void duplicates.admits(stream, linked)
    return true
  }

  onNotice(notice: Uint8Array): boolean {
    return this.#init.duplicates?.onNotice(notice) ?? false
  }

  onProven(stream: DirectStream): void {
    const { member } = stream
    const streams = this.#linked.get(member) ?? []
    this.#linked.set(member, [...streams, stream])
    this.dialler.onLinked(member)
    for (const settle of this.#awaitingProof.get(member) ?? []) settle()
    this.#awaitingProof.delete(member)
    this.#awaitingProofOn.get(stream.connection)?.()
    this.#init.onProven?.(stream)
    if (streams.length === 0) this.#init.handlers.onLinkOpened(member)
    this.#sendQueue(member, stream)
  }

  onMessage(stream: DirectStream, bytes: Uint8Array): void {
    this.#init.handlers.onMessage(stream.member, bytes)
  }

  onClosed(stream: DirectStream): void {
    this.#streams.delete(stream.connection.id)
    const { member } = stream
    const streams = this.#linked.get(member) ?? []
    if (!streams.includes(stream)) return
    const rest = streams.filter((other) => other !== stream)
    if (rest.length > 0) {
      this.#linked.set(member, rest)
      return
    }
    this.#linked.delete(member)
    this.dialler.onUnlinked(member)
    this.#init.handlers.onLinkClosed(member)
  }

  async #dialMember(member: MemberId, outdated: AbortSignal): Promise<void> {
    const { dialRelayed, handlers } = this.#init
    const signal = this.#dialLimit(outdated)
    await (dialRelayed?.(member, signal) ??
      this.#dial(dialable(handlers.addressesOf(member), member), signal))
  }

  #dialLimit(...more: AbortSignal[]): AbortSignal {
    return AbortSignal.any([AbortSignal.timeout(timing.dialMs), this.#stopping.signal, ...more])
  }

  async #dial(addresses: ReturnType<typeof dialable>, signal: AbortSignal): Promise<MemberId> {
    if (addresses.length === 0) throw new Error('no address is known')
    const connection = await this.#init.node.dial(addresses, { signal })
    await this.#awaitProof(connection)
    return connection.remotePeer.toString()
  }

  /**
   * Resolves when the member is linked, on this connection or another one. Rejects when this connection closes
   * first.
   */
  async #awaitProof(connection: Connection): Promise<void> {
    const member = connection.remotePeer.toString()
    let cause: unknown
    if (!this.isLinked(member)) {
      await new Promise<void>((resolve) => {
        const onClose = ({ error }: { error?: Error }) => {
          cause = error
          resolve()
        }
        connection.addEventListener('close', onClose, { once: true })
        this.#awaitingProof.set(member, [...(this.#awaitingProof.get(member) ?? []), resolve])
      })
    }
    if (this.isLinked(member)) return
    this.#init.onHungUp?.(connection.remoteAddr)
    throw new Error(hungUp, { cause })
  }

  /** The side that has dialled opens the stream and proves itself first. */
  async #openStream(connection: Connection): Promise<void> {
    try {
      const signal = AbortSignal.any([AbortSignal.timeout(timing.proofMs), this.#stopping.signal])
      const stream = await connection.newStream(this.#init.protocols.direct, { signal })
      this.#adopt(stream, connection).sayHello()
    } catch (error) {
      if (connection.status !== 'open') return
      if (!this.#stopping.signal.aborted) this.#init.counters.drop('handshake-refused')
      connection.abort(error instanceof Error ? error : new Error(String(error)))
    }
  }

  #onStream(stream: Stream, connection: Connection): void {
    if (connection.direction === 'inbound' && !this.#streams.has(connection.id)) {
      this.#adopt(stream, connection)
      return
    }
    this.#init.counters.drop('malformed')
    stream.abort(new Error('the dialler opens one stream of messages'))
  }

  #adopt(stream: Stream, connection: Connection): DirectStream {
    const { self, counters } = this.#init
    const keys = this.#init.keys()
    const member = connection.remotePeer.toString()
    const direct = new DirectStream({
      stream,
      connection,
      ourHello: hello(keys[0]!, self, member),
      theirHellos: keys.map((key) => hello(key, member, self)),
      counters,
      peer: this.#init.peers?.of(member),
      patience: this.patience,
      owner: this,
    })
    this.#streams.set(connection.id, direct)
    return direct
  }

  #sendQueue(member: MemberId, stream: DirectStream): void {
    const queue = this.#queues.get(member)
    this.#queues.delete(member)
    while (queue !== undefined && queue.length > 0) {
      for (const message of queue.takeBatch()) stream.send(message)
    }
  }

  #dropQueue(member: MemberId): void {
    this.#init.counters.drop('unreachable', this.#queues.get(member)?.clear() ?? 0)
    this.#queues.delete(member)
  }
}

function aborted(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    const fail = () => reject(signal.reason)
    if (signal.aborted) fail()
    else signal.addEventListener('abort', fail, { once: true })
  })
}
