/** A pod on an unreachable node stays listed, so that clients can relabel or delete it before the node returns. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Fields } from '../../../../node/compat/kubernetes/objects/object.ts'
import { readService } from '../../../../node/features/discovery/read-table.ts'
import { TableReader } from '../../../../node/features/discovery/table-reader.ts'
import { memberNamed } from '../../api/cluster.ts'
import { askOf } from '../../api/fixture.ts'
import { service, World, workload } from './world.ts'

const test = suite('pods on unreachable nodes')
const shop = '/api/v1/namespaces/shop'

async function podsOf(world: World): Promise<Fields[]> {
  return (await world.ask('GET', `${shop}/pods`)).json.items
}

async function relabel(world: World, name: string, labels: object): Promise<number> {
  const type = { 'content-type': 'application/merge-patch+json' }
  const body = { metadata: { labels } }
  return (await askOf(world.url, 'PATCH', `${shop}/pods/${name}`, body, type)).status
}

function routedAt(world: World, node: string, name: string): string[] {
  const { endpoints } = world.cluster.view(node).service(`shop/${name}`)!
  return endpoints.map(({ member }) => member.slice(-2))
}

/** The workload has a pod on n1 and one on n2, which has the label `role=primary`. Then n2 is cut off. */
function withLostPrimary(kind: string, run: (world: World, pod: Fields) => Promise<void>) {
  return World.run(async (world) => {
    const { cluster } = world
    cluster.start('n2')
    cluster.changeNode('n2', { runtimes: ['process', 'docker'], host: '192.0.2.2' })
    await world.put('shop', workload(kind, 'db', { app: 'db' }, 2))
    await world.put('shop', service('primary', { role: 'primary' }))
    await world.put('shop', service('all', { app: 'db' }))
    await world.tend()
    const pod = (await podsOf(world)).find(({ spec }) => spec.nodeName === 'n2')!
    await relabel(world, pod.metadata.name, { role: 'primary' })
    await world.tend()
    assert.equal(routedAt(world, 'n1', 'primary'), ['n2'])
    cluster.agents.network.partition([memberNamed('n1')], [memberNamed('n2')])
    cluster.until(() => cluster.view().memberState(memberNamed('n2')) === 'down', 'n2 is down')
    await run(world, pod)
  })
}

async function heal(world: World): Promise<void> {
  const { cluster } = world
  cluster.agents.network.healAll()
  const isBack = () => cluster.view().memberState(memberNamed('n2')) === 'alive'
  cluster.until(() => isBack() && cluster.agents.areEqual(), 'n2 is back')
  await world.tend()
}

test('a pod of a StatefulSet is not ready, and keeps the labels that it gets meanwhile', () =>
  withLostPrimary('StatefulSet', async (world, { metadata: { name, uid } }) => {
    world.cluster.agents.advance(60_000)
    const { json: lost } = await world.ask('GET', `${shop}/pods/${name}`)
    const { status, reason } = lost.status.conditions.find(({ type }: Fields) => type === 'Ready')
    assert.equal(
      [lost.metadata.uid, lost.metadata.deletionTimestamp, lost.status.phase, status, reason],
      [uid, undefined, 'Running', 'False', 'NodeNotReady'],
    )
    const other = (await podsOf(world)).find(({ metadata }) => metadata.name !== name)!
    assert.is(await relabel(world, name, { role: 'replica' }), 200)
    assert.is(await relabel(world, other.metadata.name, { role: 'primary' }), 200)
    await heal(world)
    for (const node of ['n1', 'n2']) assert.equal(routedAt(world, node, 'primary'), ['n1'])
    assert.equal(routedAt(world, 'n1', 'all').sort(), ['n1', 'n2'])
    const { metadata } = (await world.ask('GET', `${shop}/pods/${name}`)).json
    assert.equal([metadata.uid, metadata.labels.role], [uid, 'replica'])
  }))

function lockHolders(world: World): string[] {
  return readService(world.cluster.view(), 'shop/lock')!.ports[80].map(({ node }) => node.slice(-2))
}

/** Resolves with the nodes to which a Service without a selector then routes. */
async function list(world: World, field: string, ...pods: Fields[]): Promise<string[]> {
  const metadata = { name: 'lock' }
  const ports = [{ port: 80 }]
  await world.put('shop', { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports } })
  // The pods of a DaemonSet show the address of their node, so they need a reference.
  const addresses = pods.map(({ metadata: { name, ownerReferences }, status }) => ({
    ip: status.podIP,
    targetRef: ownerReferences[0].kind === 'DaemonSet' ? { kind: 'Pod', name } : undefined,
  }))
  const subsets = [{ [field]: addresses, ports }]
  await world.ask('DELETE', `${shop}/endpoints/lock`)
  const { status, json } = await world.ask('POST', `${shop}/endpoints`, { metadata, subsets })
  assert.is(status, 201, json.message)
  return lockHolders(world)
}

