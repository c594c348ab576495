import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const test = suite('anti-entropy with slow answers')

for (const [first, second] of [
  ['a', 'b'],
  ['b', 'a'],
])
  test(`${second} learns that ${first} is back, although every answer takes over 3 s`, () => {
    let isDeaf = false
    const agents = new Agents({
      nodeOf: (site) => ({ labels: { site } }),
      isLost: (from) => isDeaf && from === first,
    })
    const isLeaving = () => agents.core(second).view().nodeBody(first)?.isLeaving
    agents.start(first)
    agents.start(second)
    agents.advance(40_000)
    agents.tell(first, { type: 'leave-requested', keepTasks: false })
    agents.advance(30_000)
    agents.tell(second, { type: 'leave-requested', keepTasks: false })
    agents.advance(60_000)
    agents.start(first)
    agents.advance(80_000)
    isDeaf = true
    agents.start(second)
    agents.advance(14_000)
    assert.is(isLeaving(), true)
    isDeaf = false
    agents.network.latencyMs = 1600
    agents.advance(60_000)
    assert.is(isLeaving(), undefined)
  })

test.run()
