/**
 * Strict slots in whole clusters: they run only where more than half of the members agree, and move at once where it is
 * certain that they have stopped. `test/sim/strict-slots.test.ts` breaks everything at random.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultConfig } from '../../../protocol/base/config.ts'
import { isEnded } from '../../../protocol/records/allocation.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { task } from '../worlds/machine.ts'

const strictSlots = suite('protocol/placement/strict-slots')
const second = 1000
const { leaseMs } = defaultConfig
const members = ['a', 'b', 'c', 'd', 'e']

function start(job: { [field: string]: unknown } = { singleton: true }): Agents {
  const agents = new Agents({})
  for (const member of members) agents.start(member, { disk: 1000 })
  agents.advance(20 * second)
  agents.submit('a', { id: 'one', ...job })
  agents.advance(20 * second)
  assert.is(agents.tasks().length, 1)
  return agents
}

function host(agents: Agents): string {
  return agents.tasks()[0]?.split('@')[1] ?? 'nobody'
}

function othersThan(...gone: string[]): string[] {
  return members.filter((member) => !gone.includes(member))
}

strictSlots('it starts at once, and in an orderly drain it moves at once', () => {
  const agents = start()
  const tookMs = agents.starts[0]!.ms - (agents.now - 20 * second)
  assert.ok(tookMs < 500, `${tookMs}`)
  const before = host(agents)
  agents.ask('a', { type: 'drain-node', member: before, draining: true, copies: null })
  agents.advance(5 * second)
  assert.is(agents.tasks().length, 1)
  assert.is.not(host(agents), before)
})

strictSlots('an agent that is back in time goes on with its task', () => {
  const agents = start()
  const before = agents.tasks((allocation) => allocation)
  agents.kill(host(agents))
  agents.advance(20 * second)
  agents.start(before[0]!.split('@')[1]!)
  agents.advance(120 * second)
  assert.equal(
    agents.tasks((allocation) => allocation),
    before,
  )
  assert.is(agents.starts.length, 1)
})

strictSlots('an instance keeps its lease beside a newer one that needs none', () => {
  const agents = new Agents({})
  for (const member of 'abc') agents.start(member)
  agents.advance(20 * second)
  agents.submit('a', { id: 'one', singleton: true })
  agents.advance(20 * second)
  const before = host(agents)
  const [instance] = agents.tasks((id) => id)
  const other = [...'abc'].find((member) => member !== before)!
  // This world reports no health checks, so the new version is never healthy.
  const checks = [{ type: 'command', command: ['true'], for: 'readiness' }]
  agents.submit('a', {
    id: 'one',
    constraints: [{ attribute: 'node.id', operator: '=', value: other }],
    tasks: [task({ checks })],
    update: { healthyDeadline: '10s', progressDeadline: '15s' },
  })
  agents.advance(2 * second)
  assert.is(agents.tasks().length, 2)
  const rest = [...'abc'].filter((member) => member !== other)
  agents.network.partition([other], rest)
  agents.advance(8 * leaseMs)
  assert.is(agents.core(before).view().job('one')!.deployment!.state, 'reverted')
  assert.ok(agents.tasks((id) => id).includes(instance!))
})

strictSlots('if its node is lost, others wait until it has surely ended there', () => {
  const agents = start()
  const before = host(agents)
  const [asked] = othersThan(before)
  agents.powerOff(before)
  agents.advance(3 * leaseMs - second)
  assert.equal(agents.tasks(), [])
  const [slot] = agents.core(asked!).view().why('one')!.slots
  assert.is(slot!.reason, `${before} may still be running the instance`)
  agents.advance(8 * second)
  assert.is(agents.tasks().length, 1)
})

strictSlots('it moves also if its node is lost while it stops for a new version', () => {
  const agents = start()
  const before = host(agents)
  const others = othersThan(before)
  agents.stopTaskMs = 8 * second
  agents.submit(others[0]!, { id: 'one', singleton: true, tasks: [task({ revision: '2' })] })
  agents.advance(2 * second)
  agents.network.partition([before], others)
  agents.advance(4 * leaseMs)
  assert.ok(others.includes(host(agents)), host(agents))
})

strictSlots('a minority stops it, the majority starts it, and it stays there afterwards', () => {
  const agents = start()
  const before = host(agents)
  const [other, ...majority] = othersThan(before)
  agents.network.partition([before, other!], majority)
  agents.advance(leaseMs + 5 * second)
  assert.equal(agents.tasks(), [])
  agents.advance(3 * leaseMs)
  const after = host(agents)
  assert.ok(majority.includes(after), after)
  const [slot] = agents.core(before).view().why('one')!.slots
  assert.is(slot!.reason, 'waiting for a quorum, 3 of 5 voters; 2 answer')
  agents.network.healAll()
  agents.advance(60 * second)
  assert.equal(agents.tasks(), [`one.0@${after}`])
})

strictSlots('members that come to a minority do not make it a majority', () => {
  const agents = start()
  const before = host(agents)
  const [other, ...minority] = othersThan(before, 'x')
  agents.network.partition([before, other!, minority[0]!], minority.slice(1))
  agents.advance(10 * second)
  for (const member of ['p', 'q', 'r', 's']) {
    agents.start(member)
    for (const each of [before, other!, minority[0]!]) agents.network.cut(member, each)
  }
  agents.advance(180 * second)
  assert.equal(agents.tasks(), [`one.0@${before}`])
})

strictSlots('after a disaster the rest is a majority again once the others are forgotten', () => {
  const agents = start()
  const [first, second_, third] = [host(agents), ...othersThan(host(agents))]
  const gone = [first!, second_!, third!]
  const [left] = othersThan(...gone)
  for (const member of gone) agents.powerOff(member)
  agents.advance(120 * second)
  assert.equal(agents.tasks(), [])
  const forget = (member: string) => {
    agents.ask(left!, { type: 'forget-node', member, copies: null })
    agents.advance(second)
    return agents.replies.at(-1)!.reply
  }
  assert.match(
    agents.core(left!).view().why('one')!.note!,
    /^a singleton .* 3 of 5 .* only 2 are reachable/,
  )
  assert.is(forget(othersThan(...gone)[1]!).ok, false)
  for (const member of gone) assert.ok(forget(member).ok)
  agents.advance(5 * second)
  assert.is(agents.tasks().length, 1)
})

strictSlots(
  'a host that was forgotten is not waited for again when the agents are restarted',
  () => {
    const agents = start()
    const gone = [host(agents), othersThan(host(agents))[0]!]
    for (const member of gone) agents.powerOff(member)
    agents.advance(120 * second)
    const before = agents.tasks((allocation) => allocation)
    agents.ask(host(agents), { type: 'forget-node', member: gone[0]!, copies: null })
    for (const member of othersThan(...gone)) {
      agents.advance(10 * second)
      agents.kill(member)
      agents.start(member)
    }
    agents.advance(120 * second)
    assert.equal([agents.tasks((allocation) => allocation), agents.starts.length], [before, 2])
  },
)

strictSlots('a slot with onLost: new goes on elsewhere with an empty volume', () => {
  const volumes = [{ name: 'data', size: 100, onLost: 'new' }]
  const agents = start({ volumes })
  const before = host(agents)
  const [{ volumes: old }] = agents.starts as [(typeof agents.starts)[0]]
  agents.powerOff(before)
  agents.advance(3 * leaseMs - second)
  assert.equal(agents.tasks(), [])
  agents.advance(20 * second)
  const after = host(agents)
  assert.is.not(after, 'nobody')
  assert.is.not(agents.starts.at(-1)!.volumes[0], old[0])
  agents.start(before)
  agents.advance(60 * second)
  assert.equal(agents.tasks(), [`one.0@${after}`])
})

const main = { name: 'main', process: { command: ['sleep', '1000'] } }

strictSlots('a strict version keeps its lease while the newest version is not strict', () => {
  const volumes = [{ name: 'data', size: 100 }]
  const agents = start({ singleton: true, volumes })
  const tasks = [{ ...main, process: { command: ['crash', '500', '7'] } }]
  agents.submit('a', { id: 'one', volumes, tasks, update: { autoRevert: false } })
  agents.advance(40 * second)
  assert.equal(agents.running('one'), ['sleep 1000'])
  const { length } = agents.starts
  agents.advance(4 * leaseMs)
  assert.equal([agents.running('one'), agents.starts.length], [['sleep 1000'], length])
})

/** One instance in each slot, all of this version. */
function assertRuns(agents: Agents, command: string, count: number): void {
  assert.equal(agents.running('one'), Array(count).fill(command))
  const allocations = agents.core('a').view().allocations({ job: 'one' })
  assert.is(allocations.filter(({ body }) => !isEnded(body.state)).length, count)
}

