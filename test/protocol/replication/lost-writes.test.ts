/** A write that loses is reported, and one that was replaced is not, however often others write its key meanwhile. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { limits } from '../../../protocol/base/limits.ts'
import { Registers } from '../../../scripts/testbed/worlds/registers.ts'

const lostWrites = suite('protocol/replication/lost-writes')

function start(members = ['a', 'b', 'c']) {
  const registers = new Registers()
  const { agents } = registers
  registers.quorum = undefined
  const write = (member: string, value: string) => {
    const written = registers.write({ member, key: 'x' }, value)
    assert.ok(agents.network.until(() => written.result === 'ok', 15_000))
    agents.advance(100)
  }
  const takeTurns = (turns: number) => {
    for (let turn = 0; turn < turns; turn++)
      for (const member of ['b', 'c']) write(member, `${turn} of ${member}`)
  }
  const conflictsAtRest = () => {
    agents.advance(120_000)
    assert.ok(agents.areEqual())
    return agents.network.running().map((member) => agents.core(member).view().conflicts().length)
  }
  for (const member of members) agents.start(member)
  agents.advance(10_000)
  write('b', 'first')
  return { agents, write, takeTurns, conflictsAtRest }
}

for (const turns of [1, limits.versionsPerKey, 3 * limits.spansPerKey]) {
  lostWrites(`a write in a partition is reported after ${turns} turns of the others`, () => {
    const { agents, write, takeTurns, conflictsAtRest } = start()
    agents.network.partition(['a'], ['b', 'c'])
    write('a', 'of a')
    takeTurns(turns)
    agents.network.healAll()
    assert.equal(conflictsAtRest(), [1, 1, 1])
  })

  lostWrites(`an author that returns after ${turns} turns and a witness's report is heard`, () => {
    const { agents, write, takeTurns, conflictsAtRest } = start(['a', 'b', 'c', 'd'])
    takeTurns(2)
    agents.network.partition(['a', 'd'], ['b', 'c'])
    write('a', 'of a')
    takeTurns(turns)
    agents.kill('a')
    agents.network.healAll()
    conflictsAtRest()
    agents.start('a')
    assert.equal(conflictsAtRest(), [1, 1, 1, 1])
  })

  lostWrites(`an author that has missed ${turns} turns reports nothing`, () => {
    const { agents, write, takeTurns, conflictsAtRest } = start()
    write('a', 'of a')
    agents.network.partition(['a'], ['b', 'c'])
    takeTurns(turns)
    agents.network.healAll()
    assert.equal(conflictsAtRest(), [0, 0, 0])
  })

  lostWrites(`a witness that has missed ${turns} turns reports nothing`, () => {
    for (const author of ['b', 'c']) {
      const { agents, write, takeTurns, conflictsAtRest } = start()
      takeTurns(2)
      write(author, 'second')
      agents.network.partition(['a'], ['b', 'c'])
      takeTurns(turns)
      agents.network.healAll()
      assert.ok(agents.network.until(() => agents.areEqual(), 30_000))
      agents.powerOff(author)
      assert.equal(conflictsAtRest(), [0, 0])
    }
  })
}

for (const [order, count, conflicts] of [
  ['scale delete submit', 1, 1],
  ['delete scale submit', 1, 1],
  ['delete submit scale', 0, 0],
] as const)
  lostWrites(`a job has the later count after ${order}, with the scale in a partition`, () => {
    const { agents, conflictsAtRest } = start()
    const web = { id: 'web', tasks: [{ name: 'main', process: { command: ['sleep', '1000'] } }] }
    const about = { job: 'web', ifMatch: null, copies: null }
    const acts = {
      submit: () => agents.submit('b', web),
      delete: () => agents.ask('b', { type: 'delete-job', ...about }),
      scale: () => agents.ask('a', { type: 'scale-job', count: 0, ...about }),
    }
    acts.submit()
    agents.advance(5000)
    agents.network.partition(['a'], ['b', 'c'])
    for (const act of order.split(' ')) {
      acts[act]()
      agents.advance(15_000)
    }
    const history = agents.core('b').view().history('web')
    assert.is(history.map(({ field }) => field).join(), 'spec,spec,spec')
    agents.network.healAll()
    assert.equal(conflictsAtRest(), [conflicts, conflicts, conflicts])
    const view = agents.core('c').view()
    assert.is(view.job('web')!.count, count)
    assert.is(view.history('web').filter(({ value }) => value === null).length, 1)
  })

lostWrites.run()
