/** A client may change to an agent that has never shown an object. That agent has only the records for its version. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { currentResources } from '../../../../node/compat/kubernetes/kinds/resources.ts'
import { versionedAt, versionOf } from '../../../../node/compat/kubernetes/server/read.ts'
import { shownVersionsOf } from '../../../../node/compat/kubernetes/store/shown-versions.ts'
import { Store } from '../../../../node/compat/kubernetes/store/store.ts'
import { TestBackend } from '../../api/backend.ts'
import { memberNamed } from '../../api/cluster.ts'
import { service, World, workload } from './world.ts'

const test = suite('versions across agents')
const ofWorkload = ['Pod', 'Deployment', 'ReplicaSet', 'StatefulSet', 'Endpoints', 'EndpointSlice']
const watched = [
  ...ofWorkload.map((kind) => [kind, 'shop', 'db']),
  ['Node', '', 'n3'],
  ['Service', 'default', 'kubernetes'],
  ['Endpoints', 'default', 'kubernetes'],
]

function objectsAt(world, node) {
  const state = new Store(new TestBackend(world.cluster, node), []).state()
  return watched.flatMap(([kind, namespace, name]) =>
    currentResources.find((each) => each.kind === kind).objectsAt(state, { namespace, name }),
  )
}

function withThreeNodes(kind, run) {
  return World.run(async (world) => {
    const { cluster } = world
    for (const name of ['n2', 'n3']) cluster.start(name)
    for (const name of ['n1', 'n2', 'n3'])
      cluster.changeNode(name, {
        runtimes: ['process', 'docker'],
        hasNeighbours: true,
        apiPort: 443,
      })
    const seen = new Map()
    const look = async (step) => {
      await world.tend()
      for (const held of ['n1', 'n2'].flatMap((node) => objectsAt(world, node))) {
        const { kind, metadata } = held.object
        const key = `${kind} ${metadata.name} ${metadata.uid}`
        const before = seen.get(key) ?? held
        assert.ok(versionOf(held) >= versionOf(before), `${step}: ${key} has a lower version`)
        if (versionOf(held) === versionOf(before))
          assert.equal(held.object, before.object, `${step}: ${key} changed within one version`)
        seen.set(key, held)
      }
    }
    await world.put('shop', workload(kind, 'db', { app: 'db' }, 3))
    await world.put('shop', service('db', { app: 'db' }))
    await look('created')
    await run(world, look)
  })
}

function setReachable({ cluster }, isReachable) {
  const { network } = cluster.agents
  if (isReachable) network.healAll()
  else network.partition(['n1', 'n2'].map(memberNamed), [memberNamed('n3')])
  const wanted = isReachable ? 'alive' : 'down'
  const agrees = (node) => cluster.view(node).memberState(memberNamed('n3')) === wanted
  cluster.until(() => ['n1', 'n2'].every(agrees), `n3 is ${wanted}`)
}

for (const kind of ['Deployment', 'StatefulSet']) {
  test(`${kind}: the failure and the return of a node raise the versions`, () =>
    withThreeNodes(kind, async (world, look) => {
      for (const isReachable of [false, true, false, true]) {
        setReachable(world, isReachable)
        await look(`reachable: ${isReachable}`)
        world.cluster.agents.advance(60_000)
        await look(`a minute after reachable: ${isReachable}`)
      }
    }))

  test(`${kind}: scaling raises the versions`, () =>
    withThreeNodes(kind, async (world, look) => {
      for (const replicas of [4, 2, 0, 1]) {
        await world.put('shop', workload(kind, 'db', { app: 'db' }, replicas))
        world.cluster.agents.advance(30_000)
        await look(`${replicas} replicas`)
      }
    }))
}

test('the Ready condition of a Node says when it failed', () =>
  withThreeNodes('Deployment', async (world) => {
    world.cluster.agents.advance(60_000)
    const failedAt = world.cluster.view().time()
    setReachable(world, false)
    await world.tend()
    const [ready] = (await world.ask('GET', '/api/v1/nodes/n3')).json.status.conditions
    assert.is(ready.status, 'Unknown')
    assert.ok(Date.parse(ready.lastTransitionTime) > failedAt - 1000)
  }))

function shownAt(world, node) {
  const state = new Store(new TestBackend(world.cluster, node), []).state()
  return currentResources
    .filter(({ kind }) => ofWorkload.includes(kind))
    .flatMap((resource) => versionedAt(state, resource, { namespace: 'shop', name: 'db' }))
    .map((held) => [held.object.kind, held.object.metadata.name, versionOf(held)])
}

test('the versions that an isolated agent has shown reach the others', () =>
  withThreeNodes('StatefulSet', async (world) => {
    const { cluster } = world
    const others = ['n2', 'n3'].map(memberNamed)
    const untilOthersAre = (state) =>
      cluster.until(() => others.every((each) => cluster.view().memberState(each) === state), state)
    cluster.agents.advance(30_000)
    const before = shownAt(world, 'n1')
    cluster.agents.network.partition([memberNamed('n1')], others)
    untilOthersAre('down')
    shownAt(world, 'n1')
    cluster.agents.network.healAll()
    untilOthersAre('alive')
    cluster.agents.advance(30_000)
    const after = shownAt(world, 'n1')
    assert.not.equal(after, before)
    await world.tend()
    for (const node of ['n2', 'n3', 'n1']) assert.equal(shownAt(world, node), after)
  }))

const deployments = '/apis/apps/v1/namespaces/shop/deployments'
const readers = {
  read: (world) => world.ask('GET', `${deployments}/db`),
  list: (world) => world.ask('GET', deployments),
  watch: (world) => world.watch(`${deployments}?resourceVersion=0`, 1),
}

for (const [name, read] of Object.entries(readers))
  test(`a version survives a crash right after a ${name}`, () =>
    withThreeNodes('Deployment', async (world) => {
      const { cluster } = world
      const version = () => shownAt(world, 'n1').find(([kind]) => kind === 'Deployment')[2]
      cluster.agents.advance(30_000)
      cluster.cordon('n1')
      const before = version()
      for (const node of ['n2', 'n3']) cluster.powerOff(node)
      await read(world)
      const shown = version()
      assert.ok(shown > before)
      cluster.agents.kill(memberNamed('n1'))
      cluster.start('n1')
      cluster.until(() => cluster.view().job('shop/db') !== undefined, 'the journal is read')
      assert.ok(version() >= shown)
    }))

test('the version of a waiting Pod stays when its lost instance returns', () =>
  withThreeNodes('Deployment', async (world) => {
    const { cluster } = world
    const versionAt = (node) => shownAt(world, node).find(([kind]) => kind === 'Deployment')[2]
    cluster.agents.advance(30_000)
    cluster.cordon('n1', 'n2', 'n3')
    for (const replicas of [4, 3])
      await world.put('shop', workload('Deployment', 'db', { app: 'db' }, replicas))
    setReachable(world, false)
    cluster.agents.advance(5000)
    const { json } = await world.ask('GET', `${deployments}/db`)
    setReachable(world, true)
    cluster.agents.advance(5000)
    assert.ok(versionAt('n2') >= Number(json.metadata.resourceVersion))
  }))

test('a version outlasts the record that it came from', () =>
  withThreeNodes('Deployment', async (world) => {
    const { cluster } = world
    cluster.agents.advance(30_000)
    await world.put('shop', workload('Deployment', 'db', { app: 'db' }, 1))
    cluster.agents.advance(30_000)
    const before = shownAt(world, 'n1')
    await world.tend()
    cluster.agents.advance(2 * 3_600_000)
    assert.is(cluster.view('n2').allocations({ job: 'shop/db' }).length, 1)
    assert.equal(shownAt(world, 'n2'), before)
  }))

test('an agent that lacks a write does not take the version that includes it', () =>
  withThreeNodes('Deployment', async (world) => {
    const versionAt = (node, written) => {
      const object = { kind: 'Pod', metadata: { name: 'a' }, spec: { written } }
      return shownVersionsOf(world.cluster.view(node)).of({ object, written }, written + 1, 1000)
    }
    assert.is(versionAt('n1', 20), 21)
    await world.tend()
    assert.equal([versionAt('n2', 10), versionAt('n2', 20)], [11, 21])
  }))

test.run()
