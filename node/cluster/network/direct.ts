/**
 * Carries messages between two members, on one stream that stays open as long as the connection. A stream for each
 * message would cost ten times as much. The side that has dialled opens the stream, both use it, and messages
 * arrive in order.
 *
 * The first frame of each side proves that it knows the cluster key. Until then nothing else is read, and no longer
 * frame is accepted. After any malformed frame the whole connection is closed.
 *
 * All messages that one callback queues, such as a slice of the core, leave in one write. Each write takes about 0.1
 * ms of CPU at either end, however little it contains.
 */
import type { Connection, Stream, StreamMessageEvent } from '@libp2p/interface'
import type { MemberId } from '../../../protocol/base/id.ts'
import { limits } from '../../../protocol/base/limits.ts'
import { Patience } from '../../../protocol/base/patience.ts'
import { isNotice, noticeBytes } from './duplicate-notice.ts'
import type { Peer } from './peers/peers.ts'
import { hostIn, relayIn } from './wire/address.ts'
import { helloBytes, isHello } from './wire/cluster.ts'
import type { Counters, DropReason } from './wire/counters.ts'
import { encodeFrames, FrameDecoder } from './wire/frame.ts'
import { SendQueue } from './wire/send-queue.ts'
import { timing } from './wire/timing.ts'

export interface DirectOwner {
  /** Whether a member that has proven itself may be linked. Until this is known, nothing is sent to it. */
  admits?(stream: DirectStream): true | Promise<boolean>
  /** Returns false if the notice is malformed. */
  onNotice?(notice: Uint8Array): boolean
  onProven(stream: DirectStream): void
  onMessage(stream: DirectStream, bytes: Uint8Array): void
  /** Called exactly once, when the connection is closing or closed. */
  onClosed(stream: DirectStream): void
}

export interface DirectInit {
  stream: Stream
  connection: Connection
  ourHello: Uint8Array
  /** What the other side may say first, one for each key that is accepted. */
  theirHellos: readonly Uint8Array[]
  counters: Counters
  /** Without it, the member may send as fast as it can. */
  peer?: Peer | undefined
  /** How long pings take at present, on all links together. */
  patience?: Patience
  owner: DirectOwner
}

/** An empty frame is a ping, and also the answer to one. */
const ping = new Uint8Array(0)

export class DirectStream {
  readonly member: MemberId
  readonly connection: Connection
  /** The member that relays the connection. Undefined for a direct one. */
  readonly relay: MemberId | undefined
  readonly openedAt = performance.now()
  /** When anything was last received. */
  receivedAt = performance.now()
  /** When anything was last sent. */
  #sentAt = performance.now()
  /** When we sent a ping that was not answered yet, or 0. */
  #pingedAt = 0
  /** When the link last carried a message. Pings do not count. */
  usedAt = performance.now()
  readonly #stream: Stream
  readonly #init: DirectInit
  readonly #patience: Patience
  readonly #decoder: FrameDecoder
  readonly #queue = new SendQueue()
  #state: 'unproven' | 'held' | 'proven' | 'closed' = 'unproven'
  /** Frames that have come since the allowance was last charged. */
  #frames = 0
  #pause: NodeJS.Timeout | undefined
  #flushing = false
  #blocked = false
  #onDrained: (() => void) | undefined

