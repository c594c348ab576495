/** Decides which allocations are sharded. Those that a node outside the job needs for a decision stay on all nodes. */

import type { Config } from '../base/config.ts'
import type { Job } from '../placement/job/job.ts'
import { isStrict } from '../placement/job/strict.ts'
import { isReadByOthers } from '../placement/neighbours/relations.ts'
import type { Placement } from '../placement/placement.ts'
import type { AllocationBody } from '../records/allocation.ts'
import { hasAlertCheck, hasServiceCheck } from '../records/job/check.ts'
import { durationMs } from '../records/job/duration.ts'
import { handoffTaskOf } from '../records/job/handoff.ts'
import { fixedPorts, slotResources, stablePortNames } from '../records/job/job.ts'
import type { Resources } from '../records/job/resources.ts'
import { kinds } from '../records/kinds.ts'
import { instancePrefix, servicePrefix } from '../records/service-documents.ts'

/** Preemption and rebalancing read the allocations of all jobs. */
export function readsAllAllocations({ inventory, steward }: Placement): boolean {
  const { isPreempting, isLending } = steward.scarcity.rules
  return isPreempting || isLending || inventory.rebalance.isActive
}

/** Whether a change of this record, which is no job's, may change `canShardJob`. */
export function concernsPolicy(key: string): boolean {
  if (!kinds.document.isKindOf(key)) return kinds.quota.isKindOf(key)
  const [name] = kinds.document.idsOf(key)
  return name.startsWith(servicePrefix) || name.startsWith(instancePrefix)
}

export function canShardJob(job: Job, placement: Placement, config: Config): boolean {
  const { id, spec } = job
  // A finished batch slot, a lease and the use of a volume must outlive all holders.
  if (spec.type !== 'service' || isStrict(spec) || spec.volumes?.length) return false
  // The host of an instance that is removed waits for the higher ones.
  if (handoffTaskOf(spec) !== undefined) return false
  // Summaries lack alerts, and any node may have to send them.
  if (spec.tasks.some(hasAlertCheck) || spec.tasks.some(hasServiceCheck)) return false
  // Capacity reports have neither ports nor devices.
  if (fixedPorts(spec).length + stablePortNames(spec).length > 0) return false
  if (hasDevices(slotResources(spec))) return false
  // The first compares whole nodes. The second keeps voters from retiring an absent node.
  if (spec.onHeal === 'best-score' || durationMs(spec.lostAfter) >= config.memberRetentionMs)
    return false
  // Every node opens ports and writes firewall rules for these instances, before a client asks for them.
  if (spec.slotAddresses || placement.inventory.written.servicesOf(id).length > 0) return false
  if (isReadByOthers(job, placement.inventory)) return false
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
