/** The simulated cluster of one size, and the part of it that fails. */
import type { SizingQuestion } from '../../protocol/contract/sizing.ts'
import { dimensions, type Resources } from '../../protocol/records/job/resources.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import type { Machine } from '../machine/machine.ts'
import { simulatedNode } from '../machine/machine-init.ts'
import { Simulator } from '../simulator/simulator.ts'
import { startWarm } from '../simulator/warm-start.ts'
import { makeReliable } from '../what-if/restore.ts'
import { isTiedToNode, pinnedNodes } from './stand-ins.ts'

/** Nodes fill zones and racks in turn. Their ids differ by seed, and so does the placement. */
export function startCluster(
  { jobs, machine, zones, racks }: SizingQuestion,
  nodes: number,
  seed: number,
): Simulator {
  const simulator = new Simulator({ seed, members: 0 })
  const names = new Set(pinnedNodes(jobs))
  for (let i = 1; names.size < nodes; i++) names.add(`n${i}`)
  for (const [i, name] of [...names].slice(0, nodes).entries()) {
    const zone = `zone${1 + (i % zones)}`
    const rack = `rack${1 + (i % (zones * racks))}`
    const labels = { zone, rack, ...machine.labels }
    const node: NodeBody = {
      ...simulatedNode({ name, capacity: machine.capacity, labels }),
      runtimes: ['process', 'docker'],
    }
    makeReliable(simulator.addMachine({ id: `seed-${seed}-node-${i}`, node, starts: 0 }))
  }
  startWarm(simulator)
  return simulator
}

export function domainCount({ survive, zones, racks }: SizingQuestion, nodes: number): number {
  return { node: nodes, rack: zones * racks, zone: zones }[survive]
}

/** The nodes that are left after the loss of the largest failure domain. */
export function survivorCount(question: SizingQuestion, nodes: number): number {
  return nodes - Math.ceil(nodes / domainCount(question, nodes))
}

type Weight = (tasks: readonly Resources[], capacity: Resources) => number

const total =
  (resource: 'cpu' | 'memory'): Weight =>
  (tasks) =>
    tasks.reduce((sum, task) => sum + task[resource], 0)

const largestTask: Weight = (tasks, capacity) =>
  tasks.reduce((most, task) => Math.max(most, shareOf(task, capacity)), 0)

/** The largest share that it takes of any resource. */
export function shareOf(used: Resources, capacity: Resources): number {
  return Math.max(...dimensions.map((each) => (capacity[each] ? used[each] / capacity[each] : 0)))
}

const weights: readonly Weight[] = [total('cpu'), total('memory'), largestTask]

/** The seeds take turns in what they count as the worst loss. Work that waits for its node needs no room elsewhere. */
export function worstDomain(question: SizingQuestion, { machines, options }: Simulator): Machine[] {
  const count = domainCount(question, machines.length)
  const domains = [...Map.groupBy(machines, ({ index }) => index % count).values()]
  const weight = weights[options.seed % weights.length]!
  const tied = new Set(question.jobs.filter(isTiedToNode).map(({ id }) => id))
  const weightOf = (domain: readonly Machine[]): number => {
    const tasks = domain.flatMap(({ runtime }) => runtime.running())
    const moving = tasks.flatMap(({ job, resources }) => (tied.has(job) ? [] : resources))
    return weight(moving, question.machine.capacity)
  }
  return domains.reduce((worst, each) => (weightOf(each) > weightOf(worst) ? each : worst))
}
