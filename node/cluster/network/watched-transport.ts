/**
 * Wraps a transport to count failed handshakes, and to report strangers. libp2p only logs them
 * and closes the socket. All handshakes go through the upgrader that the transport is given, so that is wrapped
 * too.
 */
import {
  type Connection,
  type CreateListenerOptions,
  type DialTransportOptions,
  type Listener,
  type MultiaddrConnection,
  type Transport,
  transportSymbol,
  type Upgrader,
  type UpgraderOptions,
} from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Counters, DropReason } from './wire/counters.ts'
import { Refusal, type Stranger } from './wire/refusal.ts'

/** `stranger` is undefined if the other side has proved that it knows the cluster's key. */
export type OnHandshake = (
  address: Multiaddr,
  stranger: Stranger | undefined,
  direction: 'inbound' | 'outbound',
) => void

export function watched<Components>(
  create: (components: Components) => Transport,
  counters: Counters,
  onHandshake: OnHandshake = () => {},
): (components: Components) => Transport {
  return (components) => new WatchedTransport(create(components), counters, onHandshake)
}

class WatchedTransport implements Transport {
  readonly [transportSymbol] = true as const
  readonly [Symbol.toStringTag] = 'starling/watched-transport'
  readonly #transport: Transport
  readonly #counters: Counters
  readonly #onHandshake: OnHandshake

  constructor(transport: Transport, counters: Counters, onHandshake: OnHandshake) {
    this.#transport = transport
    this.#counters = counters
    this.#onHandshake = onHandshake
  }

  dial(address: Multiaddr, options: DialTransportOptions): Promise<Connection> {
    const upgrader = watchedUpgrader(options.upgrader, this.#counters, this.#onHandshake)
    return this.#transport.dial(address, { ...options, upgrader })
  }

  createListener(options: CreateListenerOptions): Listener {
    const upgrader = watchedUpgrader(options.upgrader, this.#counters, this.#onHandshake)
    return this.#transport.createListener({ ...options, upgrader })
  }

  listenFilter(addresses: Multiaddr[]): Multiaddr[] {
    return this.#transport.listenFilter(addresses)
  }

  dialFilter(addresses: Multiaddr[]): Multiaddr[] {
    return this.#transport.dialFilter(addresses)
  }
}

function watchedUpgrader(
  upgrader: Upgrader,
  counters: Counters,
  onHandshake: OnHandshake,
): Upgrader {
  const count =
    ({ remoteAddr, direction }: MultiaddrConnection) =>
    (error: unknown): never => {
      if (error instanceof Refusal) onHandshake(remoteAddr, error.stranger, direction)
      const reason = reasonOf(error)
      if (reason !== undefined) counters.drop(reason)
      throw error
    }
  const tell = <Made>(connection: MultiaddrConnection, upgraded: Promise<Made>): Promise<Made> =>
    upgraded.then((made) => {
      onHandshake(connection.remoteAddr, undefined, connection.direction)
      return made
    }, count(connection))
  return {
    upgradeInbound: (connection: MultiaddrConnection, options: UpgraderOptions) =>
      tell(connection, upgrader.upgradeInbound(connection, options)),
    upgradeOutbound: (connection: MultiaddrConnection, options: UpgraderOptions) =>
      tell(connection, upgrader.upgradeOutbound(connection, options)),
    createInboundAbortSignal: (signal) => upgrader.createInboundAbortSignal(signal),
    getStreamMuxers: () => upgrader.getStreamMuxers(),
    getConnectionEncrypters: () => upgrader.getConnectionEncrypters(),
  }
}

/** Returns undefined for what is no refusal: our own stop, and an address that turns out to be our own. */
function reasonOf(error: unknown): DropReason | undefined {
  if (error instanceof Refusal && error.stranger === 'ourselves') return undefined
  const { name, message } = error instanceof Error ? error : { name: '', message: '' }
  if (name === 'ConnectionDeniedError') return 'connection-limit'
  if (name === 'AbortError' || message === 'Can not dial self') return undefined
  return 'handshake-refused'
}
