/** A watch computes only what a change concerns, and still has the same objects as a list. */
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { resources } from '../../../../node/compat/kubernetes/kinds/resources.ts'
import type { Call } from '../../../../node/compat/kubernetes/server/call.ts'
import { Listings } from '../../../../node/compat/kubernetes/server/listings.ts'
import { Known, Look } from '../../../../node/compat/kubernetes/server/look.ts'
import type { Objects } from '../../../../node/compat/kubernetes/server/read.ts'
import { everything, scanAll } from '../../../../node/compat/kubernetes/server/scan.ts'
import { TouchedFeed } from '../../../../node/compat/kubernetes/server/touched.ts'
import { apply, changes, World } from './world.ts'

const test = suite('Kubernetes watches')

/** The looks of watches on these kinds, without their timer. */
class Looks {
  readonly #world: World
  readonly #feed: TouchedFeed
  readonly watches: { readonly call: Call; readonly known: Known }[]

  constructor(world: World, plurals?: readonly string[]) {
    this.#world = world
    this.#feed = new TouchedFeed(world.store)
    this.watches = resources
      .filter(({ source, plural }) => plurals?.includes(plural) ?? source !== undefined)
      .map((resource) => ({ call: { resource, store: world.store } as Call, known: new Known() }))
  }

  /** With `refresh` it also sweeps. With `isRefresh` alone it only repeats the recent jobs. */
  async look(isRefresh = false, refresh?: number): Promise<void> {
    const look = new Look(this.#world.store, new Listings())
    const touched = await this.#feed.take(isRefresh)
    for (const { call, known } of this.watches) {
      const compared = await look.compare(call, everything, known, touched && { touched, refresh })
      await known.update(compared, look.reading)
    }
  }

  async assertSameAsLists(): Promise<void> {
    const plain = (all: Objects) =>
      Object.fromEntries([...all].map(([key, { object }]) => [key, object]))
    for (const { call, known } of this.watches)
      assert.equal(
        plain(known.objects),
        plain(await scanAll(call, everything)),
        call.resource.plural,
      )
  }
}

test('the changes alone keep the objects of a watch equal to a list', async () => {
  const filled = new Set<string>()
  for (const seed of [1, 2])
    await World.run(async (world) => {
      const looks = new Looks(world)
      for (const change of await fc.sample(changes, { seed, numRuns: 40 })) {
        await apply(world, change)
        await world.tend()
        await looks.look(true)
        await looks.assertSameAsLists()
        for (const { call, known } of looks.watches)
          if (known.objects.size > 0) filled.add(call.resource.plural)
      }
    })
  for (const plural of ['pods', 'events', 'replicasets', 'services', 'endpointslices'])
    assert.ok(filled.has(plural), `the changes have made no ${plural}`)
})

test('a service that its job no longer offers is deleted at the next look', () =>
  World.run(async (world) => {
    const looks = new Looks(world, ['services'])
    for (const name of ['one', 'two', 'three']) {
      world.submit('shop/web', { services: [{ name, port: 'http' }] })
      await looks.look()
      const known = [...looks.watches[0]!.known.objects.keys()]
      assert.equal(known, ['default/kubernetes', 'kube-system/kube-dns', `shop/${name}`])
    }
  }))

for (const [how, isRefresh, refresh] of [
  ['the repeat of recent jobs', true, undefined],
  ['the sweep', false, 1],
] as const)
  test(`${how} finds the pod of a slot that has begun to wait, which no record tells`, () =>
    World.run(async (world) => {
      const looks = new Looks(world, ['pods'])
      const { cluster } = world
      await looks.look()
      const tasks = [{ name: 'main', process: { command: ['x'] }, resources: { memory: 500_000 } }]
      world.submit('shop/web', { count: 1, tasks })
      await looks.look()
      const since = cluster.view().time()
      cluster.until(() => cluster.view().time() > since + 2500, 'the slot has waited')
      await looks.look()
      assert.is(looks.watches[0]!.known.objects.size, 0)
      await looks.look(isRefresh, refresh)
      assert.is(looks.watches[0]!.known.objects.size, 1)
    }))

test('a watch without a name does not compute all jobs for one change', () =>
  World.run(async (world) => {
    const count = 1000
    for (let i = 0; i < count; i++) world.submit(`shop/j${i}`)
    const path = '/apis/apps/v1/namespaces/shop/deployments?watch=1&labelSelector=round'
    const { body } = await fetch(world.url + path, { signal: AbortSignal.timeout(100_000) })
    const input = Readable.fromWeb(body as never)
    const lines = createInterface({ input })[Symbol.asyncIterator]()
    const view = world.cluster.view()
    const { job } = view
    const seen = new Set<string>()
    view.job = (id) => seen.add(id) && job(id)
    const change = async (labels: object): Promise<string> => {
      seen.clear()
      world.submit('shop/j7', { labels })
      const { type, object } = JSON.parse((await lines.next()).value)
      return `${type} ${object.metadata.name}`
    }
    assert.is(await change({ round: '1' }), 'ADDED j7')
    assert.is(await change({ round: '2' }), 'MODIFIED j7')
    assert.is(await change({}), 'DELETED j7')
    input.destroy()
    assert.ok(seen.size < count / 2, `it has looked at ${seen.size} jobs`)
  }))

test.run()
