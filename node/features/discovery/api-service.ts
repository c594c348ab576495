/** The API as a service, so that tasks reach it at an address that stays. */
import { apiInstances } from './dns/records.ts'
import type { NamedService, NameTable } from './table.ts'

/**
 * Connections go to the agent of the same node. While that does not answer, they go to others, as far as these listen
 * for other machines.
 */
export function apiService({ self, api, nodes }: Pick<NameTable, 'self' | 'api' | 'nodes'>) {
  if (api === undefined) return []
  const spares = apiInstances(nodes)
    .filter(({ node }) => node !== self)
    .map((instance) => ({ ...instance, isSpare: true }))
  const ports = Object.entries(api.ports).map(([port, own]) => [port, [...own, ...spares]])
  return [{ ...api, ports: Object.fromEntries(ports) } as NamedService]
}
