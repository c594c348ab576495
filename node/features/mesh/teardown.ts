/**
 * Takes a node off the mesh when its agent ends with its tasks. It goes by the names in the kernel, so it also finds
 * what earlier processes have left. Another node, or the same one in another network namespace, is not touched.
 */
import type { MemberId } from '../../../protocol/base/id.ts'
import { succeeds } from '../../base/attempt.ts'
import { run } from '../../base/run.ts'
import { releaseNode } from '../discovery/dismiss.ts'
import { iptables } from '../host-state/iptables.ts'
import { removeTable } from '../host-state/nftables.ts'
import { exceptionsFor } from '../network-policy/host-items.ts'
import { digestOf, Names } from '../network-policy/names.ts'
import { namespaceAddresses, removeNamespace } from '../network-policy/namespaces.ts'
import { tableName } from './tunnel/firewall.ts'
import { removeRoutes } from './tunnel/routing.ts'

/** Ends the tunnel and the links to relays, which use the node's keys. The firewall stays. */
export async function disconnect(self: MemberId): Promise<void> {
  await releaseNode(digestOf(self, 6))
  await succeeds(run(['ip', 'link', 'delete', new Names(self).tunnel]))
}

/** The tasks must have ended. */
export async function removeHostState(self: MemberId): Promise<void> {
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
  const wanted = exceptionsFor(names, undefined)
  await iptables.reconcile({
    before: undefined,
    wanted,
    topics: new Set(),
    repaired: () => undefined,
  })
}