strictSlots('a strict version that has failed is replaced by one that is not strict', () => {
  const agents = start({})
  agents.ask('a', { type: 'scale-job', job: 'one', count: 3, ifMatch: null, copies: null })
  agents.advance(20 * second)
  // Slot 0 gets the new version. It fails in slot 1, which follows 10 s later.
  const tasks = [{ ...main, process: { command: ['spoil', '65000', '7'] } }]
  agents.submit('a', { id: 'one', count: 3, singleton: true, tasks })
  agents.advance(90 * second)
  assert.is(agents.core('a').view().job('one')!.deployment?.state, 'reverted')
  assertRuns(agents, 'sleep 1000', 3)
})

strictSlots('a version that is not strict replaces a strict one that a slot got back', () => {
  const agents = start({ singleton: true })
  const guarded = { job: 'one', ifMatch: null, copies: null }
  agents.ask('a', { type: 'scale-job', ...guarded, count: 2 })
  agents.advance(20 * second)
  const tasks = [{ ...main, process: { command: ['sleep', '2000'] } }]
  agents.submit('a', { id: 'one', count: 2, tasks })
  agents.advance(second)
  agents.ask('a', { type: 'pause-job', ...guarded, paused: true })
  const { allocation } = agents.starts[1]!
  agents.ask('a', { type: 'stop-allocation', allocation, isKill: true })
  agents.advance(20 * second)
  assert.equal(agents.running('one'), ['sleep 1000', 'sleep 2000'])
  agents.ask('a', { type: 'pause-job', ...guarded, paused: false })
  agents.advance(30 * second)
  assertRuns(agents, 'sleep 2000', 2)
})

