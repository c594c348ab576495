/** Opens one new connection to a target. */
import { Resolver } from 'node:dns/promises'
import { type Knocked, knock } from '../../../cluster/network/knock.ts'
import type { Target } from '../rules/facts.ts'

/** The kernel asks again after a second, so one lost packet does not look like a firewall. */
export const knockMs = 2500

export async function probe(target: Target): Promise<Knocked> {
  if (target.kind !== 'dns') return await knock(target, knockMs)
  return (await isAnswered('starling', target.host, knockMs)) ? 'open' : 'silent'
}

/** Any answer counts, also that there is no such name. Without a server, those of the machine are asked. */
export async function isAnswered(
  name: string,
  server?: string,
  limitMs = 2 * knockMs,
): Promise<boolean> {
  const resolver = new Resolver({ timeout: 1000, tries: 2 })
  if (server !== undefined) resolver.setServers([server])
  const timer = setTimeout(() => resolver.cancel(), limitMs)
  const code = await resolver.resolve4(name).then(
    () => '',
    (error: NodeJS.ErrnoException) => error.code ?? '',
  )
  clearTimeout(timer)
  return !['ETIMEOUT', 'ECONNREFUSED', 'ECANCELLED'].includes(code)
}
