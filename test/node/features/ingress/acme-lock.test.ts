/** Which agents order a certificate, on real cores in virtual time. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Certificates } from '../../../../scripts/controller-fuzzer/subjects/certificates.ts'
import type { World } from '../../../../scripts/controller-fuzzer/world/world.ts'
import { withWorld } from '../../world.ts'

const test = suite('ACME lock')
const lifeMs = 600_000

async function start(world: World): Promise<Certificates> {
  const certificates = world.use(Certificates)
  certificates.lifeMs = lifeMs
  for (const node of world.nodes()) certificates.start(node)
  await world.advance(15_000)
  return certificates
}

test(
  'only the side with a quorum renews, until the certificate is about to expire',
  withWorld(3, async (world) => {
    const { orders } = await start(world)
    assert.is(orders.splice(0).length, 1)
    world.network.partition(['n1', 'n2'], ['n3'])
    await world.advance(0.8 * lifeMs)
    assert.match(orders.splice(0).join(), /^n[12]$/)
    await world.advance(0.1 * lifeMs)
    assert.equal(orders, ['n3'])
  }),
)

test(
  'one node of two gets its first certificate after a minute',
  withWorld(2, async (world) => {
    world.powerOff('n2')
    const certificates = await start(world)
    assert.equal(certificates.orders, [])
    await world.advance(75_000)
    assert.equal([certificates.orders, certificates.pending()], [['n1'], undefined])
  }),
)

test(
  'a single node orders at once',
  withWorld(1, async (world) => {
    assert.is((await start(world)).pending(), undefined)
    assert.is(world.node('n1')!.view().variable('acme-order'), undefined)
  }),
)

test(
  'voters without quorum writes do not delay an order',
  withWorld(3, async (world) => {
    for (const id of ['n2', 'n3']) world.node(id)!.describe({ coordinates: false })
    const certificates = await start(world)
    assert.equal([certificates.orders.length, certificates.pending()], [1, undefined])
  }),
)

test.run()
