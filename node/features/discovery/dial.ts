/** Connects the proxy to an instance. */
import { lookup } from 'node:dns/promises'
import { isIP, type Socket } from 'node:net'
import { connectWithin } from '../../base/connect.ts'
import { proxySource } from '../../base/proxied.ts'
import type { Instance } from './table.ts'

const connectTimeoutMs = 1000

/** Resolves with a socket that is paused, or with undefined if nobody answers in time. */
export async function dial({
  host,
  port,
}: Pick<Instance, 'host' | 'port'>): Promise<Socket | undefined> {
  const address =
    isIP(host) === 0
      ? await lookup(host).then(
          (found) => found.address,
          () => '',
        )
      : host
  // There is no second address from which an API on this one could tell who asks.
  if (address === '' || address === '::1' || address.startsWith('::ffff:')) return undefined
  const source = address.startsWith('127.') && { localAddress: proxySource }
  return new Promise((resolve) => {
    const options = { host: address, port, noDelay: true, allowHalfOpen: true, ...source }
    const socket = connectWithin(options, connectTimeoutMs)
    socket.once('connect', () => resolve(socket.pause()))
    socket.once('error', () => socket.destroy())
    socket.once('close', () => resolve(undefined))
  })
}
