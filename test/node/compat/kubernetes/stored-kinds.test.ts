/** What the differential test cannot show of events, volumes, revisions and reviews. */
import protobuf from 'protobufjs/minimal.js'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { events, storedEventsMax } from '../../../../node/compat/kubernetes/kinds/events.ts'
import { decodeBody } from '../../../../node/compat/kubernetes/schema/body.ts'
import { commandOf } from '../../../../node/compat/shared/commit.ts'
import { World, workload } from './world.ts'

const test = suite('stored Kubernetes kinds')

const shop = '/api/v1/namespaces/shop'

test('written events have a limit, and go after an hour', () =>
  World.run(async (world) => {
    const event = (name: string) => ({
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name, namespace: 'shop' },
    })
    for (let i = 0; i < storedEventsMax; i += 200) {
      const state = world.store.state()
      const plans = Array.from({ length: 200 }, (_, j) => events.write(state, event(`e${i + j}`)))
      world.cluster.request(commandOf(plans))
    }
    assert.is((await world.ask('POST', `${shop}/events`, event('late'))).status, 429)
    assert.is((await world.ask('PUT', `${shop}/events/e0`, event('e0'))).status, 200)
    world.cluster.agents.network.advance(50 * 60_000)
    await world.tend()
    assert.is(world.store.state().stored('events', undefined).length, storedEventsMax)
    world.cluster.agents.network.advance(11 * 60_000)
    await world.tend()
    assert.equal((await world.ask('GET', `${shop}/events`)).json.items, [])
  }))

test('a PersistentVolume outlives its deletion while a claim has it', () =>
  World.run(async (world) => {
    const volume = '/api/v1/persistentvolumes/disk'
    const collect = async () => {
      await world.tend()
      return (await world.ask('GET', volume)).status
    }
    const spec = { storageClassName: 'manual', hostPath: { path: '/srv' } }
    await world.ask('POST', '/api/v1/persistentvolumes', { metadata: { name: 'disk' }, spec })
    await world.ask('POST', `${shop}/persistentvolumeclaims`, {
      metadata: { name: 'data' },
      spec: { storageClassName: 'manual', resources: { requests: { storage: '1Mi' } } },
    })
    assert.ok((await world.ask('DELETE', volume)).json.metadata.deletionTimestamp)
    assert.is(await collect(), 200)
    await world.ask('DELETE', `${shop}/persistentvolumeclaims/data`)
    assert.is(await collect(), 404)
  }))

test('claim templates are shown with defaults, and stay stored as they were written', () =>
  World.run(async (world) => {
    const set = workload('StatefulSet', 'db', {})
    const { json: shown } = await world.put('shop', set)
    assert.is(shown.spec.volumeClaimTemplates[0].spec.volumeMode, 'Filesystem')
    for (const object of [set, { ...set, spec: shown.spec }]) {
      const { status, json } = await world.put('shop', object)
      assert.equal([status, json.metadata.generation], [200, 1])
    }
    const { spec } = world.store.state().documents.get('shop/db.statefulset').content().object
    assert.is(spec.volumeClaimTemplates[0].spec.volumeMode, undefined)
  }))

test('the revisions of a workload cannot be changed', () =>
  World.run(async (world) => {
    const path = '/apis/apps/v1/namespaces/shop/controllerrevisions'
    await world.put('shop', workload('StatefulSet', 'db', {}))
    const [revision] = (await world.ask('GET', path)).json.items
    const own = `${path}/${revision.metadata.name}`
    assert.is((await world.ask('PUT', own, { ...revision, revision: 7 })).status, 405)
    assert.is((await world.ask('DELETE', own)).status, 405)
  }))

test('an access review respects the role and the folders of a token', () =>
  World.run(async (world) => {
    const allows = async (namespace: string, verb: string, user = 'starling:dev') => {
      const extra = { 'starling/role': ['read'], 'starling/folders': ['shop'] }
      const spec = { user, extra, resourceAttributes: { namespace, verb, resource: 'pods' } }
      const path = '/apis/authorization.k8s.io/v1/subjectaccessreviews'
      return (await world.ask('POST', path, { spec })).json.status.allowed
    }
    assert.is(await allows('shop', 'list'), true)
    assert.is(await allows('shop', 'delete'), false)
    assert.is(await allows('bank', 'list'), false)
    assert.is(await allows('shop', 'list', 'system:anonymous'), false)
  }))

test('the extra of a review is read from protobuf', () => {
  const message = (...fields: [number, string | Uint8Array][]) => {
    const writer = protobuf.Writer.create()
    for (const [number, value] of fields) writer.uint32(number * 8 + 2).bytes(Buffer.from(value))
    return writer.finish()
  }
  const spec = message([5, message([1, 'folders'], [2, message([1, 'a'], [1, 'b'])])])
  const kind = message([1, 'authorization.k8s.io/v1'], [2, 'SubjectAccessReview'])
  const body = Buffer.concat([Buffer.from('k8s\0'), message([1, kind], [2, message([2, spec])])])
  const { extra } = decodeBody(body, 'application/vnd.kubernetes.protobuf').spec
  assert.equal(extra, { folders: ['a', 'b'] })
})

test.run()
