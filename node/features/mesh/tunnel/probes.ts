/**
 * Datagrams between the mesh addresses of two nodes. They test a path, and tell each end where the other one sees it.
 * They travel inside the tunnel, so WireGuard has authenticated their source.
 */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { boolean, natural, optional, text } from '../../../../protocol/base/schema.ts'
import { nodeAddressIn, parseAddress } from '../../../../protocol/records/mesh-range.ts'
import type { Unwritten } from '../../../base/json/shapes.ts'
import { having, readJson } from '../../../base/json/shapes.ts'
import { within } from '../../../base/within.ts'
import { isEndpoint } from './endpoint.ts'
import type { Peers } from './peers.ts'
import type { Setup } from './plan.ts'

export type Probe = Unwritten<typeof probeSchema>

const probeSchema = having({
  id: natural,
  isAnswer: boolean(),
  /** The sender is about to try a direct path. NATs let that through only if the receiver tries too. */
  punches: optional(boolean()),
  /** Where the sender sees the receiver's WireGuard. */
  sees: optional(text({ max: 64 })),
  /** Where other nodes see the sender's. */
  isSeenAt: optional(text({ max: 64 })),
})

export type ProbeNews = Pick<Probe, 'sees' | 'isSeenAt'>

export interface ProbeHooks {
  newsFor(member: MemberId): ProbeNews
  onProbe(member: MemberId, probe: Probe): void
}

export interface ProbeOptions {
  readonly waitMs: number
  readonly punches?: boolean
  /** It is not repeated. */
  readonly isSingle?: boolean
  /** It is as large as the MTU allows. */
  readonly isFull?: boolean
}

const headersBytes = 28
const repeatMs = 250

/** Returns undefined for anything that is not a probe. */
export function decodeProbe(bytes: Buffer): Probe | undefined {
  const probe = readJson(bytes.toString(), probeSchema)
  const endpoints = [probe?.sees, probe?.isSeenAt]
  return endpoints.every((each) => each === undefined || isEndpoint(each)) ? probe : undefined
}

export class Probes {
  readonly #setup: Setup
  readonly #peers: Peers
  readonly #hooks: ProbeHooks
  readonly #awaited = new Map<number, { member: MemberId; onAnswer(): void }>()
  #socket: Socket | undefined
  #lastId = 0

  constructor(setup: Setup, peers: Peers, hooks: ProbeHooks) {
    this.#setup = setup
    this.#peers = peers
    this.#hooks = hooks
  }

  /** The mesh address must be there. */
  async open(): Promise<void> {
    if (this.#socket !== undefined) return
    const socket = createSocket('udp4', (bytes, sender) => this.#onDatagram(bytes, sender))
    socket.bind(this.#setup.relayPort, nodeAddressIn(this.#setup.block))
    await once(socket, 'listening').catch((error) => {
      socket.close()
      throw error
    })
    this.#socket = socket.on('error', () => undefined)
  }

  close(): void {
    this.#socket?.close()
    this.#socket = undefined
  }

  /** Repeats a probe until one is answered. Resolves with its round-trip time, or with undefined after the wait. */
  async ask(
    member: MemberId,
    { waitMs, punches, isSingle, isFull }: ProbeOptions,
  ): Promise<number | undefined> {
    const answered = Promise.withResolvers<number>()
    const ids: number[] = []
    const send = (): void => {
      const id = ++this.#lastId
      const sentAt = performance.now()
      ids.push(id)
      this.#awaited.set(id, {
        member,
        onAnswer: () => answered.resolve(performance.now() - sentAt),
      })
      this.#send(member, { id, isAnswer: false, punches }, isFull)
    }
    send()
    const timer = isSingle ? undefined : setInterval(send, Math.min(repeatMs, waitMs / 4))
    try {
      return await within(answered.promise, waitMs, () => undefined)
    } finally {
      clearInterval(timer)
      for (const id of ids) this.#awaited.delete(id)
    }
  }

  #send(member: MemberId, probe: Probe, isFull = false): void {
    const peer = this.#peers.get(member)
    if (peer === undefined) return
    const json = JSON.stringify({ ...probe, ...this.#hooks.newsFor(member) })
    const padded = isFull ? json.padEnd(this.#setup.mtu - headersBytes) : json
    this.#socket?.send(padded, peer.relayPort, nodeAddressIn(peer.block))
  }

  #onDatagram(bytes: Buffer, sender: RemoteInfo): void {
    const member = this.#peers.withAddress(parseAddress(sender.address) ?? 0)
    // A task of that node could send from its address, but not from this port.
    if (member === undefined || this.#peers.get(member)!.relayPort !== sender.port) return
    const probe = decodeProbe(bytes)
    if (probe === undefined) return
    const awaited = this.#awaited.get(probe.id)
    if (!probe.isAnswer) this.#send(member, { id: probe.id, isAnswer: true })
    else if (awaited?.member === member) awaited.onAnswer()
    this.#hooks.onProbe(member, probe)
  }
}
