/**
 * Sends a request to a member without a link over the links that exist. A handshake costs each end as much as a hundred
 * messages, and a steward has hundreds of hosts. Every member knows the probe rings, so the sender chooses the route.
 *
 * The sender signs the envelope, so the members between can only lose, delay or repeat it. The receiver ignores copies,
 * and returns a receipt on the same route, together with its answer. Without a receipt the sender dials after all.
 */
import { type MemberId, type Millis, numbersPerEpoch } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import type { Seal } from '../base/seal.ts'
import { SparseMap, SparseSet } from '../base/sparse.ts'
import type { Effect, EffectSink } from '../contract/effect.ts'
import { type Envelope, signedBytesOfEnvelope } from '../contract/forwarding.ts'
import type { Message, Rejection } from '../contract/message.ts'
import type { Membership } from '../membership/membership.ts'
import { type NodeBody, siteOf } from '../records/node.ts'
import { bodyOf, decodeBody } from './body.ts'
import { findRoute } from './route.ts'

export interface ForwarderInit {
  readonly self: MemberId
  readonly epoch: { readonly value: number; readonly salt: number }
  readonly seal: Seal
  readonly membership: Membership
  nodeOf(member: MemberId): NodeBody | undefined
}

export interface Delivery {
  readonly from: MemberId
  readonly message: Message
}

interface Unconfirmed {
  readonly envelope: Envelope
  readonly dueAt: Millis
}

/** These go from one member to many, or from many to one. Their order does not matter. */
const requests: ReadonlySet<Message['type']> = new Set([
  'place-request',
  'stop-request',
  'permit-request',
  'aggregate',
  'shard-sync',
] as const)
const answers: ReadonlySet<Message['type']> = new Set([
  'place-response',
  'permit-response',
  'shard-ack',
] as const)

/** A dead member on the route delays a request by this time. */
const receiptMs = 500

export class Forwarder {
  readonly #init: ForwarderInit
  #sequence: number
  /** By sequence, the oldest first. */
  readonly #unconfirmed = new SparseMap<number, Unconfirmed>()
  /** The senders and sequences of the latest envelopes, the oldest first. */
  readonly #received = new SparseSet<string>()
  /** The envelopes that have arrived in this step and need a receipt. */
  readonly #toConfirm = new SparseSet<Envelope>()

  constructor(init: ForwarderInit) {
    this.#init = init
    this.#sequence = init.epoch.value * numbersPerEpoch + init.epoch.salt
  }

  get deadline(): Millis | undefined {
    return this.#unconfirmed.size === 0 ? undefined : this.#unconfirmed.values().next().value!.dueAt
  }

  /** Sends the envelopes without a receipt directly. */
  onDeadline(now: Millis, out: EffectSink): void {
    for (const { envelope, dueAt } of this.#unconfirmed.values()) {
      if (dueAt > now) return
      this.#unconfirmed.delete(envelope.sequence)
      out.push({ type: 'send', to: envelope.route.at(-1)!, message: envelope })
    }
  }

