/** Measures the round-trip time of a connection, with the ping that agents of all releases answer. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { Connection } from '@libp2p/interface'
import { pingProtocol } from '../wire/cluster.ts'
import { timing } from '../wire/timing.ts'

/** libp2p allows one ping at a time on a connection, so callers share it. */
const pending = new WeakMap<Connection, Promise<number>>()

/** Resolves with the milliseconds, which are also left in `connection.rtt`. */
export function measureLatency(connection: Connection): Promise<number> {
  const measured =
    pending.get(connection) ?? ping(connection).finally(() => pending.delete(connection))
  pending.set(connection, measured)
  return measured
}

async function ping(connection: Connection): Promise<number> {
  const signal = AbortSignal.timeout(timing.dialAddressMs)
  const stream = await connection.newStream(pingProtocol, { signal })
  try {
    const sentAt = performance.now()
    stream.send(randomBytes(32))
    await once(stream, 'message', { signal })
    connection.rtt = Math.round(10 * (performance.now() - sentAt)) / 10
    return connection.rtt
  } finally {
    stream.abort(new Error('measured'))
  }
}
