/**
 * The knock of the failure detector: whether the process of a silent member still runs. A wrong yes delays a failover,
 * so an accepted connection is not enough. This machine may have the same address, and a proxy or a process that is
 * exiting accepts a connection and then closes it.
 */
import { succeeds } from '../../base/attempt.ts'
import { connectWithin, socketTimer } from '../../base/connect.ts'
import { type HostPort, listenedOn } from './wire/address.ts'
import { addressesMax, distinctAddresses, localHosts } from './wire/distinct-addresses.ts'
import { timing } from './wire/timing.ts'

/** `addresses` are the member's multiaddrs, and `own` is where this agent listens. Never rejects. */
export async function isRunning(addresses: readonly string[], own: HostPort): Promise<boolean> {
  const tried = distinctAddresses(listenedOn(addresses), own, localHosts()).slice(0, addressesMax)
  return await succeeds(Promise.any(tried.map(holdConnection)))
}

/** Resolves when the other side sends something or keeps the connection open. */
function holdConnection({ host, port }: HostPort): Promise<void> {
  return new Promise<void>((resolve, reject) => {
    const socket = connectWithin({ host, port }, timing.knockMs)
    const accept = (): void => {
      resolve()
      socket.destroy()
    }
    socket.once('connect', () => socketTimer(socket, timing.knockHoldMs, accept))
    socket.once('data', accept)
    for (const event of ['end', 'error', 'close'])
      socket.on(event, () => reject(new Error('no process holds the connection')))
  })
}
