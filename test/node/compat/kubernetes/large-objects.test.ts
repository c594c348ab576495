/** Objects that do not fit into one message. */

import { createHash } from 'node:crypto'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { choose } from '../../../../node/cli/backup/restore-items.ts'
import { newKeyring } from '../../../../node/cluster/identity/keyring.ts'
import { secrets } from '../../../../node/compat/kubernetes/kinds/settings.ts'
import { TouchedFeed } from '../../../../node/compat/kubernetes/server/touched.ts'
import { Documents } from '../../../../node/compat/kubernetes/store/documents.ts'
import { phasesOf, secretValue } from '../../../../node/compat/kubernetes/store/parts.ts'
import { Store } from '../../../../node/compat/kubernetes/store/store.ts'
import { Unpacked } from '../../../../node/compat/kubernetes/store/unpacked.ts'
import { commandOf } from '../../../../node/compat/shared/commit.ts'
import { itemsOf } from '../../../../node/features/backup/state/items.ts'
import { restore } from '../../../../node/features/backup/state/restore.ts'
import { toText } from '../../../../node/features/variables/bundles.ts'
import { Sealer } from '../../../../node/tasks/secrets/sealer.ts'
import { Secrets } from '../../../../node/tasks/secrets/secrets.ts'
import { readBundle } from '../../../../protocol/records/bundle.ts'
import { TestBackend } from '../../api/backend.ts'
import { TestCluster } from '../../api/cluster.ts'
import { TestControllers } from './operators/controllers.ts'
import { World } from './world.ts'

const test = suite('large Kubernetes objects')

const mib = 2 ** 20
const path = '/api/v1/namespaces/default'

function noise(seed: string, outputLength: number): string {
  return createHash('shake128', { outputLength }).update(seed).digest('base64')
}

function secret(seed: string, bytes = 300_000) {
  const metadata = { name: 'big', namespace: 'default' }
  return { apiVersion: 'v1', kind: 'Secret', metadata, data: { a: noise(seed, bytes) } }
}

function mounted(world: World) {
  return readBundle('big.secret', (name) => secretValue(world.store.state(), name) ?? undefined)
}

function recordCount(world: World): number {
  const view = world.cluster.view()
  return view.documents('k8s-part:').length + view.secrets().length + view.variables().length
}

test('a Secret of 1 MiB is stored, replaced and deleted without leftovers', () =>
  World.run(async (world) => {
    const first = secret('first', mib)
    assert.is((await world.ask('POST', `${path}/secrets`, first)).status, 201)
    assert.ok((await world.ask('GET', `${path}/secrets/big`)).json.data.a === first.data.a)
    assert.ok(mounted(world).a.base64 === first.data.a)

    const second = secret('second')
    assert.is((await world.ask('PUT', `${path}/secrets/big`, second)).status, 200)
    assert.ok(mounted(world).a.base64 === second.data.a)

    assert.is((await world.ask('DELETE', `${path}/secrets/big`)).status, 200)
    assert.is(recordCount(world), 0)

    const refused = await world.ask('POST', `${path}/secrets`, secret('third', mib + 1))
    assert.equal([refused.status, refused.json.details.causes[0].field], [422, 'data'])
  }))

