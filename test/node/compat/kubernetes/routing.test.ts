/** Services follow the labels of single pods and the addresses that clients list, within what is safe to route to. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { localView } from '../../../../node/cluster/machine/local-view.ts'
import type { Fields } from '../../../../node/compat/kubernetes/objects/object.ts'
import { Zone } from '../../../../node/features/discovery/dns/zone.ts'
import { TableReader } from '../../../../node/features/discovery/table-reader.ts'
import { Workloads } from '../../../../node/features/network-policy/workloads.ts'
import { usualRange } from '../../../../protocol/discovery/address-range.ts'
import { compileFilter, destinationOf } from '../../../../protocol/network-policy/filter.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { service, World, workload } from './world.ts'

const routing = suite('kubernetes/routing')
const shop = '/api/v1/namespaces/shop'
const slices = '/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices'

/** Two pods of `db`, and the table that the proxy and DNS get. The table is kept up to date change by change. */
async function withPods(test: (world: World, table: () => Promise<Table>) => Promise<void>) {
  await World.run(async (world) => {
    await world.put('shop', workload('StatefulSet', 'db', { app: 'db' }, 2))
    await world.tend()
    const reader = new TableReader(() => localView(world.cluster.view()))
    await test(world, async () => {
      await reader.update()
      return reader.parts()
    })
    reader.close()
  })
}

type Table = ReturnType<TableReader['parts']>

function routedBy(table: Table, name: string): string[] | undefined {
  const found = table.services.find((each) => each.name === `shop/${name}`)
  return found && (found.ports[80] ?? []).map(({ host, port }) => `${host}:${port}`)
}

function placeOf(world: World, slot: number): string {
  const { body } = world.cluster.running('shop/db.statefulset')[slot]!
  return `127.0.0.1:${body.ports.http}`
}

async function relabel(world: World, name: string, labels: object): Promise<void> {
  const { json: pod } = await world.ask('GET', `${shop}/pods/${name}`)
  const metadata = { ...pod.metadata, labels: { ...pod.metadata.labels, ...labels } }
  assert.is((await world.ask('PUT', `${shop}/pods/${name}`, { ...pod, metadata })).status, 200)
}

async function podsBehind(world: World, name: string): Promise<string[]> {
  const { json: body } = await world.ask('GET', `${shop}/endpoints/${name}`)
  return body.subsets.map(({ addresses }: Fields) => addresses[0].targetRef.name)
}

function selectorless(name: string, more: object = {}) {
  const spec = { ports: [{ name: 'web', port: 80 }], ...more }
  return { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec }
}

async function list(world: World, name: string, addresses: object[], port = 80) {
  const subsets = [{ addresses, ports: [{ name: 'web', port }] }]
  const object = { metadata: { name, annotations: { leader: 'x' } }, subsets }
  const made = await world.ask('POST', `${shop}/endpoints`, object)
  return made.status === 409 ? world.ask('PUT', `${shop}/endpoints/${name}`, object) : made
}

async function addressOf(world: World, pod: string): Promise<string> {
  return (await world.ask('GET', `${shop}/pods/${pod}`)).json.status.podIP
}

routing('a label moves a Service from pod to pod, and no job changes', () =>
  withPods(async (world, table) => {
    await world.put('shop', service('primary', { app: 'db', role: 'primary' }))
    const { version } = world.cluster.view().job('shop/db.statefulset')!
    assert.equal(routedBy(await table(), 'primary'), [])
    await relabel(world, 'db-0', { role: 'primary' })
    assert.equal(routedBy(await table(), 'primary'), [placeOf(world, 0)])
    const { json: listed } = await world.ask('GET', slices)
    const events = world.watch(`${slices}?resourceVersion=${listed.metadata.resourceVersion}`, 1)
    await relabel(world, 'db-0', { role: 'replica' })
    assert.equal(await events, [`DELETED ${listed.items[0].metadata.name}`])
    await relabel(world, 'db-1', { role: 'primary' })
    await world.tend()
    assert.equal(routedBy(await table(), 'primary'), [placeOf(world, 1)])
    assert.equal(await podsBehind(world, 'primary'), ['db-1'])
    assert.is(world.cluster.view().job('shop/db.statefulset')!.version, version)
    await world.ask('DELETE', `${shop}/pods/db-1`)
    await world.tend()
    assert.equal(
      routedBy(await table(), 'primary'),
      [],
      'the next pod has the labels of the template',
    )
    await world.ask('DELETE', `${shop}/services/primary`)
    assert.is(routedBy(await table(), 'primary'), undefined)
  }),
)

