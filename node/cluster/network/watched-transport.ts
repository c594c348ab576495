/**
 * Wraps a transport to count failed handshakes, and to report strangers. libp2p only logs them
 * and closes the socket. All handshakes go through the upgrader that the transport is given, so that is wrapped
 * too.
 */
import {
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
  const watch = <O extends { upgrader: Upgrader }>(options: O): O => ({
    ...options,
    upgrader: watchedUpgrader(options.upgrader, counters, onHandshake),
  })
  return (components) => {
    const transport = create(components)
    return {
      [transportSymbol]: true,
      [Symbol.toStringTag]: 'starling/watched-transport',
      dial: (address, options) => transport.dial(address, watch(options)),
      createListener: (options) => transport.createListener(watch(options)),
      listenFilter: (addresses) => transport.listenFilter(addresses),
      dialFilter: (addresses) => transport.dialFilter(addresses),
    }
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
