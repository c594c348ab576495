/**
 * How much of a node's free GPU capacity nobody can use. This is the measure of "Beware of Fragmentation" (Weng et al.,
 * USENIX ATC 2023), over the kinds of GPU slots that the jobs of the cluster have. If a kind does not fit on the node
 * at all, none of the free capacity is of use to it. If it fits, the capacity on devices with too little room is of no
 * use. The measure is the mean over all kinds. A slot that is placed where the measure grows least keeps GPUs usable.
 * It is an integer in thousandths of a device, so that all members compute the same.
 *
 * Slots take whole GPUs or a share of one (devices.ts).
 */
import { wholeGpu } from '../../records/job/device-amounts.ts'
import { gpuMilliOf, type Resources } from '../../records/job/resources.ts'
import { type FreeGpus, freeGpusOf } from './devices.ts'

/** One kind of GPU slot, and how many slots of the cluster's jobs are of that kind. */
export interface GpuKind {
  readonly cpu: number
  /** Thousandths. */
  readonly gpu: number
  readonly slots: number
}

/**
 * By how much the useless GPU capacity of the node grows with the slot, in thousandths of a device. It is negative if
 * the slot takes what is of use to few others. The slot has to fit. A share is taken from the device where it does
 * least harm.
 */
export function fragmentationGrowth(
  need: Resources,
  free: Resources,
  kinds: readonly GpuKind[],
): number {
  const slots = kinds.reduce((sum, kind) => sum + kind.slots, 0)
  if (slots === 0 || free.gpu === 0) return 0
  const gpus = freeGpusOf(free)
  let least = Number.POSITIVE_INFINITY
  for (const left of leftAfter(gpuMilliOf(need), gpus))
    least = Math.min(least, useless(free.cpu - need.cpu, left, kinds))
  return Math.floor((least - useless(free.cpu, gpus, kinds)) / slots)
}

/** The useless capacity in thousandths × slots. */
function useless(cpu: number, { whole, parts }: FreeGpus, kinds: readonly GpuKind[]): number {
  const inWhole = Math.max(0, whole) * wholeGpu
  let total = inWhole
  for (const left of parts) total += left
  if (total === 0) return 0
  let sum = 0
  for (const kind of kinds) {
    let fits = kind.gpu <= inWhole
    let below = 0
    for (const left of parts)
      if (left >= kind.gpu) fits = true
      else below += left
    sum += (fits && kind.cpu <= cpu ? below : total) * kind.slots
  }
  return sum
}

/** What would be left of the GPUs. There is one case for each GPU that a share could be taken from. */
function leftAfter(need: number, { whole, parts }: FreeGpus): FreeGpus[] {
  if (need % wholeGpu === 0) return [{ whole: whole - need / wholeGpu, parts }]
  const cases = parts.flatMap((left, at) =>
    left >= need && parts.indexOf(left) === at ? { whole, parts: parts.with(at, left - need) } : [],
  )
  return whole > 0 ? [...cases, { whole: whole - 1, parts: [...parts, wholeGpu - need] }] : cases
}
