/** The what-ifs: what can be done to the members of a snapshot. */
import { invariant, unreachable } from '../../protocol/base/invariant.ts'
import type { Command, Problem, Reply } from '../../protocol/contract/request.ts'
import type { Change } from '../../protocol/contract/what-if.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import type { Machine } from '../machine/machine.ts'
import { simulatedNode } from '../machine/machine-init.ts'
import { abilities, keepServing } from '../machine/tunnels.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { makeReliable } from './restore.ts'

/** What is done, as clients of an agent write it, too. */
export type Act = Change

/** Describes the act in the words of the command line. */
export function describeAct(act: Act): string {
  switch (act.type) {
    case 'kill':
    case 'power-off':
    case 'drain':
      return `${act.type} ${act.nodes.join(', ')}`
    case 'add':
      return `add ${act.count} ${act.count === 1 ? 'node' : 'nodes'}`
    case 'scale':
      return `scale ${act.job} to ${act.count}`
    case 'stop':
      return `stop ${act.job}`
    case 'deploy':
      return `deploy ${act.spec.id}`
    case 'rebalance':
      return 'rebalance'
    default:
      return unreachable(act)
  }
}

/** The error if an agent refuses the request. */
export class ActRefused extends Error {
  constructor(act: Act, { detail, issues = [] }: Problem) {
    const first = issues[0]
    super(`${describeAct(act)}: ${first ? `${first.path} ${first.message}` : detail}`)
    this.name = 'ActRefused'
  }
}

export function perform(act: Act, simulator: Simulator): void {
  switch (act.type) {
    case 'kill':
      for (const machine of machinesNamed(act.nodes, simulator)) {
        machine.killAgent()
        machine.runtime.clear()
      }
      return
    case 'power-off':
      for (const machine of machinesNamed(act.nodes, simulator)) machine.powerOff()
      return
    case 'drain':
      for (const { id } of machinesNamed(act.nodes, simulator))
        ask(act, simulator, { type: 'drain-node', member: id, draining: true, copies: null })
      return
    case 'add':
      return addNodes(simulator, act)
    case 'scale': {
      const { job, count } = act
      return ask(act, simulator, { type: 'scale-job', job, count, ...unconditional })
    }
    case 'stop':
      return ask(act, simulator, { type: 'delete-job', job: act.job, ...unconditional })
    case 'deploy': {
      const { spec } = act
      return ask(act, simulator, { type: 'submit-job', spec, mode: 'upsert', ...unconditional })
    }
    case 'rebalance': {
      const { moves } = simulator.up()[0]?.core.view().planRebalance(act) ?? { moves: [] }
      if (moves.length === 0) return
      return ask(act, simulator, { type: 'begin-rebalance', moves, options: act, copies: null })
    }
    default:
      return unreachable(act)
  }
}

const unconditional = { ifMatch: null, copies: null }
/** An agent answers within some seconds, because it does not wait longer for a second copy of a write. */
const answerUs = 30_000_000
const answerStepUs = 1000

function ask(act: Act, simulator: Simulator, command: Command): void {
  const machine = simulator.up()[0]!
  let answer: Reply | undefined
  machine.request(command, (reply) => {
    answer = reply
  })
  simulator.runUntil(() => answer !== undefined, answerUs, answerStepUs)
  // With too few copies the write is still done. There may be no other agent.
  if (answer?.ok === false && answer.problem.code !== 'too-few-copies')
    throw new ActRefused(act, answer.problem)
}

/** The machines with these names or ids whose agents run. */
function machinesNamed(names: readonly string[], simulator: Simulator): Machine[] {
  return names.flatMap((name) =>
    simulator.up().filter((machine) => machine.name === name || machine.id === name),
  )
}

type Addition = Extract<Act, { type: 'add' }>

function addNodes(simulator: Simulator, act: Addition): void {
  const model = modelOf(act, simulator)
  const seeds = simulator.up().slice(0, 3)
  for (let i = 0; i < act.count; i++) {
    const name = newName(simulator)
    const machine = simulator.addMachine({
      id: `what-if-${name}`,
      node: { ...model, name },
      starts: 0,
    })
    makeReliable(machine)
    machine.start(seeds)
    if (seeds[0]?.core.view().meshSetting()?.isOn) keepServing(machine)
  }
}

/** The record of the node that the new ones are like, or of one that is as large as it is said. */
function modelOf({ like, capacity, labels }: Addition, { machines }: Simulator): NodeBody {
  if (capacity !== undefined) {
    const node = simulatedNode({ name: '', capacity, labels })
    return { ...node, runtimes: ['process', 'docker'], mesh: abilities }
  }
  const model = machines.find(({ name, id }) => name === like || id === like)
  invariant(model !== undefined, `no node is named ${like}`)
  return { ...model.node, awayUntil: null }
}

function newName({ machines }: Simulator): string {
  const taken = new Set(machines.map(({ name }) => name))
  for (let i = 1; ; i++) if (!taken.has(`new${i}`)) return `new${i}`
}
