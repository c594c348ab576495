/** The time of the newest backup with a current state, on real cores in virtual time. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { witness, witnessedAt } from '../../../../node/features/backup/scheduled/witness.ts'
import { withWorld } from '../../world.ts'

const test = suite('backup witness')

test(
  'a late write behind a network partition does not lower the time, and old times go',
  withWorld(3, async (world) => {
    const note = async (member, at) => {
      world.spawn(witness(world.node(member).backend, at))
      await world.advance(20_000)
    }
    await note('n1', 100)
    world.network.partition(['n1', 'n2'], ['n3'])
    await note('n1', 300)
    await note('n3', 200)
    world.network.healAll()
    await world.advance(60_000)
    for (const { view } of world.nodes()) assert.is(witnessedAt(view()), 300)
    await note('n2', 400)
    const view = world.node('n3').view()
    assert.equal(
      view.documents('backup:').map(({ name }) => name),
      ['backup:witness:400'],
    )
    assert.equal(view.conflicts(), [])
  }),
)

test.run()
