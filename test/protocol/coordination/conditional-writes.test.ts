/** Conditional writes of whole cores: one winner across agents, also while the arbiters change. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../../protocol/base/random.ts'
import type { LockRelease } from '../../../protocol/contract/coordination.ts'
import type { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { absent, Registers } from '../../../scripts/testbed/worlds/registers.ts'

const conditional = suite('protocol/coordination/conditional-writes')
const members = ['a', 'b', 'c']

function start(quorum?: 'required', seed = 1): Registers {
  const registers = new Registers({ seed, random: new Random(seed) })
  registers.quorum = quorum
  for (const member of members) registers.agents.start(member)
  registers.agents.advance(10_000)
  return registers
}

/** Each writer adds 1 so many times, by what its own agent holds. Returns the number of acknowledged increments. */
function increment(registers: Registers, writers: string[], times: number, meanwhile = () => {}) {
  let acknowledged = 0
  const add = (member: string, left: number) => {
    if (left === 0) return
    const seen = registers.held(member, 'counter')
    const then = ({ result }) => {
      if (result === 'ok') acknowledged++
      add(member, result === 'ok' ? left - 1 : left)
    }
    registers.write({ member, key: 'counter', then }, String(Number(seen.value) + 1), seen)
  }
  for (const member of writers) add(member, times)
  meanwhile()
  assert.ok(registers.agents.network.until(() => acknowledged === writers.length * times, 900_000))
  registers.agents.advance(10_000)
  return acknowledged
}

for (const quorum of [undefined, 'required'] as const) {
  const kind = quorum ? 'quorum writes' : 'conditional writes'

  conditional(`${kind}: no increment of 1,002 through three agents is lost`, () => {
    const registers = start(quorum)
    assert.is(increment(registers, members, 334), 1002)
    for (const member of members) assert.is(registers.held(member, 'counter').value, '1002')
  })

  conditional(`${kind}: each of 100 races to create has one winner`, () => {
    const registers = start(quorum)
    const races = Array.from({ length: 100 }, (_, i) =>
      members.map((member) => registers.write({ member, key: `race-${i}` }, member, absent)),
    )
    registers.agents.advance(10_000)
    for (const race of races) {
      assert.equal(race.map(({ result }) => result).sort(), ['mismatch', 'mismatch', 'ok'])
      const winner = race.find(({ result }) => result === 'ok')!
      for (const member of members)
        assert.is(registers.held(member, winner.key).value, winner.value)
    }
  })
}

conditional('a repeated grant gets no second release, which could overtake the write', () => {
  const releases: LockRelease[] = []
  const registers = new Registers({
    nodeOf: () => ({ batchesWrites: false }),
    onEffect(_, { type, message }) {
      if (type === 'send' && message.type === 'lock-release') releases.push(message)
    },
  })
  registers.quorum = undefined
  const { agents } = registers
  for (const member of ['a', 'b']) agents.start(member)
  agents.advance(10_000)
  registers.write({ member: 'a', key: 'x' }, '1', absent)
  agents.advance(100)
  const { scope, id } = releases[0]!
  const message = { type: 'lock-response', scope, id, sentAt: 0, isGranted: true, records: [] }
  agents.tell('a', { type: 'message-received', from: 'b', message })
  agents.advance(100)
  assert.equal(
    releases.map(({ records }) => records.length),
    [1],
  )
})

conditional('no increment is lost while other agents join, die and restart', () => {
  for (let seed = 1; seed <= 5; seed++) {
    const registers = start(undefined, seed)
    const { agents } = registers
    const others = ['d', 'e', 'f', 'g']
    const changeMembers = () => {
      for (const change of ['start', 'kill', 'start', 'powerOff'] as const)
        for (const member of others) {
          agents.advance(1500)
          agents[change](member)
        }
    }
    const acknowledged = increment(registers, members, 120, changeMembers)
    assert.is(registers.held('a', 'counter').value, String(acknowledged), `seed ${seed}`)
  }
})