  constructor(init: DirectInit) {
    this.member = init.connection.remotePeer.toString()
    this.connection = init.connection
    this.relay = relayIn(init.connection.remoteAddr)
    this.#stream = init.stream
    this.#init = init
    this.#patience = init.patience ?? new Patience()
    // The side that was dialled may send a notice instead of its proof, which says why it refuses us.
    const isDialler = init.connection.direction === 'outbound'
    this.#decoder = new FrameDecoder(isDialler ? noticeBytes : helloBytes)
    init.stream.addEventListener('message', (event) => this.#onData(event))
    init.stream.addEventListener('drain', () => this.#onDrain())
    init.stream.addEventListener('remoteCloseWrite', () => this.abort())
    init.stream.addEventListener('close', () => this.#onClose())
    init.connection.addEventListener('close', () => this.#onClose())
  }

  get isProven(): boolean {
    return this.#state === 'proven'
  }

  /** The IP address at the other end of a direct connection. */
  get remoteHost(): string | undefined {
    return this.relay === undefined ? hostIn(this.connection.remoteAddr) : undefined
  }

  /** A ping has had no answer for a while. The connection may still recover. */
  get isStalled(): boolean {
    return this.#pingedAt !== 0 && performance.now() - this.#pingedAt >= this.#stalledMs
  }

  /** When everything is slow, more handshakes would only make it slower. */
  get #stalledMs(): number {
    return Math.min(timing.stalledMaxMs, this.#patience.atLeast(timing.stalledMs))
  }

  /** Whether it is stalled, although the member has answered on the other stream meanwhile. */
  isSilentSince(other: DirectStream): boolean {
    return this.isStalled && other.receivedAt > this.#pingedAt + this.#stalledMs
  }

  /** Tests the connection now. The member would not answer if it has just sent something, but then no test is needed. */
  ping(now: number): void {
    const isBusy = this.#pingedAt !== 0 || this.#pause !== undefined
    if (isBusy || !this.isProven || now - this.receivedAt < timing.sweepMs) return
    this.#pingedAt = now
    this.#write([ping])
  }

  sayHello(): void {
    this.#write([this.#init.ourHello])
  }

  /** Sends a notice from our network layer to the other one, before the messages that are queued. */
  sendNotice(notice: Uint8Array): void {
    if (this.#state !== 'closed') this.#write([notice])
  }

  /** Closes the connection once the member has had the time to read the last notice. */
  closeLater(): void {
    setTimeout(() => this.abort(), timing.lastWordMs)
  }

  /** Queues a message. If the queue is full, the message is dropped and counted. */
  send(bytes: Uint8Array): void {
    if (!this.#queue.push(bytes)) {
      this.#init.counters.drop('queue-full')
      return
    }
    this.usedAt = performance.now()
    if (this.#flushing || this.#blocked) return
    this.#flushing = true
    process.nextTick(() => this.#flush())
  }

  /**
   * Closes our side after all that is queued, and resolves when the other side has read it and closes the
   * connection. If we closed the socket ourselves, what the other side has not read yet would be lost.
   */
  async end(): Promise<void> {
    if (this.#state !== 'proven') return
    if (this.#queue.length > 0 || this.#blocked) await new Promise<void>(this.#onceDrained)
    await new Promise<void>((resolve) => {
      this.connection.addEventListener('close', () => resolve(), { once: true })
      if (this.connection.status === 'open') this.#stream.close().catch(() => resolve())
      else resolve()
    })
  }

  #onceDrained = (resolve: () => void): void => {
    this.#onDrained = resolve
  }

  /** Must be called about once a second. Closes a connection whose other end does not answer any more. */
  checkSilence(now: number): void {
    if (this.#pause !== undefined) return
    if (this.#pingedAt !== 0) {
      if (now - this.#pingedAt >= timing.pingTimeoutMs) this.abort('silent')
      return
    }
    const silentMs = now - this.receivedAt
    const unanswered = this.#sentAt > this.receivedAt && silentMs >= timing.unansweredMs
    if (!unanswered && silentMs < timing.idleCheckMs) return
    this.#pingedAt = now
    this.#write([ping])
  }

  /** Closes the whole connection, as its other streams are of no use without this one. */
  abort(reason?: DropReason): void {
    if (this.#state === 'closed') return
    if (reason !== undefined) this.#init.counters.drop(reason)
    this.connection.abort(new Error(reason ?? 'given up'))
    this.#onClose()
  }

  #flush(): void {
    this.#flushing = false
    while (!this.#blocked && this.#state === 'proven' && this.#queue.length > 0) {
      const batch = this.#queue.takeBatch()
      this.#init.counters.sent += batch.length
      for (const message of batch) this.#init.counters.bytesSent += message.length
      this.#write(batch)
    }
    if (!this.#blocked) this.#onDrained?.()
  }

  #write(messages: readonly Uint8Array[]): void {
    try {
      this.#blocked = !this.#stream.send(encodeFrames(messages))
      this.#sentAt = performance.now()
    } catch {
      // The stream has just closed.
      this.abort()
    }
  }

  #onDrain(): void {
    if (!this.#blocked) return
    this.#blocked = false
    this.#flush()
  }

  #onData(event: StreamMessageEvent): void {
    this.receivedAt = performance.now()
    if (this.#pingedAt !== 0) this.#patience.observe(Math.round(this.receivedAt - this.#pingedAt))
    this.#pingedAt = 0
    const chunks = event.data instanceof Uint8Array ? [event.data] : event.data
    for (const chunk of chunks) {
      if (this.#state === 'closed') return
      if (this.#decoder.push(chunk, (message) => this.#onFrame(message))) continue
      this.abort(this.isProven ? 'too-large' : 'malformed')
    }
    this.#charge(event.data.byteLength)
  }

  /** A member that has used up its allowance is not read for a while. So it has to wait, and loses nothing. */
  #charge(bytes: number): void {
    if (this.#init.peer === undefined) return
    const now = this.receivedAt
    const { messages, bytes: volume } = this.#init.peer
    const waitMs = Math.max(messages.charge(this.#frames, now), volume.charge(bytes, now))
    this.#frames = 0
    if (waitMs === 0 || this.#state === 'closed' || this.#pause !== undefined) return
    this.#init.counters.drop('slowed')
    // `resume()` may have called this, and would undo a pause that is made before it returns.
    queueMicrotask(() => this.#stream.readStatus === 'readable' && this.#stream.pause())
    this.#pause = setTimeout(() => {
      this.#pause = undefined
      if (this.#stream.readStatus === 'paused') this.#stream.resume()
    }, waitMs)
  }

  #onFrame(message: Uint8Array): boolean {
    this.#frames++
    if (isNotice(message) && this.#init.owner.onNotice?.(message)) return true
    if (this.#state === 'proven') {
      if (message.length > 0) this.#onMessage(message)
      else this.#onPing()
    } else if (this.#state === 'unproven') {
      this.#onHello(message)
    }
    return true
  }

  /** Answers only if nothing was sent for a moment. Otherwise both sides would answer each other without end. */
  #onPing(): void {
    if (!this.#blocked && this.receivedAt - this.#sentAt >= timing.sweepMs) this.#write([ping])
  }

  #onMessage(message: Uint8Array): void {
    this.usedAt = this.receivedAt
    this.#init.counters.received++
    this.#init.counters.bytesReceived += message.length
    this.#init.owner.onMessage(this, message)
  }

  #onHello(message: Uint8Array): void {
    if (message.length !== helloBytes || message[0] !== this.#init.theirHellos[0]![0]) {
      this.abort('malformed')
      return
    }
    if (!this.#init.theirHellos.some((expected) => isHello(message, expected))) {
      this.abort('handshake-refused')
      return
    }
    const admitted = this.#init.owner.admits?.(this) ?? true
    if (admitted === true) return this.#prove()
    this.#state = 'held'
    void admitted.then((isAdmitted) => {
      if (isAdmitted && this.#state === 'held') this.#prove()
    })
  }

  #prove(): void {
    this.#state = 'proven'
    this.#decoder.maxBytes = limits.messageBytes
    if (this.connection.direction === 'inbound') this.sayHello()
    this.#init.owner.onProven(this)
  }

  #onClose(): void {
    if (this.#state === 'closed') return
    this.#state = 'closed'
    clearTimeout(this.#pause)
    this.#init.counters.drop('unreachable', this.#queue.clear())
    this.#onDrained?.()
    this.#init.owner.onClosed(this)
  }
}
