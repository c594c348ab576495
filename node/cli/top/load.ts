/** What nodes, jobs and allocations use, with the greatest use of CPU first. */

import type { Host } from '../../api/host-usage.ts'
import type { Node } from '../../api/nodes.ts'
import type { Usage, Use } from '../../api/usage.ts'
import { type Amounts, sumAmounts, sumLimits } from '../../base/amounts.ts'

export interface Load {
  readonly nodes: readonly (Amounts & {
    readonly node: string
    readonly capacity: Amounts
    readonly host?: Pick<Host, 'now' | 'total'> | undefined
  })[]
  readonly jobs: readonly (Amounts & {
    readonly job: string
    readonly instances: number
    readonly asked: Amounts
    readonly memoryLimit?: number | undefined
  })[]
  readonly allocations: readonly Use[]
  readonly missing: Usage['missing']
}

export function loadOf(
  nodes: readonly Node[],
  { items, missing }: Usage,
  hosts: readonly Host[] = [],
): Load {
  const hostOf = new Map(hosts.map(({ nodeId, now, total }) => [nodeId, { now, total }]))
  const jobs = [...Map.groupBy(items, ({ job }) => job)].map(([job, all]) => ({
    job,
    instances: all.length,
    ...sumAmounts(all),
    asked: sumAmounts(all.map(({ asked }) => asked)),
    memoryLimit: sumLimits(all.map(({ memoryLimit }) => memoryLimit)),
  }))
  const present = nodes
    .filter(({ state }) => state === 'alive')
    .map(({ id, name: node, used, capacity }) => ({
      node,
      ...amountsOf(used),
      capacity,
      host: hostOf.get(id),
    }))
  return {
    nodes: present.sort(byUse),
    jobs: jobs.sort(byUse),
    allocations: [...items].sort(byUse),
    missing,
  }
}

function amountsOf({ cpu, memory }: Amounts): Amounts {
  return { cpu, memory }
}

function byUse(a: Amounts, b: Amounts): number {
  return b.cpu - a.cpu || b.memory - a.memory
}
