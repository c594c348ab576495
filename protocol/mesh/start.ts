/** Tunnels come first: instances get mesh addresses only when the nodes that may call them can reach those. */
import type { MemberId } from '../base/id.ts'
import type { Inventory } from '../placement/state/inventory.ts'
import { listsUnended } from '../records/kept.ts'
import { kinds } from '../records/kinds.ts'
import { lacksFor } from '../records/mesh.ts'
import type { Replica } from '../replication/replica.ts'
import { useOn } from './use.ts'

/**
 * Whether the start of the mesh waits for this member, which is present. It waits for each node that can run the mesh,
 * because even one without tasks may serve the ingress. A node that cannot run it holds it up only while it has tasks.
 */
export function isAwaited(member: MemberId, inventory: Inventory, replica: Replica): boolean {
  const { mesh } = inventory
  const { setting } = mesh
  if (setting === undefined || mesh.isRevoked(member)) return false
  if (mesh.servedBlockOf(member) !== undefined) return false
  const node = inventory.node(member)
  if (node === undefined) return true
  if (lacksFor(node.mesh, setting.tunnel).length === 0 && !node.lacksBlock) return true
  const { meshed, plain } = useOn(inventory.allocationsOn(member))
  const list = kinds.kept.read(replica.value(kinds.kept.key(member)) ?? null)
  return !setting.isForced && (meshed + plain > 0 || listsUnended(list))
}
