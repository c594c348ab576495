import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Contents } from '../../../../scripts/controller-fuzzer/subjects/contents.ts'
import { Stores } from '../../../../scripts/controller-fuzzer/subjects/stores.ts'
import { withWorld } from '../../world.ts'

const test = suite('pushed files in a network partition')

test(
  'an unused file stays while a node is cut off, because a job there may name it',
  withWorld(3, async (world) => {
    const stores = world.use(Stores)
    for (const node of world.nodes()) stores.start(node)
    const sha256 = world.use(Contents).add('file')
    world.spawn(stores.push(world.node('n1'), sha256))
    await world.advance(5000)
    const holders = stores.holdersOf(sha256)
    assert.ok(holders.includes('n1'))
    world.network.partition(['n1', 'n2'], ['n3'])
    stores.areDisksShort = true
    await world.advance(400_000)
    assert.equal(stores.holdersOf(sha256), holders)
    world.network.healAll()
    await world.advance(400_000)
    assert.equal(stores.holdersOf(sha256), [])
  }),
)

test.run()