routing('a pod leaves and joins Services that are written after its labels', () =>
  withPods(async (world, table) => {
    await relabel(world, 'db-0', { app: 'debug' })
    await world.put('shop', service('all', { app: 'db' }))
    const headless = service('debug', { app: 'debug' })
    await world.put('shop', { ...headless, spec: { ...headless.spec, clusterIP: 'None' } })
    await world.tend()
    assert.equal(routedBy(await table(), 'all'), [placeOf(world, 1)])
    const found = new Zone(await table()).find(['debug', 'shop', 'service'])!
    assert.equal(found[0]!.data, await addressOf(world, 'db-0'))
    await relabel(world, 'db-0', { app: 'db' })
    assert.equal(await podsBehind(world, 'all'), ['db-0', 'db-1'])
    assert.equal(new Zone(await table()).find(['debug', 'shop', 'service']), [])
    assert.equal(world.cluster.view().documents('instance:'), [])
  }),
)

routing('a Service without a selector routes to its Endpoints and slices, in any order', () =>
  withPods(async (world, table) => {
    assert.is((await list(world, 'lock', [{ ip: await addressOf(world, 'db-0') }])).status, 201)
    await world.put('shop', selectorless('lock'))
    assert.equal(routedBy(await table(), 'lock'), [placeOf(world, 0)])
    await list(world, 'lock', [{ ip: await addressOf(world, 'db-1') }])
    const slice = {
      metadata: { name: 'more', labels: { 'kubernetes.io/service-name': 'lock' } },
      addressType: 'IPv4',
      ports: [{ name: 'web', port: 8080 }],
      endpoints: [
        { addresses: ['192.0.2.7'] },
        { addresses: ['192.0.2.8'], conditions: { ready: false } },
      ],
    }
    assert.is((await world.ask('POST', slices, slice)).status, 201)
    assert.equal(routedBy(await table(), 'lock'), [placeOf(world, 1), '192.0.2.7:8080'])
    const { json: body } = await world.ask('GET', slices)
    const shown = body.items.map(({ endpoints }: Fields) => endpoints[0].addresses[0])
    assert.equal(shown, [await addressOf(world, 'db-1'), '192.0.2.7'])
    await world.ask('DELETE', `${slices}/more`)
    await world.ask('DELETE', `${shop}/pods/db-1`)
    await world.tend()
    assert.equal(
      routedBy(await table(), 'lock'),
      [placeOf(world, 1)],
      'the next pod has the address',
    )
    await world.ask('DELETE', `${shop}/services/lock`)
    assert.is((await world.ask('GET', `${shop}/endpoints/lock`)).status, 404)
  }),
)

routing('Endpoints keep a lock in their annotations, also beside a selector', () =>
  withPods(async (world) => {
    await world.put('shop', service('db', { app: 'db' }))
    const { json: before } = await world.ask('GET', `${shop}/endpoints/db`)
    const claimedBy = (leader: string) => {
      const metadata = { ...before.metadata, annotations: { leader } }
      return world.ask('PUT', `${shop}/endpoints/db`, { ...before, metadata })
    }
    assert.equal([(await claimedBy('a')).status, (await claimedBy('b')).status], [200, 409])
    const { json: body } = await world.ask('GET', `${shop}/endpoints/db`)
    assert.equal([body.metadata.annotations, body.subsets], [{ leader: 'a' }, before.subsets])
  }),
)

