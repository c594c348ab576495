/** A request costs what it returns or changes, and what is kept up to date equals what is computed from everything. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { resources } from '../../../../node/compat/kubernetes/kinds/resources.ts'
import type { KubeObject } from '../../../../node/compat/kubernetes/objects/object.ts'
import { alignmentOf } from '../../../../node/compat/kubernetes/store/align.ts'
import { Documents, documentOf } from '../../../../node/compat/kubernetes/store/documents.ts'
import { surroundingsOf } from '../../../../node/compat/kubernetes/store/relations.ts'
import { namespaceOf } from '../../../../node/compat/kubernetes/store/state.ts'
import { translateWorkload } from '../../../../node/compat/kubernetes/translate/workload.ts'
import { apply, changes, type Manifest, service, World, workload } from './world.ts'

const test = suite('Kubernetes among many jobs')

const deployments = '/apis/apps/v1/namespaces/shop/deployments'

async function pagesOf(world: World, path: string, limit: number): Promise<KubeObject[]> {
  const items: KubeObject[] = []
  let token = ''
  do {
    const { json } = await world.ask('GET', `${path}?limit=${limit}&continue=${token}`)
    token = json.metadata.continue ?? ''
    assert.ok(token === '' || json.items.length === limit, `${path} has a short page`)
    items.push(...json.items)
  } while (token !== '')
  return items
}

/** With so many jobs, pages are computed one by one. */
function fill(world: World, count = 220): void {
  for (let i = 0; i < count; i++)
    world.submit(`shop/j${i}`, { services: [{ name: `j${i}`, port: 'http' }] })
}

function assertAligned(world: World): void {
  const state = world.store.state()
  const due = state.view.jobIds().filter((id) => alignmentOf(state, id)?.steps?.length)
  assert.equal(due, [])
}

function assertIndexed(world: World): void {
  const state = world.store.state()
  const fresh = new Documents(world.backend.sealer).read(state.view)
  const contentsOf = (documents: Documents) => [
    documents.names().sort(),
    documents.index.terms().map((term) => [term, documents.index.idsWith(term)]),
    documents
      .plurals()
      .sort()
      .map((plural) => documents.storedAs(plural).map(({ name, stamp }) => [name, stamp])),
  ]
  assert.equal(contentsOf(state.documents), contentsOf(fresh))
  const all = fresh.names().map((name) => fresh.get(name)!.content().object)
  for (const id of state.view.jobIds().filter((each) => fresh.has(each))) {
    const { object } = fresh.get(id)!.content()
    const objects = all.filter(({ metadata }) => metadata.namespace === namespaceOf(id))
    assert.equal(
      translateWorkload(object, { objects: surroundingsOf(state, object, []) }),
      translateWorkload(object, { objects }),
    )
  }
}

test('the indexes and the controllers miss nothing that a look at everything finds', async () => {
  for (const seed of [1, 2, 3])
    await World.run(async (world) => {
      for (const [i, change] of (await fc.sample(changes, { seed, numRuns: 40 })).entries()) {
        await apply(world, change)
        await world.tend()
        assertAligned(world)
        if (i % 4 === 3) assertIndexed(world)
      }
    })
})

test('the controllers follow what another agent has written', () =>
  World.run(async (world) => {
    const store = async (plural: string, name: string, object: Manifest | null) => {
      const named = { namespace: 'shop', name }
      const content = object && { object: { ...object, metadata: named } }
      const documents = world.store.state().put(documentOf(plural, named), content)
      assert.is(await world.store.commit({ documents }), undefined)
      await world.tend()
    }
    const specOf = (name: string) => world.cluster.view().specs(`shop/${name}`)!.spec
    const offered = () => ['a', 'b'].map((name) => specOf(name).services.length)
    for (const name of ['a', 'b']) await world.put('shop', workload('Deployment', name, {}, 2))
    await world.tend()
    const selecting = (own: string) => ({
      ...service('web', {}),
      spec: { selector: { own }, ports: [{ port: 80, targetPort: 'http', protocol: 'TCP' }] },
    })
    await store('services', 'web', selecting('a'))
    assert.equal(offered(), [1, 0])
    await store('services', 'web', selecting('b'))
    assert.equal(offered(), [0, 1])
    await store('services', 'web', null)
    assert.equal(offered(), [0, 0])
    const before = specOf('a').update.minHealthy
    const spec = { selector: { matchLabels: { own: 'a' } }, minAvailable: 3 }
    const budget = { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata: { name: 'p' } }
    await store('poddisruptionbudgets', 'p', { ...budget, spec })
    assert.is(specOf('a').update.minHealthy, 3)
    await store('poddisruptionbudgets', 'p', null)
    assert.is(specOf('a').update.minHealthy, before)
  }))

