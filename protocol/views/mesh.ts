/** The mesh as this member knows it. */
import type { MemberId, Millis } from '../base/id.ts'
import { isPresent } from '../base/member-state.ts'
import type { MeshViews } from '../contract/mesh.ts'
import type { Membership } from '../membership/membership.ts'
import { meshUse } from '../mesh/use.ts'
import type { Placement } from '../placement/placement.ts'

interface Sources {
  readonly membership: Membership
  readonly placement: Placement
  readonly time: () => Millis
}

export function viewMesh({ membership, placement, time }: Sources): MeshViews {
  const { inventory } = placement
  const { mesh } = inventory
  const mayRun = (member: MemberId): boolean =>
    isPresent(membership.stateOf(member)) || (inventory.node(member)?.awayUntil ?? 0) > time()
  return {
    meshSetting: () => mesh.setting,
    isMeshReady: () => mesh.isReady,
    blockOf: (member) => mesh.blockOf(member),
    holderOf(block) {
      const member = mesh.winnerOf(block)?.member
      return member !== undefined && mesh.blockOf(member) === block ? member : undefined
    },
    hostOf: (allocation) => mesh.hostOf(allocation),
    meshUse: () => meshUse(inventory, mayRun),
  }
}
