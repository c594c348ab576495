/** How often the work of a batch's slot is begun: never more than `restart.attempts` times again, whatever fails. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../protocol/base/random.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'
import { waitOutQuarantines } from './worlds/quarantine.ts'

const repeating = suite('repeating')

const members = ['a', 'b', 'c', 'd', 'e']

function begun(agents: Agents): Agents {
  for (const member of members) agents.start(member)
  agents.advance(3000)
  return agents
}

function batch(command: readonly string[], attempts: number, count = 4) {
  const restart = { attempts, delay: '200ms', delayMax: '2s' }
  return {
    id: 'pay',
    type: 'batch',
    count,
    restart,
    tasks: [{ name: 'main', process: { command } }],
  }
}

function startsOf(agents: Agents): Map<string, number> {
  const counts = new Map<string, number>()
  for (const { slot } of agents.starts) counts.set(slot, (counts.get(slot) ?? 0) + 1)
  return counts
}

function view(agents: Agents) {
  return agents.core(agents.network.running()[0]!).view().job('pay')!
}

repeating('one that fails is repeated as often as it may be, and has failed then', () => {
  for (const attempts of [0, 1, 5]) {
    const agents = begun(new Agents())
    agents.submit('a', batch(['crash', '1000', '3'], attempts))
    agents.advance(120_000)
    assert.equal([...startsOf(agents).values()], Array(4).fill(attempts + 1))
    const { state, failed, waiting } = view(agents)
    assert.equal([state, failed, waiting], ['failed', 4, 0])
  }
})

const changes: [what: string, exitCode: string, change: object, starts: number][] = [
  ['complete, with more attempts', '0', { restart: { attempts: 2 } }, 1],
  ['complete, with other labels', '0', { labels: { a: 'b' } }, 1],
  ['complete, with another task', '0', { tasks: batch(['crash', '1000', '0', 'x'], 0).tasks }, 2],
  ['failed, with more attempts', '3', { restart: { attempts: 1 } }, 2],
]

for (const [what, exitCode, change, starts] of changes)
  repeating(`what is ${what} has been begun ${starts} times`, () => {
    const agents = begun(new Agents())
    const job = batch(['crash', '1000', exitCode], 0)
    agents.submit('a', job)
    agents.advance(20_000)
    agents.submit('b', { ...job, ...change })
    agents.advance(60_000)
    assert.equal([...startsOf(agents).values()], Array(4).fill(starts))
  })

repeating(
  'one whose node is lost is not begun again, if it may not be, and says where it was',
  () => {
    const agents = begun(new Agents())
    agents.submit('a', batch(['sleep', '1000'], 0, 1))
    agents.advance(5000)
    const at = agents.tasks()[0]!.split('@')[1]!
    agents.powerOff(at)
    agents.advance(60_000)
    assert.equal([...startsOf(agents).values()], [1])
    const allocations = agents.core(agents.network.running()[0]!).view().allocations({ job: 'pay' })
    assert.equal(
      allocations.map(({ state, body }) => `${state}: ${body.reason}`),
      [`failed: lost with ${at}`],
    )
    assert.is(view(agents).state, 'failed')
  },
)

repeating('a drain waits for the end of what may not be begun again, or for its deadline', () => {
  for (const deadlineMs of [null, 20_000]) {
    const agents = begun(new Agents())
    agents.submit('a', batch(['crash', '60000', '0'], 0, 1))
    agents.advance(5000)
    const member = agents.tasks()[0]!.split('@')[1]!
    agents.ask('a', { type: 'drain-node', member, draining: true, deadlineMs, copies: null })
    agents.advance(19_000)
    assert.is(agents.tasks().length, 1)
    agents.advance(60_000)
    const [only] = agents.core('a').view().allocations({ job: 'pay' })
    assert.equal([...startsOf(agents).values()], [1])
    assert.is(only!.state, deadlineMs === null ? 'complete' : 'failed')
    assert.is(only!.body.reason, deadlineMs === null ? null : `drained from ${member}`)
  }
})

const drains: [what: string, more: object, deadlineMs: number | null, starts: number][] = [
  ['a batch finish', {}, 3_600_000, 1],
  ['a batch finish, without a deadline', {}, null, 1],
  ['a scheduled run finish', { schedule: { every: '1m' } }, 3_600_000, 1],
  ['a batch run until its deadline, and then repeats it elsewhere', {}, 5000, 2],
]

for (const [what, more, deadlineMs, starts] of drains)
  repeating(`a drain lets ${what}`, () => {
    const agents = begun(new Agents({ seed: 1 }))
    agents.submit('a', { ...batch(['crash', '20000', '0'], 3), count: 1, ...more })
    while (agents.starts.length === 0) agents.advance(1000)
    const { at: member, allocation } = agents.starts[0]!
    agents.ask('a', { type: 'drain-node', member, draining: true, deadlineMs, copies: null })
    agents.advance(3000)
    assert.equal(
      agents.tasks((id) => id),
      [`${allocation}@${member}`],
    )
    agents.advance(40_000)
    assert.is(agents.starts.length, starts)
    assert.is(
      agents.core('a').view().allocation(agents.starts.at(-1)!.allocation)!.state,
      'complete',
    )
  })

repeating('a drain that goes on takes a deadline, and a shorter one', () => {
  for (const firstMs of [null, 600_000]) {
    const agents = begun(new Agents())
    agents.submit('a', batch(['sleep', '1000'], 0, 1))
    agents.advance(5000)
    const member = agents.tasks()[0]!.split('@')[1]!
    for (const deadlineMs of [firstMs, 4000]) {
      agents.ask('a', { type: 'drain-node', member, draining: true, deadlineMs, copies: null })
      agents.advance(3000)
      assert.is(agents.tasks().length, 1)
    }
    agents.advance(3000)
    assert.equal(agents.tasks(), [])
  }
})

repeating('a new version is new work: what the one before has done does not count for it', () => {
  const agents = begun(new Agents())
  agents.submit('a', batch(['crash', '1000', '0'], 1, 1))
  agents.advance(10_000)
  assert.is(view(agents).state, 'complete')
  agents.submit('a', batch(['crash', '2000', '3'], 1, 1))
  agents.advance(100)
  assert.is(view(agents).complete, 0)
  agents.advance(20_000)
  assert.equal([view(agents).complete, view(agents).state], [0, 'failed'])
})

repeating('work that is under way and may not be repeated is not stopped by an edit', () => {
  const agents = begun(new Agents())
  agents.submit('a', batch(['crash', '20000', '0'], 0, 1))
  agents.advance(5000)
  agents.submit('b', batch(['crash', '30000', '0'], 0, 1))
  agents.advance(1000)
  const { reply } = agents.replies.at(-1)!
  assert.match(reply.ok ? '' : reply.problem.detail, /is running, and its work may not be repeated/)
  agents.advance(30_000)
  assert.equal([agents.starts.length, view(agents).state], [1, 'complete'])
})

repeating('a machine that was off and is back leaves the work to those who took it over', () => {
  for (let seed = 1; seed <= 8; seed++) {
    const agents = begun(new Agents({ seed }))
    agents.submit('a', batch(['crash', '40000', '0'], 1, 8))
    agents.advance(3000)
    const lost = agents.tasks().filter((task) => task.endsWith('@b'))
    assert.ok(lost.length > 0)
    agents.powerOff('b')
    agents.advance(8000)
    agents.start('b')
    agents.advance(60_000)
    assert.is(
      agents.starts.length,
      8 + lost.length,
      `seed ${seed}: each lost slot was begun once more`,
    )
    assert.is(view(agents).state, 'complete')
  }
})

type Act = (agents: Agents, member: string) => void
const acts: readonly Act[] = [
  (agents, member) => agents.kill(member),
  (agents, member) => agents.powerOff(member),
  (agents, member) => agents.network.running().includes(member) || agents.start(member),
  (agents, member) => agents.network.running().includes(member) || agents.start(member),
  (agents, member) => drain(agents, member, true),
  (agents, member) => drain(agents, member, false),
]

function drain(agents: Agents, member: string, draining: boolean): void {
  const at = agents.network.running()[0]!
  agents.ask(at, { type: 'drain-node', member, draining, copies: null })
}

/** Whatever happens to members while a batch runs. Member `a` stays, so that there is somebody to ask. */
function trouble(seed: number, attempts: number): Agents {
  const agents = begun(new Agents({ seed }))
  const random = new Random(seed)
  const command = ['crash', String(200 + random.below(8000)), String(random.below(2))]
  agents.submit('a', batch(command, attempts))
  for (let i = 0; i < 12; i++) {
    agents.advance(random.below(4000))
    const member = members[1 + random.below(members.length - 1)]!
    acts[random.below(acts.length)]!(agents, member)
  }
  for (const member of members) {
    if (!agents.network.running().includes(member)) agents.start(member)
    agents.advance(1000)
    drain(agents, member, false)
  }
  agents.advance(120_000)
  return agents
}

repeating(
  'whatever happens to members, on many seeds: never too often, and each slot has an end',
  () => {
    for (let seed = 1; seed <= 60; seed++) {
      const attempts = seed % 3
      const agents = trouble(seed, attempts)
      waitOutQuarantines(agents, 'a')
      for (const [slot, starts] of startsOf(agents))
        assert.ok(starts <= attempts + 1, `seed ${seed}: ${slot} was begun ${starts} times`)
      const { complete, failed, count } = view(agents)
      assert.is(complete + failed, count, `seed ${seed}: ${complete} complete, ${failed} failed`)
    }
  },
)

repeating.run()
