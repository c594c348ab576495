/** What common operations cost, in exact counts. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { MemberCore } from '../../protocol/core.ts'
import type { Work } from '../../sim/base/work.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'

const work = suite('sim/work')
const second = 1_000_000
const tasks = [{ name: 'main', process: { command: ['x'] }, resources: { cpu: 50, memory: 64 } }]

function total(counts: object): number {
  return Object.values(counts).reduce((sum, each) => sum + each, 0)
}

/** Each client creates one job after the other, at the first agent. */
function submit({ members, clients, jobs, count }): Work {
  const simulator = new Simulator({ seed: 1, members, encode: true })
  startWarm(simulator)
  simulator.run(2 * second)
  let [sent, accepted] = [0, 0]
  const next = (): void => {
    if (sent === jobs) return
    const spec = { id: `job-${sent++}`, count, tasks }
    const command = {
      type: 'submit-job',
      spec,
      mode: 'create',
      ifMatch: null,
      copies: null,
    } as const
    simulator.machines[0]!.request(command, ({ ok }) => {
      if (ok) accepted++
      simulator.machines[0]!.after(100, next)
    })
  }
  for (let i = 0; i < clients; i++) next()
  simulator.run(20 * second)
  assert.is(accepted, jobs)
  return simulator.metrics.work
}

work('with 64 clients a submit costs less than one message', () => {
  const { messages } = submit({ members: 3, clients: 64, jobs: 640, count: 0 })
  assert.ok(total(messages) < 640, JSON.stringify(messages))
})

work('an instance costs one request, and each node stores a few records of it', () => {
  const { messages, records } = submit({ members: 12, clients: 1, jobs: 10, count: 3 })
  assert.ok(messages['place-request']! <= 30, JSON.stringify(messages))
  assert.is(records.spec, 12 * 10)
  // An instance is starting, running and stable.
  assert.ok(records.allocation! <= 12 * 30 * 3, JSON.stringify(records))
  assert.is(records.proven, 12 * 10)
})

work('a death takes one broadcast, and so does a return', () => {
  const simulator = new Simulator({ seed: 1, members: 40 })
  startWarm(simulator)
  simulator.run(2 * second)
  const lost = simulator.machines.slice(1, 4)
  for (const machine of lost) machine.powerOff()
  simulator.run(10 * second)
  for (const machine of lost) {
    machine.start([simulator.machines[0]!])
    simulator.run(2 * second)
  }
  const { down, alive } = simulator.metrics.work.broadcasts
  assert.equal({ down, alive }, { down: 3, alive: 3 })
  for (const { core } of simulator.machines)
    for (const { id } of lost) assert.is(core.view().memberState(id), 'alive')
})

work('a return is announced although the first observers are silent', () => {
  const simulator = new Simulator({ seed: 1, members: 12, fullCoresOnly: true })
  startWarm(simulator)
  simulator.run(2 * second)
  const lost = simulator.machines[0]!
  const { around } = (lost.core as MemberCore).parts.membership.parts
  const observers = simulator.machinesOf(around.observers(lost.id))
  lost.killAgent()
  simulator.run(5 * second)
  for (const machine of observers.slice(0, 2)) machine.freeze()
  lost.start([observers[2]!])
  simulator.run(1.5 * second)
  assert.is(simulator.metrics.work.broadcasts.alive, 1)
})

work('an agent that restarts in a busy cluster says so before it ends', () => {
  const simulator = new Simulator({ seed: 1, members: 30 })
  startWarm(simulator)
  simulator.run(2 * second)
  for (const machine of simulator.machines) {
    machine.receive({ type: 'node-changed', node: { ...machine.node, labels: { busy: 'yes' } } })
    simulator.run(second / 100)
  }
  const stored = (): number => simulator.metrics.work.records.node!
  simulator.run(second / 10)
  const before = stored()
  simulator.machines.at(-1)!.receive({ type: 'leave-requested', keepTasks: true })
  simulator.run(second / 2)
  assert.is(stored() - before, 30)
})

work.run()
