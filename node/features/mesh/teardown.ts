/**
 * Takes a node off the mesh when its agent ends with its tasks. It goes by the names in the kernel, so it also finds
 * what earlier processes have left. Another node, or the same one in another network namespace, is not touched.
 */
import { readdirSync } from 'node:fs'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Context } from '../../api/feature.ts'
import { succeeds } from '../../base/attempt.ts'
import { run } from '../../base/run.ts'
import { within } from '../../base/within.ts'
import { releaseNode } from '../discovery/dismiss.ts'
import { enginePorts } from '../host-state/engine-ports.ts'
import { iptables } from '../host-state/iptables.ts'
import type { Topic } from '../host-state/item.ts'
import { removeTable } from '../host-state/nftables.ts'
import { enginePortsOf, exceptionsFor } from '../network-policy/host-items.ts'
import { digestOf, Names } from '../network-policy/names.ts'
import { namespaceAddresses, removeNamespace } from '../network-policy/namespaces.ts'
import { tableName } from './tunnel/firewall.ts'
import { removeRoutes } from './tunnel/routing.ts'

type Owner = Pick<Context, 'self' | 'runtimes' | 'logger'>

const linksDirectory = '/proc/sys/net/ipv4/conf'
/** An engine that hangs must not keep an agent from exiting. */
const engineMs = 20_000

/** Ends the tunnel and the links to relays, which use the node's keys. The firewall stays. */
export async function disconnect(self: MemberId): Promise<void> {
  await releaseNode(digestOf(self, 6))
  await succeeds(run(['ip', 'link', 'delete', new Names(self).tunnel]))
}

/** The tasks must have ended. `block` is the node's part of the mesh range. */
export async function removeHostState(context: Owner, block: string | undefined): Promise<void> {
  const { self } = context
  const names = new Names(self)
  await disconnect(self)
  // All network namespaces of the machine share these names, but only ours has the link.
  for (const address of namespaceAddresses(names))
    if (await succeeds(run(['ip', 'link', 'show', names.linkOf(address)])))
      await removeNamespace(names, address)
  removeTable(names.table)
  removeTable(tableName(digestOf(self, 6)))
  // Routes do not tell whose they are.
  const tables = await run(['nft', 'list', 'tables']).catch(() => undefined)
  if (tables?.includes(tableName('')) === false) removeRoutes(names.tunnel)
  const pass = { before: undefined, topics: new Set<Topic>(), repaired: () => undefined }
  await iptables.reconcile({ ...pass, wanted: exceptionsFor(names, undefined) })
  if (block !== undefined)
    await enginePorts.reconcile({ ...pass, wanted: enginePortsOf([], block) })
  await removeBridges(context, names)
}

/** An engine that has missed its pings may only be busy, so it is asked if the kernel has a bridge. */
async function removeBridges({ runtimes, logger }: Owner, { links }: Names): Promise<void> {
  const hasBridge = readdirSync(linksDirectory).some((name) => name.startsWith(`${links}-`))
  if (runtimes.engine === undefined || !(hasBridge || runtimes.kinds().includes('docker'))) return
  const removal = runtimes.engine.removeBridges([]).catch((error: Error) => error.message)
  const failure = await within(removal, engineMs, () => 'the container engine does not answer')
  if (failure !== undefined) logger.warn(`the containers' bridge was not removed: ${failure}`)
}
