/** Finds the smallest cluster on which all instances run again after the loss, with every seed. */
import type { SizingQuestion } from '../../protocol/contract/sizing.ts'
import { requirementsOf } from '../../protocol/placement/fit/feasibility.ts'
import { add, noResources, type Resources } from '../../protocol/records/job/resources.ts'
import { sizingLimits as limits } from '../base/limits.ts'
import { shareOf, survivorCount } from './cluster.ts'
import { minNodesFor } from './lower-bound.ts'
import { isTiedToNode, standInsFor } from './stand-ins.ts'
import type { Shortage, Trial, TrialResult } from './trial.ts'

/** The worst outcome of the seeds on one size. */
export interface SizeResult {
  readonly nodes: number
  /** The share of the survivors' scarcest resource that the jobs reserve. */
  readonly load: number
  readonly failedSeeds: number
  readonly recoveryMs: number | null
  readonly shortage: Shortage | null
}

export interface Sizing {
  /** Null if no size survives the loss. */
  readonly nodes: number | null
  readonly sizes: readonly SizeResult[]
  readonly keepsQuorum: boolean
  /** Jobs whose instances wait for a lost node, because of a volume or a constraint. */
  readonly tiedJobs: readonly string[]
  /** Batch jobs, for which no capacity is planned. */
  readonly ignoredJobs: readonly string[]
  /** No smaller cluster has room. If this is beyond the limit, no size is simulated. */
  readonly minNodes: number
}

export type RunTrials = (trials: readonly Trial[]) => Promise<readonly TrialResult[]>

export async function findSize(question: SizingQuestion, runTrials: RunTrials): Promise<Sizing> {
  const sizes = new Map<number, SizeResult>()
  const missingOn = async (nodes: number): Promise<number> => {
    if (nodes < 2) return Number.POSITIVE_INFINITY
    if (!sizes.has(nodes)) {
      const trials = Array.from({ length: question.seeds }, (_, seed) => ({ nodes, seed }))
      sizes.set(nodes, worstOf(question, nodes, await runTrials(trials)))
    }
    return sizes.get(nodes)!.shortage?.instances ?? 0
  }
  const minNodes = minNodesFor(question)
  const nodes = minNodes > limits.nodes ? null : await search(question, minNodes, missingOn)
  const { jobs } = question
  return {
    nodes,
    sizes: [...sizes.values()].sort((a, b) => a.nodes - b.nodes),
    keepsQuorum: nodes !== null && 2 * survivorCount(question, nodes) > nodes,
    tiedJobs: jobs.filter((job) => job.type === 'service' && isTiedToNode(job)).map(({ id }) => id),
    ignoredJobs: jobs.filter(({ type }) => type === 'batch').map(({ id }) => id),
    minNodes,
  }
}

/** Grows the cluster in doubling steps, and then bisects. It gives up when twice the nodes run no more instances. */
async function search(
  question: SizingQuestion,
  minNodes: number,
  missingOn: (nodes: number) => Promise<number>,
): Promise<number | null> {
  let high = minNodes
  let low = high - 1
  let best = high
  for (let step = 1; (await missingOn(high)) > 0; step *= 2) {
    if ((await missingOn(high)) < (await missingOn(best))) best = high
    if (high >= Math.min(limits.nodes, 2 * best + question.zones * question.racks)) return null
    low = high
    high = Math.min(limits.nodes, high + step)
  }
  while (high - low > 1) {
    const middle = (low + high) >> 1
    if ((await missingOn(middle)) > 0) low = middle
    else high = middle
  }
  while ((await missingOn(high - 1)) === 0) high--
  // A size can pass by a lucky placement, so the next one must pass too.
  for (; high <= limits.nodes; high++)
    if ((await missingOn(high)) + (await missingOn(high + 1)) === 0) return high
  return null
}

/** What all services reserve, and what the system jobs reserve on each node. */
function demandOf({ jobs }: SizingQuestion): { services: Resources; system: Resources } {
  let services = noResources
  let system = noResources
  for (const job of standInsFor(jobs)) {
    const { need } = requirementsOf(job)
    if (job.type === 'system') system = add(system, need)
    if (job.type === 'service') services = add(services, times(need, job.count))
  }
  return { services, system }
}

function times({ cpu, memory, disk, gpu }: Resources, count: number): Resources {
  return { cpu: cpu * count, memory: memory * count, disk: disk * count, gpu: gpu * count }
}

function worstOf(
  question: SizingQuestion,
  nodes: number,
  results: readonly TrialResult[],
): SizeResult {
  const shortages = results.flatMap(({ shortage }) => shortage ?? [])
  const [shortage = null] = shortages.toSorted((a, b) => b.instances - a.instances)
  const { services, system } = demandOf(question)
  const survivors = survivorCount(question, nodes)
  const reserved = add(services, times(system, survivors))
  return {
    nodes,
    load: shareOf(reserved, times(question.machine.capacity, survivors)),
    failedSeeds: shortages.length,
    recoveryMs: shortage ? null : Math.max(...results.map(({ recoveryMs }) => recoveryMs!)),
    shortage,
  }
}
