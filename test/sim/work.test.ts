/** What common operations cost, in exact counts. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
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
  // An instance is starting, running and stable. A job is proven by its first instance, and by all.
  assert.ok(records.allocation! <= 12 * 30 * 3, JSON.stringify(records))
  assert.ok(records.proven! <= 12 * 10 * 2, JSON.stringify(records))
})

work.run()
