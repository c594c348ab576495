/** What a workload asks for is done, or its pods say why not. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Fields } from '../../../../node/compat/kubernetes/objects/object.ts'
import { type Manifest, World, workload } from './world.ts'

const workloads = suite('kubernetes/workloads')
const apps = '/apis/apps/v1/namespaces/shop'
const shop = '/api/v1/namespaces/shop'

function changed(manifest: Manifest, change: (spec: Fields) => void): Manifest {
  const copy = structuredClone(manifest)
  change(copy.spec)
  return copy
}

async function podsIn(world: World): Promise<Fields[]> {
  await world.tend()
  return (await world.ask('GET', `${shop}/pods`)).json.items
}

async function imagesIn(world: World): Promise<string[]> {
  return (await podsIn(world)).map(({ spec }) => spec.containers[0].image)
}

function setOf(image: string, updateStrategy: object): Manifest {
  return changed(workload('StatefulSet', 'db', {}, 3), (spec) => {
    spec.template.spec.containers[0].image = image
    spec.updateStrategy = updateStrategy
  })
}

workloads('OnDelete and partition keep pods on their template', () =>
  World.run(async (world) => {
    await world.put('shop', setOf('v1', { type: 'OnDelete' }))
    await world.tend()
    await world.put('shop', setOf('v2', { type: 'OnDelete' }))
    assert.equal(await imagesIn(world), ['v1', 'v1', 'v1'])
    await world.ask('DELETE', `${shop}/pods/db-1`)
    assert.equal(await imagesIn(world), ['v1', 'v2', 'v1'])
    await world.put('shop', setOf('v3', { rollingUpdate: { partition: 2 } }))
    assert.equal(await imagesIn(world), ['v1', 'v2', 'v3'])
    const { status } = (await world.ask('GET', `${apps}/statefulsets/db`)).json
    assert.equal([status.updatedReplicas, status.readyReplicas], [1, 3])
    await world.put('shop', setOf('v3', { rollingUpdate: { partition: 0 } }))
    assert.equal(await imagesIn(world), ['v3', 'v3', 'v3'])
    world.cluster.changeNode('n1', { hasInstanceControls: false })
    assert.is((await world.put('shop', setOf('v4', { type: 'OnDelete' }))).status, 422)
  }),
)

workloads(
  'a DaemonSet has a Pending pod for a node that refuses it, and none for one that it leaves out',
  () =>
    World.run(async (world) => {
      const setWith = (more: object) =>
        changed(workload('DaemonSet', 'logs', {}), (spec) => {
          delete spec.replicas
          Object.assign(spec.template.spec, more)
        })
      const statusOf = async () => (await world.ask('GET', `${apps}/daemonsets/logs`)).json.status
      world.cluster.changeNode('n1', { runtimes: ['process'] })
      await world.put('shop', setWith({}))
      const { desiredNumberScheduled, numberAvailable, currentNumberScheduled } = await statusOf()
      assert.equal([desiredNumberScheduled, numberAvailable, currentNumberScheduled], [1, 0, 0])
      const [pod] = await podsIn(world)
      assert.is(pod!.status.phase, 'Pending')
      assert.match(pod!.status.conditions[0].message, /^node n1: runtime: has no docker/)
      await world.put('shop', setWith({ nodeSelector: { zone: 'elsewhere' } }))
      assert.equal([await podsIn(world), (await statusOf()).desiredNumberScheduled], [[], 0])
      world.cluster.changeNode('n1', { runtimes: ['process', 'docker'] })
      await world.put('shop', setWith({}))
      assert.equal(
        (await podsIn(world)).map(({ status }) => status.phase),
        ['Running'],
      )
      assert.is((await statusOf()).desiredNumberScheduled, 1)
    }),
)

workloads.run()
