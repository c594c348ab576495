/**
 * Host ports that a slot has to get by their numbers: fixed ones, which the job names, and stable ones. A stable
 * port has the number that the slot's last allocation had. So only the first allocation of a slot gets any free
 * port. An hour after the end of an allocation its record is forgotten, but a volume remembers the numbers. Agents
 * of one machine share its ports. Where a new instance could only go to one of them, the old one stops first.
 */
import type { MemberId } from '../../base/id.ts'
import { type AllocationBody, isLive } from '../../records/allocation.ts'
import { fixedPorts, type JobSpec, stablePortNames } from '../../records/job/job.ts'
import { isCurrent } from '../job/job.ts'
import type { Inventory } from './inventory.ts'
import type { Placed } from './placed.ts'
import { ofSlot } from './placed-list.ts'

/**
 * Returns the numbers of the slot's stable ports, by name. `allocations` are those of the job, by slot and age.
 * `remembered` is what the slot's volumes know.
 */
export function stablePorts(
  spec: JobSpec,
  slot: number,
  allocations: readonly Placed[],
  remembered: AllocationBody['ports'] = {},
): AllocationBody['ports'] {
  const names = stablePortNames(spec)
  if (names.length === 0) return {}
  const last = ofSlot(allocations, slot).flatMap(({ body }) => Object.entries(body.ports))
  const known = [...Object.entries(remembered), ...last]
  return Object.fromEntries(known.filter(([name]) => names.includes(name)))
}

export function numberedPorts(
  spec: JobSpec,
  slot: number,
  allocations: readonly Placed[],
): number[] {
  return [...fixedPorts(spec), ...Object.values(stablePorts(spec, slot, allocations))]
}

/** A fixed port of the job that another job keeps on the node. One that an update is about to free does not count. */
export function portOfOtherJob(
  spec: JobSpec,
  member: MemberId,
  inventory: Pick<Inventory, 'allocationsOn' | 'job'>,
): number | undefined {
  const keeps = ({ body }: Placed, port: number): boolean => {
    if (body.job === spec.id || !isLive(body.state)) return false
    const other = Object.values(body.ports).includes(port) ? inventory.job(body.job) : undefined
    return other !== undefined && (isCurrent(other, body) || fixedPorts(other.spec).includes(port))
  }
  return fixedPorts(spec).find((port) =>
    inventory.allocationsOn(member).some((each) => keeps(each, port)),
  )
}
