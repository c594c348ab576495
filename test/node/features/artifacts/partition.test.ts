import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { documentsOf } from '../../../../node/features/backup/scheduled/documents.ts'
import { Backups } from '../../../../scripts/controller-fuzzer/subjects/backups.ts'
import { Contents } from '../../../../scripts/controller-fuzzer/subjects/contents.ts'
import { Snapshots } from '../../../../scripts/controller-fuzzer/subjects/snapshots.ts'
import { Stores } from '../../../../scripts/controller-fuzzer/subjects/stores.ts'
import { withWorld } from '../../world.ts'

const test = suite('files and backups in a network partition')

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

test(
  'the snapshot that an absent node knows stays, and later ones do not pile up',
  withWorld(3, async (world) => {
    const [stores, snapshots] = [world.use(Stores), world.use(Snapshots)]
    for (const node of world.nodes()) for (const each of [stores, snapshots]) each.start(node)
    world.spawn(snapshots.setUp(world.node('n1')))
    await world.advance(200_000)
    const volumesAt = (id) => world.node(id).view().volumes()
    const all = [...world.machines.keys()]
    const absent = all.find((id) => volumesAt(id).every(({ member }) => member !== id))
    const others = all.filter((id) => id !== absent)
    const keptOf = (archives) =>
      archives.filter((each) => stores.holdersOf(each).some((id) => id !== absent))
    const named = (id) => keptOf(volumesAt(id).flatMap(({ archives }) => archives))
    const known = named(absent)
    world.network.partition([absent], others)
    await world.advance(400_000)
    const later = named(others[0])
    assert.ok(known.length > 0 && later.length > 0)
    await world.advance(600_000)
    assert.equal([keptOf(known), keptOf(later)], [known, []])
    world.network.healAll()
    await world.advance(200_000)
    assert.equal(keptOf(known), [])
  }),
)

test(
  'no backup is deleted after a lone node and a new one have raised the retention',
  withWorld(3, async (world) => {
    const backups = world.use(Backups)
    for (const node of world.nodes()) backups.start(node)
    world.spawn(backups.setUp(world.node('n1')))
    await world.advance(270_000)
    const deleted = world.counts.get('backups deleted')
    assert.ok(deleted > 0)
    world.network.partition(['n1', 'n2'], ['n3'])
    world.addMachine('n3')
    await world.advance(30_000)
    const { schedule } = documentsOf(world.node('n3').backend)
    const written = schedule.write({ ...schedule.read(), keep: 100 })
    await world.advance(310_000)
    assert.is((await written).copies, 2)
    assert.is(world.counts.get('backups deleted'), deleted)
    const waiting = () => world.nodes().flatMap(({ gate }) => gate.waiting())
    assert.is(waiting()[0].kind, 'backup')
    world.network.healAll()
    await world.advance(200_000)
    assert.equal([world.counts.get('backups deleted'), waiting()], [deleted, []])
  }),
)

test.run()
