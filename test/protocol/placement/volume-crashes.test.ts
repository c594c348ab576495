/** A node acts on a stored request about its volume, also if it is killed before it has done so. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { database, second } from './volume-cluster.ts'

const test = suite('protocol/placement/volume-crashes')

/** Returns the volumes that are left in the end, as `job@here` or `job@elsewhere`. */
function volumesAfterCrash(members, write, commandOf) {
  const agents = new Agents({ seed: 1 })
  for (const member of members) agents.start(member, { disk: 1000 })
  agents.advance(20 * second)
  agents.submit('a', database(1, 1))
  agents.advance(20 * second)
  agents.ask('a', { type: 'delete-job', job: 'db', ifMatch: null, copies: null })
  agents.advance(60 * second)
  const volumes = () => agents.core('a').view().volumes()
  const [{ member, id }] = volumes()
  const other = members.find((each) => each !== member)
  agents.crashAt(member, { write, isDurable: true })
  agents.ask(member, { ...commandOf(other), member, volume: id, copies: null })
  agents.advance(second)
  agents.crashAt(member, { write: 0, isDurable: true })
  if (!agents.network.isRunning(member)) agents.start(member, { disk: 1000 })
  agents.advance(60 * second)
  const kept = volumes().filter(({ state }) => state !== 'left-behind')
  return kept.map((each) => `${each.job}@${each.member === member ? 'here' : 'elsewhere'}`)
}

const deletion = () => ({ type: 'delete-volume', isForced: false })
const gift = () => ({ type: 'give-volume', job: 'other' })
const move = (to) => ({ type: 'move-volume', to })

for (const [name, commandOf, members, expected] of [
  ['deletion', deletion, ['a'], []],
  ['deletion', deletion, ['a', 'b', 'c'], []],
  ['gift', gift, ['a'], ['other@here']],
  ['gift', gift, ['a', 'b', 'c'], ['other@here']],
  ['move', move, ['a', 'b', 'c'], ['db@elsewhere']],
])
  test(`a ${name} takes effect after a crash, in a cluster of ${members.length}`, () => {
    for (const write of [1, 2, 3])
      assert.equal(volumesAfterCrash(members, write, commandOf), expected, `write ${write}`)
  })

test.run()
