/** What slots take of a quota. GPUs are counted in thousandths, so that shares of one add up. */
import { wholeGpu } from '../../records/job/device-amounts.ts'
import {
  type Dimension,
  dimensions,
  gpuMilliOf,
  type Resources,
} from '../../records/job/resources.ts'
import type { Quota } from '../../records/quota.ts'

export const measures = ['cpu', 'memory', 'disk', 'gpu', 'instances'] as const
export type Measure = (typeof measures)[number]
export type Use = { readonly [measure in Measure]: number }
type Amounts = NonNullable<Quota['limit']>

export const noUse: Use = { cpu: 0, memory: 0, disk: 0, gpu: 0, instances: 0 }

export function useOf(resources: Resources): Use {
  const { cpu, memory, disk } = resources
  return { cpu, memory, disk, gpu: gpuMilliOf(resources), instances: 1 }
}

function combined(a: Use, b: Use, combine: (a: number, b: number) => number): Use {
  return {
    cpu: combine(a.cpu, b.cpu),
    memory: combine(a.memory, b.memory),
    disk: combine(a.disk, b.disk),
    gpu: combine(a.gpu, b.gpu),
    instances: combine(a.instances, b.instances),
  }
}

export function plus(a: Use, b: Use, times = 1): Use {
  return combined(a, b, (x, y) => x + times * y)
}

export function most(a: Use, b: Use): Use {
  return combined(a, b, Math.max)
}

export function least(a: Use, b: Use): Use {
  return combined(a, b, Math.min)
}

/** What `need` has more of than `held`. */
export function growthOf(need: Use, held: Use): Use {
  return combined(need, held, (x, y) => Math.max(0, x - y))
}

export function isNone(use: Use): boolean {
  return measures.every((each) => use[each] === 0)
}

/** In the units in which people write a quota. */
export function shownUse(use: Use): Use {
  return { ...use, gpu: use.gpu / wholeGpu }
}

/** Returns the first measure that grows, and is then beyond the limit. */
export function excessOf(growth: Use, limit: Amounts, held = noUse): Measure | undefined {
  const after = shownUse(plus(held, growth))
  return measures.find((each) => growth[each] > 0 && after[each] > (limit[each] ?? Infinity))
}

const lent: readonly Dimension[] = dimensions

/** What a node lacks for a slot. If the sums are enough, its GPUs are in pieces or it lacks a device. */
export function lackingFor(need: Resources, free: Resources): readonly Dimension[] {
  const missing = growthOf(useOf(need), useOf(free))
  const lacking = lent.filter((each) => missing[each] > 0)
  if (lacking.length > 0) return lacking
  return gpuMilliOf(need) > 0 ? ['gpu'] : lent
}

/**
 * How much a folder has borrowed, as in Dominant Resource Fairness (Ghodsi et al., NSDI 2011): the largest part of the
 * cluster that it has beyond its share, of any of these resources, divided by its weight.
 */
export function borrowedOf(
  use: Use,
  { share, weight = 1 }: Quota,
  cluster: Use,
  counted = lent,
): number {
  const [has, all] = [shownUse(use), shownUse(cluster)]
  let largest = 0
  for (const each of counted) {
    const own = share === undefined ? 0 : (share[each] ?? Infinity)
    if (all[each] > 0) largest = Math.max(largest, (has[each] - own) / all[each])
  }
  return largest / weight
}
