/** Decides which allocations are sharded. Those that a node outside the job needs for a decision stay on all nodes. */
import type { Config } from '../base/config.ts'
import type { Job } from '../placement/job/job.ts'
import { isStrict } from '../placement/job/strict.ts'
import type { Placement } from '../placement/placement.ts'
import type { AllocationBody } from '../records/allocation.ts'
import { durationMs } from '../records/job/duration.ts'
import { fixedPorts, slotResources, stablePortNames } from '../records/job/job.ts'
import type { Resources } from '../records/job/resources.ts'

/** Preemption, rebalancing and the mesh read the allocations of all jobs. */
export function readsAllAllocations({ inventory, steward }: Placement): boolean {
  const { isPreempting, isLending } = steward.scarcity.rules
  if (isPreempting || isLending) return true
  return inventory.rebalance.isActive || inventory.mesh.setting !== undefined
}

export function canShardJob({ id, spec }: Job, placement: Placement, config: Config): boolean {
  // A finished batch slot, a lease and the use of a volume must outlive all holders.
  if (spec.type !== 'service' || isStrict(spec) || spec.volumes?.length) return false
  // Capacity reports have neither ports nor devices.
  if (fixedPorts(spec).length + stablePortNames(spec).length > 0) return false
  if (hasDevices(slotResources(spec))) return false
  // The first compares whole nodes. The second keeps voters from retiring an absent node.
  if (spec.onHeal === 'best-score' || durationMs(spec.lostAfter) >= config.memberRetentionMs)
    return false
  const [dependent] = placement.inventory.dependentsOf(id)
  return dependent === undefined && placement.steward.scarcity.rules.quotasOf(id).length === 0
}

/** An allocation may be of an earlier version, which needed more than the job does now. */
export function canShardAllocation(body: AllocationBody): boolean {
  if (body.isStrict || body.volumes !== undefined || body.tries !== undefined) return false
  return !hasDevices(body.resources) && (body.reservation ?? body.reserved) === undefined
}

function hasDevices({ gpu, devices }: Resources): boolean {
  return gpu > 0 || devices !== undefined
}
