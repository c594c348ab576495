/**
 * Resolves the name in a join address to all its IP addresses. One name is often given to a whole cluster, and then
 * one of its addresses is our own. An agent that dials by name might reach only itself, again and again.
 */
import { lookup } from 'node:dns/promises'
import { within } from '../../../base/within.ts'
import { toDial, toMultiaddr } from './address.ts'
import { timing } from './timing.ts'

/** Addresses that are dialled at the same time. One that answers is enough, and the next round takes others. */
export const addressesMax = 8

/** Resolves with multiaddrs. */
export async function resolveAll(address: string): Promise<string[]> {
  const target = toDial(address)
  const [, kind, name, transport, port, ...rest] = target.split('/')
  const family = { dns: 0, dns4: 4, dns6: 6 }[kind ?? '']
  if (family === undefined || transport !== 'tcp') return [target]
  const found = await within(lookup(name!, { all: true, family }), timing.dialAddressMs, noAnswer)
  const hosts = [...new Set(found.map((each) => each.address))]
  return hosts.map((host) => [toMultiaddr({ host, port: Number(port) }), ...rest].join('/'))
}

/** The system itself may wait half a minute for a DNS server that does not answer. */
function noAnswer(): never {
  throw Object.assign(new Error('the DNS does not answer'), { code: 'EAI_AGAIN' })
}

/** As many as are dialled at the same time, in random order. */
export function sampled(addresses: readonly string[]): string[] {
  return shuffled(addresses).slice(0, addressesMax)
}

export function shuffled<T>(items: readonly T[]): T[] {
  return items
    .map((item) => ({ item, key: Math.random() }))
    .sort((a, b) => a.key - b.key)
    .map(({ item }) => item)
}