test('a pod reads Secrets whose names are too long for a record, and differ only at the end', () =>
  World.run(async (world) => {
    const objects = ['a', 'b'].map((last) => ({
      ...secret(last),
      metadata: { name: `${'long'.repeat(56)}-${last}` },
    }))
    for (const each of objects)
      assert.is((await world.ask('POST', `${path}/secrets`, each)).status, 201)
    const envFrom = objects.map(({ metadata }) => ({ secretRef: metadata }))
    const spec = { containers: [{ name: 'main', image: 'main', envFrom }] }
    await world.ask('POST', `${path}/pods`, { metadata: { name: 'reader' }, spec })
    const names = JSON.stringify(world.cluster.view().job('reader.pod')).match(/long[^"]*secret/g)!
    const read = (name: string) => secretValue(world.store.state(), name) ?? undefined
    const values = [...new Set(names)].map((name) => readBundle(name, read).a.base64)
    assert.ok(values.join() === objects.map(({ data }) => data.a).join())
    for (const { metadata } of objects)
      await world.ask('DELETE', `${path}/secrets/${metadata.name}`)
    assert.is(recordCount(world), 0)
  }))

test('a ConfigMap whose text grows in JSON reaches its pods too', () =>
  World.run(async (world) => {
    const map = { metadata: { name: 'text' }, data: { a: 'é'.repeat(mib / 2) } }
    assert.is((await world.ask('POST', `${path}/configmaps`, map)).status, 201)
    const bundle = readBundle(
      'text.configmap',
      (name) => world.cluster.view().variable(name)?.value,
    )
    assert.ok(toText(bundle.a) === map.data.a)
  }))

test('what an older agent cannot mount is rejected', () =>
  World.run(async (world) => {
    world.cluster.changeNode('n1', { hasInstanceControls: false })
    const { status, json } = await world.ask('POST', `${path}/secrets`, secret('a'))
    assert.equal([status, recordCount(world)], [422, 0])
    assert.match(json.message, 'upgrade all nodes')
  }))

test('a restore by name or by folder brings back whole objects, and no others', () =>
  World.run(async (world) => {
    const shop = '/api/v1/namespaces/shop'
    const paths = [`${path}/secrets/big`, `${path}/configmaps/a`, `${shop}/serviceaccounts/a`]
    await world.ask('POST', `${path}/secrets`, secret('a'))
    for (const each of paths.slice(1))
      await world.ask('POST', each.slice(0, -2), { metadata: { name: 'a' } })
    const backup = itemsOf(world.cluster.view())
    for (const each of paths) await world.ask('DELETE', each)
    for (const item of choose(backup, { names: ['big.secret', 'shop/'] }, ''))
      await restore(item, world.backend)
    const answers = await Promise.all(paths.map((each) => world.ask('GET', each)))
    assert.equal(
      answers.map(({ status }) => status),
      [200, 404, 200],
    )
    assert.ok(mounted(world).a.base64 === answers[0].json.data.a)
  }))

test('a write that breaks off leaves the old object, and only its author deletes the parts', () =>
  World.run(async (world) => {
    const { cluster, store } = world
    const old = secret('old')
    await world.ask('POST', `${path}/secrets`, old)
    const own = { 'mine.part-0123abcd-1': 'x' }
    cluster.apply({ type: 'set-variables', changes: own, copies: null })
    const whole = recordCount(world)
    const plan = secrets.write(store.state(), secret('new'), { object: old, written: 0 })
    for (const command of phasesOf(plan).before) cluster.apply(command)
    const withStrays = recordCount(world)
    assert.ok(withStrays > whole)

    cluster.start('n2')
    cluster.agents.network.advance(11 * 60_000)
    const other = new TestControllers(cluster, new Store(new TestBackend(cluster, 'n2'), []))
    await other.run()
    await world.tend()
    cluster.agents.network.advance(11 * 60_000)
    await other.run()
    cluster.settle()
    assert.is(recordCount(world), withStrays)

    await world.tend()
    assert.is(recordCount(world), whole)
    assert.ok(mounted(world).a.base64 === old.data.a)
    assert.ok((await world.ask('GET', `${path}/secrets/big`)).json.data.a === old.data.a)
  }))

test('a write that loses to another deletes its parts at once', () =>
  World.run(async (world) => {
    const plan = secrets.write(world.store.state(), secret('late'), undefined)
    const foreseen = world.store.commit(plan)
    const small = secrets.write(world.store.state(), secret('early', 10), undefined)
    world.cluster.request(commandOf([small]))
    assert.is((await foreseen)?.code, 'version-mismatch')
    assert.is(recordCount(world), 1)
  }))

test('watches hear of an object when its last part arrives, and of no other', () =>
  World.run(async (world) => {
    const feed = new TouchedFeed(world.store)
    const { before, main } = phasesOf(secrets.write(world.store.state(), secret('a'), undefined))
    world.cluster.apply(commandOf([main]))
    await feed.take(false)
    for (const command of before) world.cluster.apply(command)
    const touched = await feed.take(false)
    assert.equal(touched?.documents, [{ plural: 'secrets', namespace: 'default', name: 'big' }])
  }))

test('the sum of large objects has a limit, with a warning before it', () =>
  World.run(async (world) => {
    const large = (name: string) => ({
      metadata: { name },
      template: { metadata: { annotations: { a: 'x'.repeat(2.8 * mib) } } },
    })
    const create = (name: string) => world.ask('POST', `${path}/podtemplates`, large(name))
    const warned = []
    for (let i = 0; i < 22; i++) warned.push((await create(`t${i}`)).headers.has('warning'))
    assert.is(warned.indexOf(true), 18)
    assert.is((await create('last')).status, 403)
    const small = { metadata: { name: 'small' } }
    assert.is((await world.ask('POST', `${path}/configmaps`, small)).status, 201)
    await world.ask('DELETE', `${path}/podtemplates/t0`)
    assert.is((await create('last')).status, 201)
  }))

test('large contents leave the memory unless they are recent or in use', async () => {
  setFlagsFromString('--expose-gc')
  const unpacked = new Unpacked()
  const counts = [0, 0, 0, 0]
  const readers = counts.map((_, i) =>
    unpacked.lazily(3 * mib, () => ({ object: { metadata: { name: `${counts[i]++}` } } })),
  )
  const watched = readers[0]().object
  readers.slice(1).forEach((read) => void read())
  await new Promise(setImmediate)
  runInNewContext('gc')()
  readers.toReversed().forEach((read) => void read())
  assert.equal(counts, [1, 2, 1, 1])
  assert.is(readers[0]().object, watched)
})

for (const hadKey of [false, true])
  test(`a re-encrypted Secret opens if a node ${hadKey ? 'drops' : 'never had'} its old key`, async () => {
    const cluster = new TestCluster(['n1'])
    const [old, fresh] = [newKeyring(), newKeyring()]
    const [name, object] = ['k8s:secrets:default:big', secret('a', 100_000)]
    const documents = new Documents(new Sealer(old)).changes(name, { object }, undefined)
    cluster.apply(commandOf([{ documents }]))
    const keyring = { ...fresh, former: hadKey ? old.keys : [] }
    const reader = new Documents(new Sealer(keyring)).read(cluster.view())
    await new Secrets({
      keyring: { ...fresh, former: old.keys },
      view: () => cluster.view(),
      request: async (command) => cluster.request(command),
      hasAbsentNodes: () => false,
    }).renewSeals(true)
    keyring.former = []
    keyring.keys = [...fresh.keys]
    assert.equal(reader.read(cluster.view()).get(name)!.content().object, object)
  })

test.run()
