/** The mesh as this member knows it. */

import type { Millis } from '../base/id.ts'
import type { MeshViews } from '../contract/mesh.ts'
import type { Membership } from '../membership/membership.ts'
import { isAwaited } from '../mesh/start.ts'
import { meshUse } from '../mesh/use.ts'
import type { Placement } from '../placement/placement.ts'
import type { Placed } from '../placement/state/placed.ts'
import { isComingUp, isEnded } from '../records/allocation.ts'
import { durationMs } from '../records/job/duration.ts'
import type { Replica } from '../replication/replica.ts'

interface Sources {
  readonly membership: Membership
  readonly placement: Placement
  readonly replica: Replica
  readonly time: () => Millis
}

export function viewMesh({ membership, placement, replica, time }: Sources): MeshViews {
  const { inventory } = placement
  const { mesh } = inventory
  const isOutdated = (placed: Placed): boolean => {
    const job = isEnded(placed.body.state) ? undefined : inventory.job(placed.body.job)
    return job !== undefined && inventory.networking.isOutdated(job, placed)
  }
  const isStarting = ({ body }: Placed): boolean => {
    const spec = body.healthy ? undefined : inventory.job(body.job)?.spec
    if (spec === undefined || spec.type === 'batch') return false
    return isComingUp(body, durationMs(spec.update.healthyDeadline), time())
  }
  const present = (): Placed[] =>
    (mesh.setting === undefined ? [] : membership.census.present()).flatMap((member) =>
      inventory.allocationsOn(member),
    )
  return {
    meshSetting: () => mesh.setting,
    isMeshReady: () => mesh.isReady,
    blockOf: (member) => mesh.blockOf(member),
    holderOf(block) {
      const member = mesh.winnerOf(block)?.member
      return member !== undefined && mesh.blockOf(member) === block ? member : undefined
    },
    hostOf: (allocation) => mesh.hostOf(allocation),
    meshUse: () => meshUse(inventory, (member) => membership.stateOf(member), time()),
    meshAwaits: () =>
      mesh.setting?.isOn && !mesh.isReady
        ? membership.census.present().filter((member) => isAwaited(member, inventory, replica))
        : [],
    meshOutdated: () =>
      present()
        .filter(isOutdated)
        .map(({ body }) => body),
    meshStarting: () => present().filter(isStarting).length,
  }
}
