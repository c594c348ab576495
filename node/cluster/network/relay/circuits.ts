/**
 * Circuits: connections between two members that a third one relays. The handshakes and the encryption run from end to
 * end inside them, as on TCP.
 *
 * This is the only file that uses @libp2p/circuit-relay-v2, and only agents that take part in a circuit load it. The
 * library's search for relays is not used, because the node records name them.
 */
import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import type { Connection, PeerId, Stream, Transport } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { relayLimits } from '../../../base/limits.ts'
import type { Node } from '../libp2p.ts'
import type { Counters } from '../wire/counters.ts'
import { timing } from '../wire/timing.ts'

export interface CircuitsInit {
  readonly node: Node
  readonly counters: Counters
  /** False if the operator has turned relaying off. */
  readonly mayRelay: boolean
  /** Returns the best connection to the member that is no circuit. */
  directTo(member: MemberId): Connection | undefined
}

/** Parts of the library that are missing in its types. */
interface Server extends ReturnType<ReturnType<typeof circuitRelayServer>> {
  onHop(stream: Stream, connection: Connection): Promise<void>
  handleConnect(hop: { stream: { unwrap(): Stream } }, options: object): Promise<void>
  stopHop(stop: object, options: object): Promise<Stream | undefined>
}

interface Client extends Transport {
  onStop(stream: Stream, connection: Connection): Promise<void>
  readonly reservationStore: {
    start(): void
    addRelay(relay: PeerId, type: 'configured'): Promise<unknown>
    cancelReservations(): void
  }
}

export class Circuits {
  readonly #init: CircuitsInit
  readonly #server: Server
  readonly #client: Client
  /** The streams on which members have asked this relay for something. A circuit keeps its stream open. */
  #hops = 0

  constructor(init: CircuitsInit) {
    this.#init = init
    const components = this.#components()
    this.#server = circuitRelayServer({
      hopTimeout: timing.handshakeMs,
      reservations: {
        // By default a circuit ends after two minutes or 128 KiB.
        applyDefaultLimit: false,
        // The library also counts members that are gone, so the gater below has the limit.
        maxReservations: Number.POSITIVE_INFINITY,
        reservationTtl: timing.reservationMs,
      },
    })(components) as Server
    this.#client = circuitRelayTransport({
      reservationConcurrency: relayLimits.candidates,
      reservationCompletionTimeout: timing.reserveMs,
    })(components) as Client
    this.#client.reservationStore.start()
    this.#limitBuffers()
  }

  /** Asks the member at the other end to relay for this one. Rejects if it declines. */
  async reserve({ remotePeer }: Connection): Promise<void> {
    const { reservationStore } = this.#client
    // The library would renew by the wall clock, which may be wrong. So it must forget, and our caller renews.
    await reservationStore.addRelay(remotePeer, 'configured')
    reservationStore.cancelReservations()
  }

  /** This agent must have a direct connection to the relay. */
  dial(relay: MemberId, member: MemberId, signal: AbortSignal): Promise<Connection> {
    const { upgrader } = this.#init.node.services.internals.components
    const address = multiaddr(`/p2p/${relay}/p2p-circuit/p2p/${member}`)
    return this.#client.dial(address, { signal, upgrader })
  }

  /** A member asks this relay for a reservation or a circuit. */
  async onHop(stream: Stream, connection: Connection): Promise<void> {
    if (this.#hops >= relayLimits.circuits) {
      this.#init.counters.drop('relay-full')
      return stream.abort(new Error('too many circuits'))
    }
    if (stream.status !== 'open') return
    this.#hops++
    stream.addEventListener('close', () => this.#hops--, { once: true })
    await this.#server.onHop(stream, connection)
  }

  /** A relay brings a circuit from another member. */
  onStop(stream: Stream, connection: Connection): Promise<void> {
    return this.#client.onStop(stream, connection)
  }

  /** The library takes a member's oldest connection, which may be a dead one or a circuit. So it is shown only one. */
  #components() {
    const { node, directTo } = this.#init
    const { components } = node.services.internals
    const getConnections = (peer: PeerId) => [directTo(peer.toString()) ?? []].flat()
    const replaced = {
      connectionManager: {
        getConnections,
        openConnection: async (peer: PeerId) =>
          getConnections(peer)[0] ?? Promise.reject(new Error('the relay is not linked')),
      },
      connectionGater: { denyInboundRelayReservation: (peer: PeerId) => !this.#hasRoomFor(peer) },
      // It would add the address of each relay to our own, where older agents would take it for ours.
      transportManager: { listen: async () => undefined },
      // It would tag relays, so that libp2p dials them again by itself.
      peerStore: { merge: async () => undefined },
    }
    return Object.setPrototypeOf(replaced, components)
  }

  #hasRoomFor(peer: PeerId): boolean {
    const { mayRelay, directTo, counters } = this.#init
    if (!mayRelay) return false
    const others = [...this.#server.reservations.keys()].filter(
      (each) => !each.equals(peer) && directTo(each.toString()) !== undefined,
    )
    if (others.length < relayLimits.reservations) return true
    counters.drop('relay-full')
    return false
  }

  /** The library reads from one end however slow the other is. The two streams meet by the options of their request. */
  #limitBuffers(): void {
    const server = this.#server
    const { handleConnect, stopHop } = server
    const sources = new WeakMap<object, Stream>()
    const targets = new WeakMap<object, Stream>()
    server.stopHop = async (stop, options) => {
      const target = await stopHop.call(server, stop, options)
      if (target !== undefined) targets.set(options, target)
      return target
    }
    server.handleConnect = async (hop, options) => {
      const { unwrap } = hop.stream
      hop.stream.unwrap = () => {
        const source = unwrap()
        sources.set(options, source)
        return source
      }
      await handleConnect.call(server, hop, options)
      const [source, target] = [sources.get(options), targets.get(options)]
      if (source === undefined || target === undefined) return
      this.#limitBuffer(source, target)
      this.#limitBuffer(target, source)
    }
  }

  /** Agents stay below the limit, because each stream inside a circuit has its own flow control. */
  #limitBuffer(from: Stream, to: Stream): void {
    let held = 0
    const send = to.send.bind(to)
    to.send = (data) => {
      held -= data.byteLength
      return send(data)
    }
    from.addEventListener('message', ({ data }) => {
      held += data.byteLength
      if (held <= relayLimits.circuitBufferBytes) return
      this.#init.counters.drop('relay-full')
      for (const each of [from, to]) each.abort(new Error('the other end reads too slowly'))
    })
  }
}