test('pages and single objects equal the whole list', () =>
  World.run(async (world) => {
    fill(world)
    for (const change of await fc.sample(changes, { seed: 4, numRuns: 60 }))
      await apply(world, change)
    await world.tend()
    const filled = new Set<string>()
    for (const { apiVersion, plural } of resources) {
      const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`
      const items: KubeObject[] = (await world.ask('GET', `${group}/${plural}`)).json.items
      const keys = items.map(({ metadata }) => `${metadata.namespace ?? ''}/${metadata.name}`)
      assert.equal(keys, [...new Set(keys)].sort(), plural)
      assert.equal(await pagesOf(world, `${group}/${plural}`, items.length > 99 ? 7 : 1), items)
      for (const item of items.slice(0, 20)) {
        const { namespace, name } = item.metadata
        const scope = namespace === undefined ? '' : `/namespaces/${namespace}`
        assert.equal((await world.ask('GET', `${group}${scope}/${plural}/${name}`)).json, item)
        filled.add(plural)
      }
    }
    for (const plural of ['pods', 'events', 'replicasets', 'endpointslices'])
      assert.ok(filled.has(plural), `the changes have made no ${plural}`)
  }))

test('a watch after all pages is told exactly what has changed since each page', () =>
  World.run(async (world) => {
    fill(world)
    const first = (await world.ask('GET', `${deployments}?limit=200`)).json
    world.submit('shop/j0', { labels: { page: 'first' } })
    world.submit('shop/j99', { labels: { page: 'second' } })
    const { resourceVersion, continue: token } = first.metadata
    const second = (await world.ask('GET', `${deployments}?limit=200&continue=${token}`)).json
    assert.equal(second.metadata, { resourceVersion })
    assert.is(second.items.at(-1).metadata.labels.page, 'second')
    await world.ask('DELETE', `${deployments}/j98`)
    const events = await world.watch(`${deployments}?resourceVersion=${resourceVersion}`, 2)
    assert.equal(events, ['DELETED j98', 'MODIFIED j0'])
  }))

test('a watch after only the first page is told to list again after a deletion on a later one', () =>
  World.run(async (world) => {
    fill(world)
    const { resourceVersion } = (await world.ask('GET', `${deployments}?limit=1`)).json.metadata
    await world.ask('DELETE', `${deployments}/j98`)
    const events = await world.watch(`${deployments}?resourceVersion=${resourceVersion}`, 1)
    assert.equal(events, ['ERROR 410'])
  }))

test('a correction that is undone again and again is reported, and still made', () =>
  World.run(async (world) => {
    await world.put('shop', service('web', { app: 'web' }))
    const undo = () => world.submit('shop/web', { labels: { app: 'web' } })
    const errors: string[] = []
    for (let round = 0; round < 9; round++) {
      undo()
      await world.tend().catch(({ message }) => errors.push(message))
    }
    assert.match(errors[0]!, 'the same correction was undone')
    await world.controllers.timers.advance(120_000)
    assert.is(world.cluster.view().specs('shop/web')!.spec.services.length, 1)
  }))

test('requests and controllers look at only the jobs that they concern', () =>
  World.run(async (world) => {
    const create = async (name: string) => {
      const labels = { app: name, release: 'all' }
      assert.is((await world.put('shop', workload('Deployment', name, labels))).status, 201)
      assert.is((await world.put('shop', service(name, labels))).status, 201)
      assert.is(world.cluster.view().specs(`shop/${name}`)!.spec.services.length, 1)
      await world.tend()
    }
    fill(world)
    for (let i = 0; i < 20; i++) await create(`app-${i}`)
    const view = world.cluster.view()
    const { job, specs } = view
    const seen = new Set<string>()
    view.job = (id) => seen.add(id) && job(id)
    view.specs = (id) => seen.add(id) && specs(id)
    const get = (path: string, status: number) => async () =>
      assert.is((await world.ask('GET', path)).status, status)
    const works: { [name: string]: () => Promise<void> } = {
      get: get(`${deployments}/app-3`, 200),
      missing: get(`${deployments}/nothing`, 404),
      page: get(`${deployments}?limit=3`, 200),
      named: get(`${deployments}?fieldSelector=metadata.name=j7`, 200),
      services: get('/api/v1/services?limit=3', 200),
      endpoints: get('/api/v1/namespaces/shop/endpoints/j7', 200),
      pod: get('/api/v1/namespaces/shop/pods/j7-0-00000000', 404),
      create: () => create('new'),
      async native() {
        world.submit('shop/other')
        await world.tend()
      },
    }
    for (const [name, work] of Object.entries(works)) {
      seen.clear()
      await work()
      assert.ok(seen.size <= 5, `${name} has looked at ${seen.size} jobs`)
    }
  }))

test.run()
