/** Sends and receives broadcasts with gossipsub, on one topic. */
import { type GossipsubOpts, type Message, TopicValidatorResult } from '@chainsafe/libp2p-gossipsub'
import type { PeerId, Stream } from '@libp2p/interface'
import { limits } from '../../../protocol/base/limits.ts'
import type { GossipMesh } from '../../../protocol/membership/gossip-mesh.ts'
import { meshOptions } from './gossip-options.ts'
import type { Node } from './libp2p.ts'
import type { Peers } from './peers/peers.ts'
import type { Counters } from './wire/counters.ts'

/** Parts of gossipsub that are missing in its type. */
interface GossipsubInternals {
  readonly opts: Partial<GossipsubOpts>
  publish(topic: string, bytes: Uint8Array): Promise<{ readonly recipients: readonly unknown[] }>
  pipePeerReadStream(peer: PeerId, inbound: InboundStream): Promise<void>
  handleReceivedRpc(peer: PeerId, rpc: { readonly messages: readonly unknown[] }): Promise<void>
}

interface InboundStream {
  readonly rawStream: Stream
  source: AsyncIterable<Frame>
}

interface Frame {
  readonly byteLength: number
}

interface GossipInit {
  readonly node: Node
  readonly topic: string
  readonly counters: Counters
  readonly peers: Peers
  onGossip(bytes: Uint8Array): void
}

export class Gossip {
  readonly #init: GossipInit
  #turnAt: number | undefined

  constructor(init: GossipInit) {
    this.#init = init
    const { pubsub } = init.node.services
    this.#guardStreams()
    pubsub.topicValidators.set(init.topic, (_, message) => this.#validate(message))
    pubsub.addEventListener('message', ({ detail }) => {
      this.#init.counters.gossipReceived++
      init.onGossip(detail.data)
    })
  }

  start(): void {
    this.#init.node.services.pubsub.subscribe(this.#init.topic)
  }

  /** Gossipsub reads these options at each heartbeat, so they can be changed at any time. */
  setMesh(mesh: GossipMesh): void {
    Object.assign(this.#internals.opts, meshOptions(mesh))
  }

  publish(bytes: Uint8Array): void {
    if (bytes.length > limits.broadcastBytes) {
      this.#init.counters.drop('too-large')
      return
    }
    this.#init.counters.published++
    this.#internals.publish(this.#init.topic, bytes).then(
      ({ recipients }) => {
        this.#init.counters.publishedCopies += recipients.length
      },
      () => this.#init.counters.drop('publish-failed'),
    )
  }

  #guardStreams(): void {
    const internals = this.#internals
    const read = internals.pipePeerReadStream
    internals.pipePeerReadStream = (peer, inbound) => {
      inbound.source = this.#allowed(peer, inbound.rawStream, inbound.source)
      return read.call(internals, peer, inbound)
    }
    const handle = internals.handleReceivedRpc
    internals.handleReceivedRpc = (peer, rpc) => {
      // A frame has up to 256 broadcasts. The next frames pay for those that were too many.
      this.#init.peers.of(peer.toString()).gossipItems.charge(rpc.messages.length, this.#now())
      return handle.call(internals, peer, rpc)
    }
  }

  /** Leaves out the frames that are beyond the member's allowance, before they are decoded. */
  async *#allowed(peer: PeerId, stream: Stream, frames: AsyncIterable<Frame>) {
    const { gossipItems, gossipBytes } = this.#init.peers.of(peer.toString())
    try {
      for await (const frame of frames) {
        const now = this.#now()
        if (gossipItems.take(1, now) && gossipBytes.take(frame.byteLength, now)) yield frame
        else this.#init.counters.drop('over-allowance')
      }
    } catch (error) {
      // Gossipsub would only close its own half, and the member could go on sending.
      stream.abort(error as Error)
      throw error
    }
  }

  /**
   * Gossipsub handles all that has come without letting anything else run. So the time stands still for a turn of the
   * event loop, or a slow machine would refill an allowance as fast as it is used, and the turn would never end.
   */
  #now(): number {
    if (this.#turnAt === undefined)
      setImmediate(() => {
        this.#turnAt = undefined
      })
    this.#turnAt ??= performance.now()
    return this.#turnAt
  }

  get #internals(): GossipsubInternals {
    return this.#init.node.services.pubsub as unknown as GossipsubInternals
  }

  #validate(message: Message): TopicValidatorResult {
    if (message.data.length <= limits.broadcastBytes) return TopicValidatorResult.Accept
    this.#init.counters.drop('too-large')
    return TopicValidatorResult.Reject
  }
}