const unlock = { name: 'unlock', role: 'last', process: { command: ['unlock'] } }

function unlocks(agents: Agents): number {
  return agents.starts.filter(({ command }) => command === 'unlock').length
}

strictSlots('a node that comes back runs no last task beside the next instance', () => {
  const agents = start({ singleton: true, tasks: [main, unlock] })
  const before = host(agents)
  agents.powerOff(before)
  agents.advance(4 * leaseMs)
  const next = agents.tasks((allocation) => allocation)
  agents.start(before)
  agents.advance(2 * leaseMs)
  assert.equal([unlocks(agents), agents.tasks((allocation) => allocation)], [0, next])
  const { body } = agents.core(before).view().allocation(agents.starts[0]!.allocation)!
  assert.is(body.state, 'complete')
  assert.is(body.tasks[1]!.reason, 'did not run, because the instance may run elsewhere')
})

strictSlots('a node that is cut off runs no last task', () => {
  const agents = start({ singleton: true, tasks: [main, unlock] })
  agents.network.partition([host(agents)], othersThan(host(agents)))
  agents.advance(2 * leaseMs)
  assert.equal([unlocks(agents), agents.tasks()], [0, []])
})

strictSlots('the last task of a deleted job gets a lease, also late or with a new agent', () => {
  for (const isRestarted of [false, true]) {
    const slow = { ...main, stopDelay: isRestarted ? '0s' : '25s' }
    const agents = start({ singleton: true, tasks: [slow, unlock] })
    const before = host(agents)
    if (isRestarted) agents.kill(before)
    const deletion = { type: 'delete-job', job: 'one', ifMatch: null, copies: null } as const
    agents.ask(othersThan(before)[0]!, deletion)
    agents.advance(5 * second)
    assert.is(unlocks(agents), 0)
    if (isRestarted) agents.start(before)
    agents.advance(3 * leaseMs)
    assert.equal([unlocks(agents), agents.tasks()], [1, []])
  }
})

strictSlots.run()