test('a pod that Endpoints list gets traffic while no other does, since only its agent may be down', () =>
  withLostPrimary('StatefulSet', async (world, lost) => {
    const other = (await podsOf(world)).find(({ spec }) => spec.nodeName === 'n1')!
    assert.equal(await list(world, 'addresses', lost, other), ['n1'])
    assert.equal(await list(world, 'notReadyAddresses', lost), [])
    assert.equal(await list(world, 'addresses', lost), ['n2'])
  }))

test('a listed pod of a DaemonSet gets traffic, although those of other nodes run', () =>
  withLostPrimary('DaemonSet', async (world, lost) => {
    assert.equal(await list(world, 'addresses', lost), ['n2'])
  }))

for (const [what, end] of Object.entries({
  'it is deleted': (world, pod) => world.ask('DELETE', `${shop}/pods/${pod.metadata.name}`),
  'its node is forgotten': (world) =>
    world.cluster.request({ type: 'forget-node', member: memberNamed('n2'), copies: null }),
  'its node is revoked': (world) => {
    const revoked = [{ member: memberNamed('n2'), name: 'n2' }]
    const rotation = { number: 1, key: 'k', graceUntil: 0, revoked }
    world.cluster.apply({ type: 'rotate-key', rotation, isLocking: false, copies: null })
  },
  'its StatefulSet is created again': async (world) => {
    await world.ask('DELETE', '/apis/apps/v1/namespaces/shop/statefulsets/db')
    const again = workload('StatefulSet', 'db', { app: 'db' }, 2)
    again.spec.template.spec.nodeSelector = { disk: 'none' }
    await world.put('shop', again)
  },
  'it is scaled away': (world) =>
    world.put('shop', workload('StatefulSet', 'db', { app: 'db' }, 0)),
}))
  test(`a listed pod gets no more traffic once ${what}`, () =>
    withLostPrimary('StatefulSet', async (world, lost) => {
      assert.equal(await list(world, 'addresses', lost), ['n2'])
      const reader = new TableReader(() => world.cluster.view())
      await reader.update()
      await end(world, lost)
      await reader.update()
      reader.close()
      assert.equal(reader.parts().services.find(({ name }) => name === 'shop/lock').ports[80], [])
    }))

test('a replaced pod is terminating, and can leave a Service that selects its template', () =>
  withLostPrimary('Deployment', async (world, { metadata: { name } }) => {
    const { cluster } = world
    cluster.until(() => cluster.running('shop/db').length === 2, 'the pod is replaced', 1000)
    const ending = (await podsOf(world)).filter(({ metadata }) => metadata.deletionTimestamp)
    assert.equal(
      ending.map(({ metadata }) => metadata.name),
      [name],
    )
    const path = '/apis/apps/v1/namespaces/shop/deployments/db'
    assert.is((await world.ask('GET', path)).json.status.replicas, 2)
    assert.is(await relabel(world, name, { role: null, app: 'debug' }), 200)
    await heal(world)
    const { metadata } = (await world.ask('GET', `${shop}/pods/${name}`)).json
    assert.equal([metadata.labels.app, metadata.deletionTimestamp], ['debug', undefined])
    assert.equal(routedAt(world, 'n1', 'primary'), [])
    assert.equal(routedAt(world, 'n1', 'all'), ['n1'])
  }))

test('a watch sees the pod change, and not go', () =>
  withLostPrimary('StatefulSet', async (world, { metadata: { name } }) => {
    const { json: listed } = await world.ask('GET', `${shop}/pods?labelSelector=role%3Dprimary`)
    const query = `labelSelector=role%3Dprimary&resourceVersion=${listed.metadata.resourceVersion}`
    const events = world.watch(`${shop}/pods?${query}`, 1)
    await heal(world)
    assert.equal(await events, [`MODIFIED ${name}`])
  }))

