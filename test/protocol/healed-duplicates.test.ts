/** Messages are lost for a while after a network partition, so the nodes notice its end at different times. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../protocol/base/random.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const healed = suite('duplicates after a network partition')
const left = ['n1', 'n2']
const right = ['n3', 'n4', 'n5']
const jobs = [...'abcdefghijkl']

for (let seed = 1; seed <= 8; seed++)
  healed(`they stop within 10 s after the last lost message, seed ${seed}`, () => {
    const random = new Random(seed)
    let isLossy = false
    const isLost = (from, to) =>
      isLossy && left.includes(from) !== left.includes(to) && random.chance(7, 10)
    const agents = new Agents({ seed, isLost, isQuiet: true })
    for (const member of [...left, ...right]) agents.start(member)
    agents.advance(4000)
    for (const id of jobs) agents.submit('n1', { id, count: 2 })
    agents.advance(15_000)
    agents.network.partition(left, right)
    agents.advance(30_000)
    assert.is(agents.tasks().length, 4 * jobs.length)

    isLossy = true
    agents.network.healAll()
    agents.advance(7000)
    isLossy = false
    const isSettled = () => agents.tasks().length === 2 * jobs.length
    assert.ok(agents.network.until(isSettled, 10_000), `${agents.tasks()}`)
  })

healed.run()
