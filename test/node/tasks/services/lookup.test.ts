/** Services are found by the DHT, by the replica, and by asking providers that the replica does not know. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type FoundEndpoint, ServiceLookup } from '../../../../node/tasks/services/lookup.ts'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { MemoryCluster, memberNamed } from '../../api/memory-cluster.ts'
import { createMemoryView } from '../../api/memory-view.ts'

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

/**
 * One of twenty members, n0, looks for the service. The replica knows `count` instances, on n0 and those that follow.
 * The DHT knows the providers, or does not answer. n5 does not answer either, and n19 is down.
 */
async function find(count: number, providers?: readonly string[], service = 'web') {
  const cluster = new MemoryCluster(Array.from({ length: 20 }, (_, i) => `n${i}`))
  cluster.setState('n19', 'down')
  const spec = { ...web, count }
  cluster.request({ type: 'submit-job', spec, mode: 'create', ifMatch: null, copies: null })
  const asked: MemberId[] = []
  const lookup = new ServiceLookup({
    self: memberNamed('n0'),
    view: () => createMemoryView(cluster, memberNamed('n0')),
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
  assert.equal(await find(2), { source: 'replica', members, asked: [] })
})

lookups('a service that nobody knows is not found', async () => {
  assert.equal(await find(2, [], 'other'), { source: undefined, members: undefined, asked: [] })
})

lookups('of the providers, those are asked that are there and that the replica lacks', async () => {
  const { source, members, asked } = await find(2, ['n0', 'n1', 'n4', 'n5', 'n19'])
  assert.is(source, 'dht')
  assert.equal(asked, ['n4', 'n5'].map(memberNamed))
  assert.equal(members, ['n0', 'n1', 'n4'].map(memberNamed))
})

lookups('few are asked, however many provide it', async () => {
  const providers = Array.from({ length: 18 }, (_, i) => `n${i}`)
  assert.is((await find(0, providers)).asked.length, 8)
})

lookups.run()
