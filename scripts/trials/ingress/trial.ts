/** The ingress with real proxies, a real authority, and under load. */
import { tryAcme, tryLife } from './agents.ts'
import { results, say } from './bed.ts'
import { tryLoad } from './load.ts'
import { tryProxies } from './proxies.ts'

const { ONLY: only = '', RATE: rate = '100' } = process.env

/** `minutes` is how long the load lasts at least, with each of the two proxies. */
export async function tryIngress(minutes: number): Promise<boolean> {
  const parts: { [name: string]: () => Promise<void> } = { configs: tryProxies }
  for (const proxy of ['built-in', 'haproxy']) {
    parts[`life ${proxy}`] = () => tryLife(proxy)
    parts[`acme ${proxy}`] = () => tryAcme(proxy)
    parts[`load ${proxy}`] = () => tryLoad(proxy, minutes, Number(rate))
  }
  for (const [name, part] of Object.entries(parts)) if (new RegExp(only).test(name)) await part()
  say(`${results.filter(Boolean).length} of ${results.length} passed`)
  // The server of gRPC would keep this process.
  setTimeout(() => process.exit(), 1000).unref()
  return results.length > 0 && results.every(Boolean)
}
