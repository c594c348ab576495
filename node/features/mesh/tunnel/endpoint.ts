/** Endpoints come from other nodes, and go into the arguments of `wg`. */
import { isIP } from 'node:net'
import { canonical } from '../../../cluster/machine/interfaces.ts'
import { formatHostPort, parseHostPort } from '../../../cluster/network/wire/address.ts'

/** It must be an IP address with a port, in its usual form. Loopback addresses belong to the relay. */
export function isEndpoint(endpoint: string): boolean {
  const { host = '', port = 0 } = parseHostPort(endpoint) ?? {}
  if (isIP(host) === 0 || port === 0 || /^127\.|^::|%/.test(host)) return false
  return endpoint === formatHostPort({ host: canonical(host), port })
}
