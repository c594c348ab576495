/** The number of nodes below which no placement exists. It needs no simulation. */
import type { SizingQuestion } from '../../protocol/contract/sizing.ts'
import { requirementsOf } from '../../protocol/placement/fit/feasibility.ts'
import type { JobSpec } from '../../protocol/records/job/job.ts'
import { add, dimensions, noResources } from '../../protocol/records/job/resources.ts'
import { domainCount } from './cluster.ts'
import { isTiedToNode, pinnedNodes, standInsFor } from './stand-ins.ts'

interface Demand {
  readonly count: number
  readonly size: number
}

export function minNodesFor(question: SizingQuestion): number {
  const jobs = standInsFor(question.jobs)
  const services = jobs.filter(({ type }) => type === 'service')
  const onEachNode = jobs
    .filter(({ type, constraints }) => type === 'system' && constraints.length === 0)
    .reduce((sum, job) => add(sum, requirementsOf(job).need), noResources)
  const nodesFor = (some: readonly JobSpec[]): number => {
    const byResource = dimensions.map((each) =>
      nodesToPack(
        some.map((job) => ({ count: job.count, size: requirementsOf(job).need[each] })),
        question.machine.capacity[each] - onEachNode[each],
      ),
    )
    return Math.ceil(Math.max(...byResource, ...some.map((job) => job.count / maxPerNode(job))))
  }
  const survivors = nodesFor(services.filter((job) => !isTiedToNode(job)))
  const survivingDomains = Math.max(1, domainCount(question, survivors + 1) - 1)
  const lost = Math.ceil(survivors / survivingDomains)
  return Math.max(2, survivors + lost, nodesFor(services), pinnedNodes(question.jobs).length)
}

/** An instance that fits no node is left out, because the simulation explains that better. */
function nodesToPack(demands: readonly Demand[], room: number): number {
  const fitting = demands.filter(({ size }) => size > 0 && size <= room)
  let [instances, total, nodes] = [0, 0, 0]
  for (const { count, size } of fitting.sort((a, b) => b.size - a.size)) {
    instances += count
    total += count * size
    // All instances so far have at least this size.
    nodes = Math.max(nodes, total / room, instances / Math.floor(room / size))
  }
  return nodes
}

function maxPerNode({ constraints }: JobSpec): number {
  const limits = constraints
    .filter(({ attribute }) => attribute.startsWith('node.'))
    .flatMap(({ operator, value }) => {
      if (operator === 'unique') return 1
      return operator === 'max-per' ? Number(value) : []
    })
  return Math.min(...limits)
}
