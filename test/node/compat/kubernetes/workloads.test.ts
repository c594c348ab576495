/** What a workload asks for is done, or its pods say why not. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Fields } from '../../../../node/compat/kubernetes/objects/object.ts'
import { memberNamed } from '../../api/cluster.ts'
import { deployments, withAgents } from './operators/bed.ts'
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

function enforce(world: World, level: string) {
  const metadata = { name: 'shop', labels: { 'pod-security.kubernetes.io/enforce': level } }
  return world.ask('PUT', shop, { metadata })
}

const hardened = {
  runAsNonRoot: true,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
}

workloads(
  'a pod that violates the level of its namespace is refused, or waits with the reason',
  () =>
    World.run(async (world) => {
      assert.is((await enforce(world, 'strict')).status, 422)
      await enforce(world, 'restricted')
      const podWith = (name: string, securityContext: object, more = {}) => ({
        metadata: { name },
        spec: { containers: [{ name: 'main', image: 'app', securityContext }], ...more },
      })
      const refused = await world.ask('POST', `${shop}/pods`, podWith('plain', {}))
      assert.is(refused.status, 403)
      assert.match(
        refused.json.message,
        /violates PodSecurity "restricted:latest".*runAsNonRoot != true/,
      )
      for (const field of Object.keys(hardened)) {
        const lacking = podWith('lacking', { ...hardened, [field]: undefined })
        assert.is((await world.ask('POST', `${shop}/pods`, lacking)).status, 403, field)
      }
      assert.is((await world.ask('POST', `${shop}/pods`, podWith('good', hardened))).status, 201)
      for (const kind of ['Deployment', 'DaemonSet']) {
        const made = await world.put(
          'shop',
          changed(workload(kind, kind.toLowerCase(), {}, 1), (spec) => {
            if (kind === 'DaemonSet') delete spec.replicas
          }),
        )
        assert.match(made.headers.get('warning')!, /would violate PodSecurity/)
      }
      world.submit('shop/native', { count: 1 })
      world.cluster.settle()
      const pods = await podsIn(world)
      const waiting = pods.filter(({ status }) => status.phase === 'Pending')
      assert.equal([pods.length, waiting.length], [4, 3])
      for (const { status } of waiting)
        assert.match(status.conditions[0].message, /Pod Security level restricted/)
      await enforce(world, 'baseline')
      world.cluster.until(
        () => world.cluster.running('shop/daemonset.daemonset').length > 0,
        'it runs',
      )
      const left = (await podsIn(world)).filter(({ status }) => status.phase === 'Pending')
      assert.equal(
        left.map(({ metadata }) => metadata.labels['starling/job']),
        ['native'],
      )
    }),
)

workloads('a level that comes after a workload leaves its pods, and lets no new one start', () =>
  World.run(async (world) => {
    const web = workload('Deployment', 'web', {}, 2)
    await world.put('shop', web)
    const [first] = await podsIn(world)
    assert.match((await enforce(world, 'restricted')).headers.get('warning')!, /existing pods/)
    await world.ask('DELETE', `${shop}/pods/${first!.metadata.name}`)
    const phases = async () => (await podsIn(world)).map(({ status }) => status.phase).sort()
    assert.equal(await phases(), ['Pending', 'Running'])
    const fixed = changed(web, (spec) => {
      spec.template.spec.containers[0].securityContext = hardened
    })
    await world.put('shop', fixed)
    await world.tend()
    const pods = await podsIn(world)
    assert.equal(
      pods.map(({ spec, status }) => [status.phase, spec.containers[0].securityContext]),
      [
        ['Running', hardened],
        ['Running', hardened],
      ],
    )
    world.cluster.changeNode('n1', { hasInstanceControls: false })
    assert.is((await enforce(world, 'baseline')).status, 422)
  }),
)

workloads('claims that ask for more than the disk reserve nothing', () =>
  World.run(async (world) => {
    const large = changed(workload('StatefulSet', 'db', {}, 3), (spec) => {
      spec.volumeClaimTemplates[0].spec.resources.requests.storage = '80Gi'
    })
    await world.put('shop', large)
    assert.equal(
      (await podsIn(world)).map(({ status }) => status.phase),
      ['Running', 'Running', 'Running'],
    )
    const { json: claim } = await world.ask('GET', `${shop}/persistentvolumeclaims/data-db-2`)
    assert.equal(claim.status.capacity, { storage: '80Gi' })
  }),
)

workloads('replicas and other workloads share a claim, unless it is ReadWriteOncePod', () =>
  World.run(async (world) => {
    const claimOf = (name: string, mode: string) => ({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name },
      spec: { accessModes: [mode], resources: { requests: { storage: '1Gi' } } },
    })
    await world.put('shop', claimOf('uploads', 'ReadWriteOnce'))
    await world.put('shop', workload('Deployment', 'web', {}, 1, 'uploads'))
    await world.tend()
    const [first] = world.cluster.running('shop/web')
    assert.is(
      (await world.put('shop', workload('Deployment', 'api', {}, 2, 'uploads'))).status,
      201,
    )
    await world.tend()
    const volumesInUse = () =>
      ['shop/web', 'shop/api'].flatMap((job) =>
        world.cluster.running(job).map(({ body }) => body.volumes),
      )
    assert.equal(volumesInUse(), Array(3).fill(first!.body.volumes))
    assert.is(world.cluster.running('shop/web')[0]!.body.id, first!.body.id)
    await world.put('shop', workload('Deployment', 'web', {}, 2, 'uploads'))
    await world.tend()
    assert.equal(volumesInUse(), Array(4).fill(first!.body.volumes))
    await world.ask('DELETE', `${apps}/deployments/web`)
    const deleted = await world.ask('DELETE', `${shop}/persistentvolumeclaims/uploads`)
    assert.not.match(deleted.headers.get('warning') ?? '', 'PersistentVolume')
    await world.put('shop', workload('Deployment', 'late', {}, 1, 'uploads'))
    await world.tend()
    assert.equal(world.cluster.running('shop/late'), [])
    await world.ask('DELETE', `${apps}/deployments/late`)
    assert.equal(volumesInUse(), Array(2).fill(first!.body.volumes))
    await world.ask('DELETE', `${apps}/deployments/api`)
    await world.tend()
    assert.equal(world.cluster.view().volumes(), [])
    await world.put('shop', claimOf('single', 'ReadWriteOncePod'))
    assert.is((await world.put('shop', workload('Deployment', 'two', {}, 2, 'single'))).status, 422)
  }),
)

workloads(
  'a claim that has got a volume on each side of a partition says so, and no pod changes its data',
  withAgents(3, async ([one, , three], cluster) => {
    const claims = '/api/v1/namespaces/default/persistentvolumeclaims'
    const spec = { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } }
    for (const name of ['n1', 'n2', 'n3']) cluster.changeNode(name, { runtimes: ['docker'] })
    await one.ok('POST', claims, { metadata: { name: 'data' }, spec })
    cluster.settle()
    cluster.agents.network.partition([memberNamed('n3')], ['n1', 'n2'].map(memberNamed))
    const alive = (name: string) => cluster.view(name).counts().members.alive
    cluster.agents.network.advance(60_000)
    await one.ok('POST', deployments, workload('Deployment', 'l', {}, 1, 'data'))
    await three.ok('POST', deployments, workload('Deployment', 'r', {}, 1, 'data'))
    cluster.settle()
    cluster.agents.network.healAll()
    cluster.until(
      () => alive('n1') + alive('n3') === 6 && cluster.agents.areEqual(),
      'it has healed',
    )
    const running = () =>
      ['l', 'r'].map((job) => cluster.running(job).map(({ body }) => body.volumes))
    const before = running()
    await one.collect()
    assert.equal(running(), before)
    assert.is(new Set(before.flat().map(({ data }) => data)).size, 2)
    assert.is((await one.ok('GET', `${claims}/data`)).status.conditions[0].type, 'Split')
  }),
)

workloads('a claim that a Job has filled can be deleted and created again', () =>
  World.run(async (world) => {
    const spec = { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } }
    const claim = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'data' },
      spec,
    }
    const web = workload('Deployment', 'web', {}, 1, 'data')
    const template = { spec: { ...web.spec.template.spec, restartPolicy: 'Never' } }
    await world.put('shop', claim)
    await world.put('shop', {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: 'seed' },
      spec: { template },
    })
    await world.tend()
    const [seed] = world.cluster.running('shop/seed.job')
    world.cluster.agents.exit(seed.member, seed.body.id, 0)
    world.cluster.settle()
    await world.put('shop', web)
    await world.tend()
    assert.equal(world.cluster.running('shop/web')[0].body.volumes, seed.body.volumes)
    await world.ask('DELETE', `${shop}/persistentvolumeclaims/data`)
    const edited = changed(web, (each) => Object.assign(each.template.metadata.labels, { a: 'b' }))
    assert.is((await world.put('shop', edited)).status, 200)
    await world.tend()
    await world.ask('DELETE', `${shop}/pods`)
    await world.tend()
    assert.is((await world.put('shop', claim)).status, 201)
    await world.tend()
    const [next] = world.cluster.running('shop/web')
    assert.ok(next, JSON.stringify(world.cluster.view().job('shop/web').spec.volumes))
    assert.not.equal(next.body.volumes, seed.body.volumes)
  }),
)

workloads.run()
