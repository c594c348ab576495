/** Counts the allocations that have a mesh address, and those that have a plain one. */
import type { MemberId, Millis } from '../base/id.ts'
import { isPresent, type MemberState } from '../base/member-state.ts'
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

/**
 * The tasks of an agent that restarts still run. Those of a node that is down do not count. With shards the counts are
 * lower bounds, but after `mesh off` each node that still uses the mesh counts at least once.
 */
export function meshUse(
  inventory: Inventory,
  stateOf: (member: MemberId) => MemberState | undefined,
  time: Millis,
): MeshUse {
  const mayRun = (member: MemberId): boolean =>
    isPresent(stateOf(member)) || (inventory.node(member)?.awayUntil ?? 0) > time
  const total = { meshed: 0, plain: 0 }
  const stillUses = (member: MemberId): boolean => inventory.node(member)?.usesMeshInShards === true
  const flagged = new Set(
    inventory.mesh.setting?.isOn === false ? inventory.nodeIds().filter(stillUses) : [],
  )
  for (const member of new Set([...inventory.hostIds(), ...flagged])) {
    if (!mayRun(member)) continue
    const { meshed, plain } = useOn(inventory.allocationsOn(member))
    total.meshed += Math.max(meshed, flagged.has(member) ? 1 : 0)
    total.plain += plain
  }
  return total
}
