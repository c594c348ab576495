/** Lets an agent wait for the last writes of earlier commands, before it gets the first request of this one. */
import type { IncomingMessage } from 'node:http'
import { clusterHeader } from '../http/cluster-header.ts'
import { readTokenHeader } from '../http/read-token-header.ts'
import type { Ask } from './client.ts'
import { readAll } from './request-failures.ts'
import type { CachedWrites } from './write-cache.ts'

/** Every token may read it, and it costs little. */
export const probe: Ask = { path: '/v1/whoami' }

/**
 * Resolves with true if the agent has waited in vain. That is no error, because the write may be lost with its node.
 * A read token names objects, so it goes only to an agent of its own cluster.
 */
export async function lacksEarlierWrite(
  writes: CachedWrites,
  send: (ask: Ask) => Promise<IncomingMessage>,
): Promise<boolean> {
  const first = await send(probe)
  await readAll(first)
  for (const { cluster, readToken } of writes) {
    if (cluster !== first.headers[clusterHeader]) continue
    const answer = await send({ ...probe, headers: { [readTokenHeader]: readToken } })
    await readAll(answer)
    if (answer.statusCode === 503) return true
  }
  return false
}
