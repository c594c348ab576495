/** What people can see of the runs of a schedule, while they wait and after they have failed. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const runs = suite('runs')
const second = 1000

function started(): Agents {
  const agents = new Agents()
  for (const member of ['a', 'b', 'c', 'd', 'e']) agents.start(member)
  agents.advance(5 * second)
  return agents
}

const tick = (every: string, cpu: number) => {
  const task = { name: 'main', process: { command: ['sleep', '1000'] }, resources: { cpu } }
  return { id: 'tick', type: 'batch', schedule: { every }, restart: { attempts: 0 }, tasks: [task] }
}

const anyView = (agents: Agents) => agents.core(agents.network.running()[0]!).view()

runs('a pending run says what it waits for, and so does its schedule', () => {
  const agents = started()
  agents.submit('a', tick('1m', 64_000))
  agents.advance(70 * second)
  const [run] = anyView(agents).runs('tick', true)
  assert.is(run!.state, 'pending')
  assert.is(run!.reason, 'no node fits (cpu: needs 64000, 4000 free)')
  const { note } = anyView(agents).why('tick')!
  assert.is(note, `only the runs of this job have instances; ${run!.id} is pending: ${run!.reason}`)
})

runs('a run whose node is lost goes on for the others until it has failed, and says why', () => {
  for (const isScheduled of [true, false]) {
    const agents = started()
    agents.submit('a', tick(isScheduled ? '1m' : '24h', 100))
    const dispatch = { type: 'dispatch-job', job: 'tick', token: 'x', given: {} } as const
    if (!isScheduled) agents.ask('a', { ...dispatch, copies: null })
    while (agents.starts.length === 0) agents.advance(second)
    agents.powerOff(agents.starts[0]!.at)
    const begunAt = agents.now
    const said = new Set<string>()
    for (let s = 0; s < 40; s++) {
      const run = anyView(agents).runs('tick', true).at(-1)!
      said.add(`${run.state}: ${run.reason}`)
      if (run.state === 'failed') assert.ok(run.endedAt! - begunAt > 5 * second)
      agents.advance(second)
    }
    assert.equal(
      [...said],
      ['running: undefined', 'running: the node is not responding', 'failed: its node was lost'],
    )
  }
})

runs.run()
