/**
 * Measures the round-trip time of a connection by asking for a protocol that nobody has. Agents of all releases decline
 * at once. libp2p's ping is not used, because a connection allows only one at a time, and others need it.
 */
import type { Connection } from '@libp2p/interface'
import { timing } from '../wire/timing.ts'

/** Resolves with the milliseconds, which are also left in `connection.rtt`. The better of two tries counts. */
export async function measureLatency(connection: Connection): Promise<number> {
  const signal = AbortSignal.timeout(timing.dialAddressMs)
  const ms = Math.min(await roundTrip(connection, signal), await roundTrip(connection, signal))
  connection.rtt = Math.round(10 * ms) / 10
  return connection.rtt
}

async function roundTrip(connection: Connection, signal: AbortSignal): Promise<number> {
  const sentAt = performance.now()
  await connection.newStream('/starling/1/none', { signal }).catch((error: Error) => {
    if (error.name !== 'UnsupportedProtocolError') throw error
  })
  return performance.now() - sentAt
}
