/**
 * Tells which candidate is the best for a slot. The lowest score wins. All numbers are integers, so every member that
 * explains a placement computes the same.
 *
 * The base is a balanced best fit. Let Δ be the share of a node's capacity that stays free. The score is
 *
 * |Δcpu − Δmem| + (Δcpu + Δmem) / 10
 *
 * It prefers a full node to an empty one, and avoids nodes where much of one resource is left and nothing of the other.
 * In a cluster that fills up with slots of mixed sizes, the first slot was refused at 96 %. With the sum of the
 * leftovers alone it is 59 %, and with the least loaded node first 84 %.
 *
 * The job's other slots count more, as higher digits of the same number. The first of these is an even spread over an
 * attribute. For services, the next is to have few slots of a job on one node. A failure of the slot on a node counts
 * as much as one more slot in its part of a spread.
 *
 * If any job uses GPUs, the slot should leave as little GPU capacity useless as possible (see fragmentation.ts). That
 * holds for slots without GPUs, too, since they take CPU that free GPUs need. With the tasks of a real GPU cluster, 5 %
 * of the GPUs stay unallocated. With the fit alone it is 12 %, and with the central scheduler that the measure comes
 * from 5 %.
 */
import type { MemberId } from '../../base/id.ts'
import { clamp, mulDiv } from '../../base/integer.ts'
import { limits } from '../../base/limits.ts'
import { wholeGpu } from '../../records/job/device-amounts.ts'
import { gpuMilliOf, type Resources } from '../../records/job/resources.ts'
import { attributeOf } from './attribute.ts'
import type { Candidate, SlotRequirements } from './feasibility.ts'
import { fragmentationGrowth } from './fragmentation.ts'
import type { Occupancy } from './occupancy.ts'

/** One whole capacity. */
const one = 2 ** 16
/** A node with free GPUs is kept for slots that need them, unless it fits better by half a capacity. */
export const idleDevices = 2 ** 15
/** The weight of a thousandth of a device. So a tenth of a device counts as much as a whole capacity of fit. */
const growthUnit = 20
/** Six devices. Together with the offset and at most 1.7 × one / 2^5 of fit, the sum stays below 2^18. */
const growthMax = 2 ** 17 - 2 ** 13
const fitInGrowth = 2 ** 5
/** One more slot of the job on the same node outweighs any fit, which is at most 1.2 × one + idleDevices < 2^18. */
const sameNode = 2 ** 18
/** An affinity with a weight of 100 outweighs 1.5 slots on the same node. */
const affinityUnit = 2 ** 12
/** A spread outweighs 10,000 slots on one node and 16 affinities. Four spreads of 10,000 slots stay below 2^49. */
const sameValue = 2 ** 33

/** The candidate has to be able to take the slot. `failures` says how often the slot has failed there. */
export function scoreOf(
  requirements: SlotRequirements,
  candidate: Candidate,
  occupancy: Occupancy,
  failures = 0,
): number {
  const { member } = candidate
  const preferred =
    spreadOf(requirements, candidate, occupancy) + affinityOf(requirements, candidate)
  return (
    fitOf(requirements, candidate) +
    penaltyOf(requirements, member, occupancy, failures) +
    preferred
  )
}

/** What the job's other slots on the member add to its score, and the slot's failures there. */
export function penaltyOf(
  { spec }: SlotRequirements,
  member: MemberId,
  occupancy: Occupancy,
  failures: number,
): number {
  const crowd = spec.type === 'batch' ? 0 : sameNode * occupancy.on(member)
  return crowd + sameValue * failures
}

function fitOf(requirements: SlotRequirements, candidate: Candidate): number {
  const { node, free } = candidate
  const { need, gpuKinds } = requirements
  if (node === undefined) return one
  const { capacity } = node
  const cpu = free.cpu - need.cpu
  const memory = free.memory - need.memory
  const hasGpus = gpuMilliOf(free) > 0
  const idle = hasGpus && gpuMilliOf(need) === 0 ? idleDevices : 0
  const balanced = fitOfLeft(cpu, capacity.cpu, memory, capacity.memory)
  if (gpuKinds.length === 0) return balanced + idle
  const fit = hasGpus ? meanLeft(free, need, capacity) : balanced
  return growthOf(requirements, candidate) + Math.floor((fit + idle) / fitInGrowth)
}

function meanLeft(free: Resources, need: Resources, capacity: Resources): number {
  const left = (name: 'cpu' | 'memory'): number => leftover(free[name] - need[name], capacity[name])
  const gpu = leftover(gpuMilliOf(free) - gpuMilliOf(need), capacity.gpu * wholeGpu)
  return Math.floor((left('cpu') + left('memory') + gpu) / 3)
}

/** Never negative, although fragmentation can shrink. */
function growthOf({ need, gpuKinds }: SlotRequirements, candidate: Candidate): number {
  const growth = growthUnit * fragmentationGrowth(need, candidate.free, gpuKinds)
  return clamp(growth, -growthMax, growthMax) + growthMax
}

/** Both numbers are leftovers in 1/2^16 of a capacity. */
export function balancedFit(cpu: number, memory: number): number {
  return Math.abs(cpu - memory) + Math.floor((cpu + memory) / 10)
}

/** `cpu` and `memory` are what stays free. */
export function fitOfLeft(
  cpu: number,
  cpuCapacity: number,
  memory: number,
  memoryCapacity: number,
): number {
  return balancedFit(leftover(cpu, cpuCapacity), leftover(memory, memoryCapacity))
}

function leftover(amount: number, capacity: number): number {
  return capacity === 0 ? 0 : mulDiv(Math.max(0, amount), one, capacity)
}

/** The part of the score that depends on where other instances are. */
export function spreadOf(
  { spec, neighbours }: SlotRequirements,
  { member, node }: Pick<Candidate, 'member' | 'node'>,
  occupancy: Occupancy,
): number {
  if (node === undefined) return 0
  let sum = sameNode * (neighbours?.penaltyOf(member, occupancy) ?? 0)
  for (const { attribute } of spec.spread) {
    const value = attributeOf(attribute, member, node)
    // A node without the attribute belongs to no group. It is taken only if no group has room.
    sum += sameValue * (value === undefined ? limits.slotsPerJob : occupancy.at(attribute, value))
  }
  return sum
}

export function affinityOf(
  { spec }: SlotRequirements,
  { member, node }: Pick<Candidate, 'member' | 'node'>,
): number {
  if (node === undefined) return 0
  let sum = 0
  for (const { attribute, value, weight } of spec.affinities)
    if (attributeOf(attribute, member, node) === value) sum -= affinityUnit * weight
  return sum
}
