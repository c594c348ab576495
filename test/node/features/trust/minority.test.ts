/** A key that only one machine has, on real cores in virtual time. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { newKeyring } from '../../../../node/cluster/identity/keyring.ts'
import { submit } from '../../../../scripts/controller-fuzzer/subjects/jobs.ts'
import { secretsOf } from '../../../../scripts/controller-fuzzer/subjects/keys.ts'
import { Pools } from '../../../../scripts/controller-fuzzer/subjects/pools.ts'
import { withWorld } from '../../world.ts'

const test = suite('keys of a minority')

async function setSecret(world, { request, backend: { sealer } }, value = 'pw') {
  const secret = {
    name: 'db',
    sealed: sealer.seal('db', value),
    valueId: sealer.nameOf('db', value),
  }
  const reply = request({ type: 'set-secret', ...secret, mode: 'upsert', ifMatch: null, copies: 2 })
  await world.advance(1000)
  assert.ok((await reply).ok)
}

async function replaceKey(world, { keyring }) {
  world.spawn(keyring.replace({ keys: newKeyring().keys, former: keyring.keys }))
  await world.advance(1000)
}

test(
  'a node that rotates alone leaves the secrets readable for the others',
  withWorld(3, async (world) => {
    const [one, , lone] = world.nodes()
    await setSecret(world, one)
    world.network.partition(['n1', 'n2'], ['n3'])
    await world.advance(60_000)
    await replaceKey(world, lone)
    world.spawn(secretsOf(lone).renewSeals(true))
    await world.advance(5000)
    assert.is(one.backend.sealer.open('db', lone.view().secret('db').sealed), 'pw')
  }),
)

test(
  'a node that rotates while the others are shut down does the same, until they are forgotten',
  withWorld(3, async (world) => {
    const [one, , lone] = world.nodes()
    await setSecret(world, one)
    for (const id of ['n1', 'n2'])
      world.agents.tell(id, { type: 'leave-requested', keepTasks: false })
    await world.advance(60_000)
    assert.is(lone.view().minority(), undefined)
    const keyAfterRenewal = async () => {
      world.spawn(secretsOf(lone).renewSeals(true))
      await world.advance(5000)
      return lone.view().secret('db').sealed.key
    }
    const shared = await keyAfterRenewal()
    await replaceKey(world, lone)
    lone.describe({ keys: [lone.backend.sealer.key] })
    assert.is(await keyAfterRenewal(), shared)
    for (const member of ['n1', 'n2'])
      world.spawn(lone.request({ type: 'forget-node', member, copies: null }))
    await world.advance(5000)
    assert.is(await keyAfterRenewal(), lone.backend.sealer.key)
  }),
)

test(
  'a pool keeps an empty machine while it has the only key of a secret',
  withWorld(3, async (world) => {
    const [one] = world.nodes()
    const pools = world.use(Pools)
    for (const subject of world.subjects.values())
      for (const node of world.nodes()) subject.start?.(node)
    await pools.setUp(one)
    await world.advance(3000)
    const spare = world.nodes().at(-1)
    await replaceKey(world, spare)
    await setSecret(world, spare)
    // The previous value is kept for a job that has run with it.
    const constraints = [{ attribute: 'node.id', operator: '=', value: one.id }]
    const files = [{ path: 'db', text: '{starling.secret.db}', onChange: 'restart' }]
    world.spawn(submit(one, { id: 'user', constraints }, { files }))
    await world.advance(120_000)
    assert.equal([...world.destroyed], [])
    await setSecret(world, one, 'second')
    assert.ok(one.view().secret('db').before)
    await world.advance(180_000)
    assert.equal([...world.destroyed], [], 'the previous value needs the key too')
    await setSecret(world, one, 'third')
    await world.advance(180_000)
    assert.ok(world.destroyed.has(spare.id))
  }),
)

test.run()