/** Its agent freezes for 7 s, so long after it took the write. Other agents may make so many writes meanwhile. */
function writeAndFreeze(frozen: string, afterMs: number, others: number) {
  const registers = start()
  const { agents } = registers
  const member = members.find((each) => each !== frozen)!
  const write = (at: string, value: string, then?: () => void) =>
    registers.write({ member: at, key: 'log', then }, value, registers.held(at, 'log'))
  const append = (left: number): void => {
    if (left > 0) write(member, `${registers.held(member, 'log').value}+`, () => append(left - 1))
  }
  const first = write(frozen, 'first')
  agents.advance(afterMs)
  agents.network.after(1, () => append(others))
  agents.freeze(frozen, 7000)
  agents.advance(15_000)
  return { first, value: registers.held(frozen, 'log').value }
}

conditional('an agent that freezes during a write does not acknowledge it if it is lost', () => {
  const problems = new Set()
  for (const frozen of members)
    for (let afterMs = 0; afterMs < 60; afterMs += 2) {
      const { first, value } = writeAndFreeze(frozen, afterMs, 1 + (afterMs % 3))
      if (first.result === 'ok') assert.match(value, /^first/, `${frozen} after ${afterMs} ms`)
      if (first.result === 'mismatch') assert.not.match(value, /^first/)
      problems.add(first.problem)
    }
  assert.ok(problems.has(undefined) && problems.has('outcome-unknown'))
})

/** All agents append to one variable while each pauses in turn. Returns the acknowledged appends that are gone. */
function lostAppends(seed: number, pause: (agents: Agents, member: string, ms: number) => void) {
  const registers = start(undefined, seed)
  const { agents, history } = registers
  const random = new Random(seed)
  let isStopped = false
  const append = (member: string): void => {
    if (isStopped) return
    const seen = registers.held(member, 'log')
    const then = () => agents.network.after(random.below(400), () => append(member))
    registers.write({ member, key: 'log', then }, `${seen.value} <${history.length}>`, seen)
  }
  for (const member of members) append(member)
  for (const member of members) {
    agents.advance(5000)
    const before = history.length
    agents.network.until(() => history.slice(before).some((each) => each.member === member), 2000)
    agents.advance(random.below(60))
    pause(agents, member, 500 + random.below(20_000))
  }
  isStopped = true
  agents.advance(30_000)
  const appends = history.flatMap(({ result }, i) => (result === 'ok' ? [`<${i}>`] : []))
  assert.ok(appends.length > 20)
  return appends.filter((each) => !registers.held('a', 'log').value.includes(each))
}

const pauses = {
  freezes: (agents: Agents, member: string, ms: number) => agents.freeze(member, ms),
  'freezes and loses its connections'(agents: Agents, member: string, ms: number) {
    agents.network.silence(member)
    agents.network.after(ms, () => agents.network.healAll())
    agents.freeze(member, ms)
  },
  'is suspended': (agents: Agents, member: string, ms: number) => agents.sleep(member, ms),
}

for (const [name, pause] of Object.entries(pauses))
  conditional(`no acknowledged write is lost if an agent ${name} at a random time`, () => {
    for (let seed = 1; seed <= 10; seed++)
      assert.equal(lostAppends(seed, pause), [], `seed ${seed}`)
  })

conditional('an agent whose network returns late after a pause does not decide alone', () => {
  for (const pause of Object.values(pauses))
    for (const lateMs of [600, 3500]) {
      const registers = start()
      const { agents } = registers
      agents.network.after(30_000, () => registers.write({ member: 'b', key: 'x' }, 'b', absent))
      agents.network.partition(['a'], ['b', 'c'])
      pause(agents, 'a', 55_000)
      // The end of a suspend heals the network.
      agents.network.partition(['a'], ['b', 'c'])
      agents.network.after(lateMs, () => agents.network.healAll())
      const write = registers.write({ member: 'a', key: 'x' }, 'a', absent)
      agents.advance(10_000)
      assert.is(write.result, 'mismatch', `${lateMs} ms late`)
    }
})

conditional(
  'the wait after a freeze counts from its end, and not from the last step before it',
  () => {
    const registers = start()
    const { agents } = registers
    agents.network.after(30_000, () => registers.write({ member: 'b', key: 'x' }, 'b', absent))
    agents.network.partition(['a'], ['b', 'c'])
    agents.freeze('a', 55_000, 1200)
    agents.network.after(4200, () => agents.network.healAll())
    const write = registers.write({ member: 'a', key: 'x' }, 'a', absent)
    agents.advance(10_000)
    assert.is(write.result, 'mismatch')
  },
)

