/**
 * The names process: it serves the names and addresses of services on this machine. The first agent starts it, and it
 * goes on if that agent crashes, so that tasks still reach each other. The next agent finds it by its socket. The
 * argument is the range of the addresses.
 */

import { rangeOf } from '../../../protocol/discovery/address-range.ts'
import { attempt } from '../../base/attempt.ts'
import { proxyGroup } from '../../base/proxied.ts'
import { Activation } from './activation.ts'
import { footprintOf } from './footprint.ts'
import { NamesServer } from './names-server.ts'
import { AlreadyServed, openServiceNetwork } from './service-network.ts'
import { Predecessor } from './succession.ts'

// A signal for the agent's whole group is not for this process, which outlives the agent.
for (const signal of ['SIGINT', 'SIGHUP'] as const) process.on(signal, () => undefined)
process.stderr.on('error', () => undefined)
// A user namespace may lack the group. Network policies on other nodes then deny this proxy.
attempt(() => process.setgid?.(proxyGroup))

async function serve(): Promise<void> {
  const predecessor = Predecessor.find()
  const activation = Activation.find()
  const footprint = footprintOf(rangeOf({ serviceCidr: process.argv[2] }))
  const network = (predecessor ?? activation)?.network ?? (await openServiceNetwork(footprint))
  const server = new NamesServer(footprint, network, predecessor, activation)
  process.once('SIGTERM', () => server.end())
  await server.open()
}

serve().catch((error) => {
  if (error instanceof AlreadyServed) process.exit(0)
  process.stderr.write(`${(error as Error).message}\n`)
  process.exit(1)
})
