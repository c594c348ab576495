/** A large and busy cluster sends its records through aggregators, and does not depend on them. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Broadcast } from '../../protocol/contract/message.ts'
import { doMembersAgree } from '../../sim/checker/convergence.ts'
import type { Machine } from '../../sim/machine/machine.ts'
import { Simulator, type SimulatorOptions } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'
import { sameAsFullCores } from './quiet/full-cores.ts'

const aggregation = suite('sim/aggregation')
const second = 1_000_000
const config = { ringsMin: 3, ringsMax: 3, fullMeshMax: 4 }
const jobs = 60

interface Cluster {
  readonly simulator: Simulator
  readonly published: Broadcast[]
}

function cluster(options: Partial<SimulatorOptions> = {}): Cluster {
  const simulator = new Simulator({ seed: 1, members: 52, config, ...options })
  const published: Broadcast[] = []
  for (const { network } of simulator.machines) {
    const publish = network.publish.bind(network)
    network.publish = (broadcast) => {
      published.push(broadcast)
      publish(broadcast)
    }
  }
  startWarm(simulator)
  simulator.run(2 * second)
  return { simulator, published }
}

/** Fifty jobs a second, at one agent after the other. */
function storm(simulator: Simulator, name: string, at = simulator.up()): void {
  const tasks = [{ name: 'main', process: { command: ['x'] }, resources: { cpu: 50, memory: 64 } }]
  for (let i = 0; i < jobs; i++) {
    const spec = { id: `${name}-${i}`, count: 0, tasks }
    const command = { type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: 1 } as const
    at[i % at.length]!.request(command, (reply) => assert.ok(reply.ok))
    simulator.run(second / 50)
  }
}

function fewestJobs(machines: readonly Machine[]): number {
  return Math.min(...machines.map(({ core }) => core.view().counts().jobs))
}

function aggregates({ published }: Cluster): Broadcast[] {
  return published.filter(({ parts }) => parts !== undefined)
}

aggregation('a storm takes few broadcasts, and reaches everybody within a second', () => {
  const made = cluster({ encode: true })
  storm(made.simulator, 'job')
  made.simulator.run(second)
  assert.is(fewestJobs(made.simulator.machines), jobs)
  made.simulator.run(2 * second)
  assert.ok(made.published.length < jobs / 2, `${made.published.length} broadcasts`)
  assert.ok(doMembersAgree(made.simulator, 1024))
})

aggregation('the fast path makes the same steps', () => {
  sameAsFullCores((fullCoresOnly) => {
    const made = cluster({ fullCoresOnly })
    const { simulator } = made
    storm(simulator, 'job')
    simulator.run(8 * second)
    assert.ok(aggregates(made).length > 0)
    return { hash: simulator.traceHash(), events: simulator.events }
  })
})

aggregation('a small cluster broadcasts directly', () => {
  const made = cluster({ members: 20 })
  storm(made.simulator, 'job')
  made.simulator.run(second)
  assert.is(fewestJobs(made.simulator.machines), jobs)
  assert.equal(aggregates(made), [])
})

aggregation('nothing is aggregated while an older agent is present', () => {
  const made = cluster()
  const { simulator } = made
  const older = simulator.machines[7]!
  const { aggregates: _, ...node } = older.node
  older.receive({ type: 'node-changed', node })
  simulator.run(second)
  storm(simulator, 'beside')
  assert.equal(aggregates(made), [])
  older.killAgent()
  simulator.run(5 * second)
  storm(simulator, 'after')
  assert.ok(aggregates(made).length > 0)
})

aggregation('members broadcast for themselves what a frozen aggregator has swallowed', () => {
  const made = cluster({ fullCoresOnly: true })
  const { simulator } = made
  storm(simulator, 'before')
  simulator.run(second / 2)
  const aggregator = simulator.byId.get(aggregates(made).at(-1)!.author)!
  const others = simulator.machines.filter((machine) => machine !== aggregator)
  aggregator.freeze()
  storm(simulator, 'frozen', others)
  simulator.run(2 * second)
  assert.is(fewestJobs(others), 2 * jobs)
})

/** So many members have written that they share two aggregators. Only later broadcasts are listed. */
function withTwoAggregators(options: Partial<SimulatorOptions>): Cluster & { root: Machine } {
  const made = cluster({ members: 100, ...options })
  for (const name of ['first', 'second']) storm(made.simulator, name)
  const root = made.simulator.byId.get(aggregates(made)[0]!.author)!
  made.published.length = 0
  return { ...made, root }
}

aggregation('the root broadcasts for all aggregators, unless its agent is older', () => {
  const made = withTwoAggregators({ encode: true })
  const { simulator, root, published } = made
  const authors = (): Set<string> => new Set(published.map(({ author }) => author))
  storm(simulator, 'merged')
  assert.equal([...authors()], [root.id])
  const { mergesAggregates: _, ...node } = root.node
  root.receive({ type: 'node-changed', node })
  storm(simulator, 'apart')
  simulator.run(2 * second)
  assert.is(authors().size, 2)
  assert.is(fewestJobs(simulator.machines), 4 * jobs)
})

aggregation('nothing is lost at a frozen root', () => {
  const { simulator, root } = withTwoAggregators({ fullCoresOnly: true })
  simulator.run(second / 2)
  const others = simulator.machines.filter((machine) => machine !== root)
  root.freeze()
  storm(simulator, 'frozen', others)
  simulator.run(2 * second)
  assert.is(fewestJobs(others), 3 * jobs)
})

aggregation('an aggregator can neither change a part nor pass on that of another member', () => {
  const { simulator, published } = cluster()
  storm(simulator, 'job')
  simulator.run(second)
  const whole = published.findLast(({ parts }) => parts !== undefined)!
  const part = whole.parts!.at(-1)!
  const [reader, other] = simulator.machines.filter(
    ({ id }) => id !== whole.author && id !== part.author,
  ) as [Machine, Machine]
  const changed = { ...part, records: [...part.records, ...part.records] }
  reader.receive({ type: 'broadcast-received', broadcast: { ...whole, parts: [changed] } })
  reader.receive({ type: 'message-received', from: other.id, message: { type: 'aggregate', part } })
  assert.equal(reader.core.view().counts().rejections, { 'not-the-owner': 1, 'wrong-signature': 1 })
})

aggregation('with a CPU cost, broadcasts that are not aggregated overload the agents', () => {
  const waitUs = (isAggregated: boolean) => {
    const { simulator } = cluster({ cpuCost: true, members: 120 })
    const { aggregates: _, ...node } = simulator.machines[0]!.node
    if (!isAggregated) simulator.machines[0]!.receive({ type: 'node-changed', node })
    storm(simulator, 'first')
    simulator.metrics.agentCpu.waitUs = 0
    for (const machine of simulator.machines) {
      const labels = { ...machine.node.labels, changed: 'yes' }
      if (machine.index > 0)
        machine.receive({ type: 'node-changed', node: { ...machine.node, labels } })
    }
    simulator.run(2 * second)
    return simulator.metrics.agentCpu.waitUs
  }
  const [aggregated, direct] = [waitUs(true), waitUs(false)]
  assert.ok(2 * aggregated < direct, `events waited ${aggregated} µs, and ${direct} µs without`)
})

aggregation.run()