conditional('an agent that is alone after a pause takes a conditional write', () => {
  for (const pause of Object.values(pauses)) {
    const registers = start()
    const { agents } = registers
    agents.network.after(1000, () => {
      for (const member of ['b', 'c']) agents.powerOff(member)
    })
    pause(agents, 'a', 55_000)
    const write = registers.write({ member: 'a', key: 'x' }, 'a', absent)
    assert.ok(agents.network.until(() => write.result === 'ok', 20_000))
  }
})

conditional('a frozen agent whose clock is ahead is no second winner', () => {
  const problems = new Set()
  for (let afterMs = 0; afterMs < 60; afterMs += 2) {
    const registers = new Registers({ seed: 1 })
    const { agents } = registers
    registers.quorum = undefined
    for (const member of members) agents.start(member, {}, member === 'c' ? 10_000 : 0)
    agents.advance(25_000)
    const writes = [registers.write({ member: 'c', key: 'log' }, 'first', absent)]
    agents.advance(afterMs)
    agents.network.after(1, () =>
      writes.push(registers.write({ member: 'a', key: 'log' }, 'second', absent)),
    )
    agents.freeze('c', 7000)
    agents.advance(15_000)
    assert.is(writes.filter(({ result }) => result === 'ok').length, 1, `after ${afterMs} ms`)
    problems.add(writes[0]!.problem)
  }
  assert.ok(problems.has('outcome-unknown'))
})

conditional('a write without a competitor succeeds although its agent freezes', () => {
  for (const frozen of members)
    for (let afterMs = 0; afterMs < 60; afterMs += 6) {
      const { first, value } = writeAndFreeze(frozen, afterMs, 0)
      assert.equal([first.result, value], ['ok', 'first'], `${frozen} after ${afterMs} ms`)
    }
})

conditional('the last agent alive takes a conditional write', () => {
  const registers = start()
  registers.agents.powerOff('b')
  registers.agents.powerOff('c')
  registers.write({ member: 'a', key: 'x' }, 'alone', absent)
  registers.agents.advance(5000)
  assert.is(registers.held('a', 'x').value, 'alone')
})

conditional('a plain write sends no request for a lock', () => {
  const registers = start()
  registers.agents.network.partition(['a'], ['b', 'c'])
  registers.write({ member: 'a', key: 'x' }, 'plain')
  registers.agents.advance(10)
  assert.is(registers.held('a', 'x').value, 'plain')
})

conditional(
  'a write waits for its second copy while the other agents are slow but reachable',
  () => {
    const registers = new Registers({ diskMs: 3000 })
    const { agents } = registers
    for (const member of members) agents.start(member)
    agents.advance(120_000)
    const command = { type: 'set-variables', changes: { x: '1' }, mode: 'upsert', ifMatch: null }
    agents.ask('a', { ...command, copies: null })
    agents.advance(20_000)
    assert.is(agents.replies[0].reply.copies, 2)
  },
)

conditional(
  'an isolated agent answers a write and knows of its minority before the others are down',
  () => {
    const registers = start()
    const { agents } = registers
    agents.network.partition(['a'], ['b', 'c'])
    const write = registers.write({ member: 'a', key: 'x' }, 'alone')
    assert.ok(agents.network.until(() => write.result === 'ok', 5000))
    const view = agents.core('a').view()
    assert.equal([view.memberState('b'), view.minority()], ['suspect', { reached: 1, total: 3 }])
    assert.is(agents.core('b').view().minority(), undefined)
  },
)

conditional('more conditional writes than one step settles are all answered', () => {
  const registers = start()
  const writes = Array.from({ length: 500 }, (_, i) =>
    registers.write({ member: 'a', key: `k${i}` }, 'v', absent),
  )
  registers.agents.network.partition(['a'], ['b', 'c'])
  registers.agents.advance(30_000)
  assert.equal(
    writes.filter(({ start, end }) => start === end),
    [],
  )
})

conditional.run()
