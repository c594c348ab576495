/** Counts the allocations that have a mesh address, and those that have a plain one. */
import type { MemberId } from '../base/id.ts'
import { remembered } from '../base/remembered.ts'
import type { MeshUse } from '../contract/mesh.ts'
import type { Inventory } from '../placement/state/inventory.ts'
import type { Placed } from '../placement/state/placed.ts'
import { isEnded } from '../records/allocation.ts'

/** The inventory replaces the list of a member when it changes, so each list is counted once. */
export const useOn = remembered((allocations: readonly Placed[]): MeshUse => {
  const running = allocations.filter(({ body }) => !isEnded(body.state))
  const meshed = running.filter(({ body }) => body.host !== undefined).length
  return { meshed, plain: running.length - meshed }
})

/** `mayRun` says whether the allocations of a member count. */
export function meshUse(inventory: Inventory, mayRun: (member: MemberId) => boolean): MeshUse {
  const total = { meshed: 0, plain: 0 }
  for (const member of inventory.hostIds().filter(mayRun)) {
    const { meshed, plain } = useOn(inventory.allocationsOn(member))
    total.meshed += meshed
    total.plain += plain
  }
  return total
}