routing('no listed address leads to the loopback, the link, another namespace or a service', () =>
  withPods(async (world, table) => {
    await world.put('default', workload('StatefulSet', 'other', {}, 1))
    await world.put('shop', selectorless('way'))
    await world.tend()
    for (const ip of [
      '127.0.0.1',
      '0.0.0.0',
      '169.254.0.9',
      '224.0.0.1',
      '::1',
      '::ffff:127.0.0.1',
      'fe80::1',
      '127.1',
      'localhost',
    ])
      assert.is((await list(world, 'way', [{ ip }])).status, 422, ip)
    const { json: foreign } = await world.ask('GET', '/api/v1/namespaces/default/pods/other-0')
    for (const ip of [foreign.status.podIP, usualRange.api]) {
      assert.ok((await list(world, 'way', [{ ip }])).status < 300)
      assert.equal(routedBy(await table(), 'way'), [], ip)
    }
    // The core checks again, because the ranges can change and another agent may have written the document.
    const { body } = world.cluster.running('other.statefulset')[0]!
    const places = [
      { host: '127.0.0.1' },
      { host: usualRange.api },
      { job: body.job, allocation: body.id },
    ]
    const targets = places.map((each) => ({
      ...each,
      isReady: true,
      ports: [{ listen: 80, port: 80 }],
    }))
    const text = JSON.stringify({ born: 1, ports: [{ listen: 80 }], targets })
    await world.store.commit({ documents: [{ name: 'service:shop/way', body: { text } }] })
    assert.equal(routedBy(await table(), 'way'), [])
  }),
)

routing(
  'the policy of a pod guards each Service that routes to it, and one that routes to nothing',
  () =>
    withPods(async (world) => {
      const { cluster } = world
      const spec = cluster.view().specs('shop/db.statefulset')!.spec
      cluster.submit({ ...spec, network: { ingress: [{ peers: [{ cidr: '192.0.2.0/24' }] }] } })
      const workloads = new Workloads(cluster.view(), async () => () => ({}))
      const gateOf = async (name: string) => {
        await workloads.update()
        const destination = destinationOf(cluster.view().address(`shop/${name}`)!, 'tcp', 80)
        return compileFilter(workloads.folders()).services.get(destination)
      }
      await world.put('shop', selectorless('listed'))
      await world.put('shop', service('labelled', { role: 'primary' }))
      assert.equal([await gateOf('listed'), await gateOf('labelled')], [[[]], [[]]])
      await list(world, 'listed', [{ ip: await addressOf(world, 'db-0') }])
      await relabel(world, 'db-1', { role: 'primary' })
      const allowed = [[{ cidr: '192.0.2.0/24', except: [] }]]
      assert.equal([await gateOf('listed'), await gateOf('labelled')], [allowed, allowed])
      workloads.close()
    }),
)

routing('the API and the resolver are Services', () =>
  withPods(async (world, table) => {
    world.cluster.changeNode('n1', { host: '192.0.2.1', apiPort: 4600 })
    const api = '/api/v1/namespaces/default/services/kubernetes'
    const { json: before } = await world.ask('GET', api)
    assert.is(before.spec.clusterIP, usualRange.api)
    const { json: body } = await world.ask('GET', '/api/v1/namespaces/default/endpoints/kubernetes')
    const ports = [{ name: 'https', port: 4600, protocol: 'TCP' }]
    assert.equal(body.subsets, [{ addresses: [{ ip: '192.0.2.1' }], ports }])
    await world.ask('DELETE', api)
    await world.tend()
    assert.is.not((await world.ask('GET', api)).json.metadata.uid, before.metadata.uid)
    const zone = new Zone(await table())
    assert.is(zone.find(['kubernetes', 'service'])![0]!.data, usualRange.api)
    assert.is(zone.find(['kube-dns', 'kube-system', 'service'])![0]!.data, usualRange.resolver)
  }),
)

routing('a port for a terminating workload loses to a concurrent removal', () =>
  World.run(async (world) => {
    const metadata = { name: 'web', finalizers: ['example.com/hold'] }
    await world.put('shop', { ...workload('Deployment', 'web', { app: 'web' }), metadata })
    await world.ask('DELETE', '/apis/apps/v1/namespaces/shop/deployments/web')
    const stamp = () => world.store.state().stampOf(kinds.spec.key('shop/web'))
    const before = stamp()
    const oldAt = world.cluster.view().time() + 31_000
    world.cluster.until(() => world.cluster.view().time() > oldAt, 'the job is old', 1000)
    const spec = { selector: { app: 'web' }, ports: [{ port: 81 }] }
    await world.put('shop', { ...service('web', {}), spec })
    assert.is(world.cluster.view().job('shop/web')!.spec.tasks[0]!.ports.length, 2)
    assert.is(stamp(), before + 1)
  }),
)

routing.run()