test('a deleted pod gets no traffic when its node returns, and is stopped', () =>
  withLostPrimary('StatefulSet', async (world, { metadata: { name, uid } }) => {
    const { cluster } = world
    const [lost] = cluster.view().allocations({ member: memberNamed('n2') })
    assert.is((await world.ask('DELETE', `${shop}/pods/${name}`)).status, 200)
    assert.not((await podsOf(world)).some(({ metadata }) => metadata.uid === uid))
    await world.tend()
    cluster.agents.network.healAll()
    const stateOf = () => cluster.view().allocation(lost!.body.id)?.state
    cluster.until(() => stateOf() === 'running', 'n2 is back')
    assert.equal([routedAt(world, 'n1', 'primary'), routedAt(world, 'n1', 'all')], [[], ['n1']])
    await heal(world)
    assert.is.not(stateOf(), 'running')
    const { metadata, status } = (await world.ask('GET', `${shop}/pods/${name}`)).json
    assert.equal([metadata.uid === uid, status.phase], [false, 'Running'])
  }))

const writesToSuccessor = {
  deleted: async (world, name) => (await world.ask('DELETE', `${shop}/pods/${name}`)).status,
  labelled: (world, name) => relabel(world, name, { role: 'replica' }),
}

for (const [verb, write] of Object.entries(writesToSuccessor))
  test(`a pod stays deleted when its successor with the same name is ${verb}`, () =>
    withLostPrimary('StatefulSet', async (world, { metadata: { name, uid } }) => {
      const isListed = async () => (await podsOf(world)).some((pod) => pod.metadata.uid === uid)
      assert.is((await world.ask('DELETE', `${shop}/pods/${name}`)).status, 200)
      world.cluster.agents.advance(5000)
      assert.is(await write(world, name), 200)
      assert.not(await isListed())
      await world.tend()
      await heal(world)
      world.cluster.agents.advance(30_000)
      await world.tend()
      assert.not(await isListed())
      assert.is((await world.ask('GET', `${shop}/pods/${name}`)).json.status.phase, 'Running')
    }))

test('the replacement of a deleted pod goes on when the node returns', () =>
  withLostPrimary('Deployment', async (world, { metadata: { name } }) => {
    const { cluster } = world
    cluster.until(() => cluster.running('shop/db').length === 2, 'the pod is replaced', 1000)
    const namesNow = async () => (await podsOf(world)).map(({ metadata }) => metadata.name).sort()
    assert.is((await world.ask('DELETE', `${shop}/pods/${name}`)).status, 200)
    const kept = await namesNow()
    assert.is(kept.length, 2)
    await world.tend()
    await heal(world)
    cluster.agents.advance(30_000)
    await world.tend()
    assert.equal(await namesNow(), kept)
    assert.equal(routedAt(world, 'n1', 'all'), ['n1', 'n1'])
  }))

test('a version rises with every change, also with those that no record tells', () =>
  withLostPrimary('Deployment', async (world, first) => {
    const seen = new Map([[first.metadata.uid, first]])
    const look = async () => {
      const deployments = await world.ask('GET', '/apis/apps/v1/namespaces/shop/deployments')
      for (const object of [...(await podsOf(world)), ...deployments.json.items]) {
        const { uid, name, resourceVersion } = object.metadata
        const before = seen.get(uid) ?? object
        if (!(Number(resourceVersion) > Number(before.metadata.resourceVersion)))
          assert.equal(object, before, name)
        seen.set(uid, object)
      }
    }
    await look()
    await heal(world)
    for (const ms of [0, 1000, 60_000, 2 * 3_600_000]) {
      world.cluster.agents.advance(ms)
      await look()
    }
  }))

test('the uid of a bare Pod stays on its node, and its replacement has another', () =>
  World.run(async (world) => {
    const { cluster } = world
    const able = { runtimes: ['process', 'docker'], hasNeighbours: true }
    for (const name of ['n2', 'n3']) cluster.start(name)
    for (const name of ['n2', 'n3']) cluster.changeNode(name, able)
    cluster.changeNode('n1', { ...able, runtimes: ['process'] })
    const spec = { containers: [{ name: 'main', image: 'app' }] }
    const created = await world.ask('POST', `${shop}/pods`, { metadata: { name: 'a' }, spec })
    const placeAfter = async (ms) => {
      cluster.agents.advance(ms)
      const [pod] = await podsOf(world)
      return { uid: pod.metadata.uid, node: pod.spec.nodeName }
    }
    const first = await placeAfter(20_000)
    assert.is(first.uid, created.json.metadata.uid)
    const other = first.node === 'n2' ? 'n3' : 'n2'
    cluster.agents.network.partition([memberNamed(first.node)], ['n1', other].map(memberNamed))
    const moved = await placeAfter(30_000)
    assert.is(moved.node, other)
    assert.is.not(moved.uid, first.uid)
    assert.is(await relabel(world, 'a', { role: 'primary' }), 200)
    assert.equal(await placeAfter(1000), moved)
    await heal(world)
    assert.equal(await placeAfter(60_000), first)
  }))

test.run()