  /** Hands on the effects of a step. Messages that can avoid a dial go in envelopes, and receipts are added. */
  emit(effects: readonly Effect[], now: Millis, sink: EffectSink): void {
    for (const effect of effects) {
      const envelope = effect.type === 'send' && this.#wrap(effect.to, effect.message, now)
      sink.push(envelope ? toFirstHop(envelope) : effect)
    }
    if (this.#toConfirm.size === 0) return
    for (const request of this.#toConfirm) sink.push(toFirstHop(this.#receiptFor(request)))
  }

  /** Forwards the envelope, or returns its message if that is new and for this member. */
  receive(from: MemberId, envelope: Envelope, out: EffectSink): Delivery | Rejection | undefined {
    const { route } = envelope
    const at = route.indexOf(this.#init.self)
    if (at < 1 || (from !== route[at - 1] && from !== route[0]))
      return { from, reason: 'malformed', detail: 'the route of a forwarded message' }
    const to = route[at + 1]
    if (to === undefined) return this.#open(from, envelope)
    if (this.#isUsable(to)) out.push({ type: 'send', to, message: envelope })
    return undefined
  }

  #open(from: MemberId, envelope: Envelope): Delivery | Rejection | undefined {
    const { route, sequence, confirms, body, signature } = envelope
    const sender = route[0]!
    // Anybody can make a key. A sender that is not known as a member has to pass a handshake.
    if (from !== sender && !this.#init.membership.census.isAlive(sender)) return undefined
    if (!this.#init.seal.verify(sender, signedBytesOfEnvelope(envelope), signature))
      return { from, reason: 'wrong-signature', detail: 'a forwarded message' }
    if (!this.#noteReceived(`${sender} ${sequence}`)) return undefined
    if (confirms !== undefined) this.#onReceipt(sender, confirms)
    else if (from !== sender) this.#toConfirm.add(envelope)
    return body && deliveryOf(sender, body)
  }

  #onReceipt(from: MemberId, sequence: number): void {
    if (this.#unconfirmed.get(sequence)?.envelope.route.at(-1) === from)
      this.#unconfirmed.delete(sequence)
  }

  /** Returns false for a copy. */
  #noteReceived(name: string): boolean {
    if (this.#received.has(name)) return false
    this.#received.add(name)
    if (this.#received.size > limits.envelopesRemembered) {
      const [oldest] = this.#received
      this.#received.delete(oldest!)
    }
    return true
  }

  /** Undefined if the message is to be sent directly. */
  #wrap(to: MemberId, message: Message, now: Millis): Envelope | undefined {
    if (answers.has(message.type)) return this.#wrapAnswer(to, message)
    if (!requests.has(message.type) || this.#unconfirmed.size >= limits.envelopesUnconfirmed) return
    const route = this.#routeTo(to)
    const body = route && bodyOf(message)
    if (route === undefined || body === undefined) return undefined
    const envelope = this.#signed({ route, body })
    this.#unconfirmed.set(envelope.sequence, { envelope, dueAt: now + receiptMs })
    return envelope
  }

  #wrapAnswer(to: MemberId, message: Message): Envelope | undefined {
    const request = [...this.#toConfirm].find(({ route }) => route[0] === to)
    const body = request && bodyOf(message)
    return request && body && this.#receiptFor(request, body)
  }

  #receiptFor(request: Envelope, body?: Uint8Array): Envelope {
    this.#toConfirm.delete(request)
    const route = request.route.toReversed()
    return this.#signed({ route, confirms: request.sequence, ...(body && { body }) })
  }

  #signed(fields: Pick<Envelope, 'route' | 'confirms' | 'body'>): Envelope {
    this.#sequence += 1
    const unsigned = { type: 'forward', sequence: this.#sequence, ...fields } as const
    return { ...unsigned, signature: this.#init.seal.sign(signedBytesOfEnvelope(unsigned)) }
  }

  #routeTo(to: MemberId): MemberId[] | undefined {
    const { self, membership, nodeOf } = this.#init
    const { links, around } = membership.parts
    if (to === self || links.has(to) || around.neighbours().includes(to)) return undefined
    if (!this.#isUsable(self) || !this.#isUsable(to)) return undefined
    // A detour through another site can take longer than a handshake.
    const sites = [siteOf(nodeOf(self)), siteOf(nodeOf(to))]
    const unlinked = around.neighbours().filter((member) => !links.has(member))
    return findRoute(self, to, {
      neighboursOf: (member) => around.near(member),
      mayForward: (member) =>
        this.#isUsable(member) &&
        sites.includes(siteOf(nodeOf(member))) &&
        !unlinked.includes(member),
    })
  }

  #isUsable(member: MemberId): boolean {
    const { membership, nodeOf } = this.#init
    return nodeOf(member)?.forwards === true && membership.stateOf(member) === 'alive'
  }
}

function toFirstHop(envelope: Envelope): Effect {
  return { type: 'send', to: envelope.route[1]!, message: envelope }
}

function deliveryOf(from: MemberId, body: Uint8Array): Delivery | Rejection {
  const decoded = decodeBody(body)
  if (!decoded.ok) return { from, reason: decoded.reason, detail: decoded.detail }
  const message = decoded.value
  if (requests.has(message.type) || answers.has(message.type)) return { from, message }
  return { from, reason: 'malformed', detail: `a forwarded ${message.type}` }
}
