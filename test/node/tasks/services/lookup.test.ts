/** Services are found by the DHT, by the replica, and by asking providers that the replica does not know. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type FoundEndpoint, ServiceLookup } from '../../../../node/tasks/services/lookup.ts'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { memberNamed, TestCluster } from '../../api/cluster.ts'

const lookups = suite('services/lookup')

const web = {
  id: 'web',
  tasks: [{ name: 'server', process: { command: ['serve'] }, ports: [{ name: 'http' }] }],
  services: [{ name: 'web', port: 'http' }],
}

function endpointOn(member: MemberId): FoundEndpoint {
  const place = { host: '10.0.0.1', port: 80, healthy: true, weight: 1, tags: [] }
  return { allocation: 'web.0.00000001', job: 'web', member, nodeName: 'far', ...place }
}

let cluster: TestCluster

/** Twenty members, of which n19 is down. `web` runs on n0 and n1, and `idle` has no instance. */
lookups.before(() => {
  cluster = new TestCluster(['n0', 'n1'])
  cluster.submit({ ...web, count: 2 })
  cluster.submit({ ...web, id: 'idle', count: 0, services: [{ name: 'idle', port: 'http' }] })
  for (let i = 2; i < 20; i++) cluster.start(`n${i}`)
  cluster.until(() => cluster.view().counts().members.alive === 20, 'all have joined')
  cluster.powerOff('n19')
})

/** n0 looks for the service. The DHT knows the providers, or does not answer. n5 does not answer either. */
async function find(service: string, providers?: readonly string[]) {
  const asked: MemberId[] = []
  const lookup = new ServiceLookup({
    self: memberNamed('n0'),
    view: () => cluster.view('n0'),
    findProviders: async () => {
      if (providers === undefined) throw new Error('no peers')
      return providers.map(memberNamed)
    },
    askMember: async (member) => {
      asked.push(member)
      if (member === memberNamed('n5')) throw new Error('no answer')
      return [endpointOn(member)]
    },
  })
  const found = await lookup.find(service)
  await lookup.find(service)
  return { source: found?.source, members: found?.endpoints.map(({ member }) => member), asked }
}

lookups('without the DHT the replica answers', async () => {
  const members = ['n0', 'n1'].map(memberNamed)
  assert.equal(await find('web'), { source: 'replica', members, asked: [] })
})

lookups('a service that nobody knows is not found', async () => {
  assert.equal(await find('other', []), { source: undefined, members: undefined, asked: [] })
})

lookups('of the providers, those are asked that are there and that the replica lacks', async () => {
  const { source, members, asked } = await find('web', ['n0', 'n1', 'n4', 'n5', 'n19'])
  assert.is(source, 'dht')
  assert.equal(asked, ['n4', 'n5'].map(memberNamed))
  assert.equal(members, ['n0', 'n1', 'n4'].map(memberNamed))
})

lookups('few are asked, however many provide it', async () => {
  const providers = Array.from({ length: 18 }, (_, i) => `n${i}`)
  assert.is((await find('idle', providers)).asked.length, 8)
})

lookups.run()
