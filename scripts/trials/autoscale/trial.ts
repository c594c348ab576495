/** Autoscaling with real agents, requests, programs and machines. */
import { results, say, step } from '../ingress/bed.ts'
import { tryLoad } from './load.ts'
import { tryKubectl, tryPools, trySources } from './others.ts'

const { ONLY: only = '' } = process.env

export async function tryAutoscale(): Promise<boolean> {
  const parts: { [name: string]: () => Promise<void> } = {
    'load built-in': () => tryLoad('built-in'),
    'load haproxy': () => tryLoad('haproxy'),
    'load address': () => tryLoad('address'),
    kubectl: tryKubectl,
    sources: trySources,
    pools: tryPools,
  }
  for (const [name, part] of Object.entries(parts))
    if (new RegExp(only).test(name)) await step(name, part)
  say(`${results.filter(Boolean).length} of ${results.length} passed`)
  return results.length > 0 && results.every(Boolean)
}
