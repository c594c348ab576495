/** The rules of a node that has the allocations of only some jobs. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Workloads } from '../../../node/features/network-policy/workloads.ts'
import { compileFilter } from '../../../protocol/network-policy/filter.ts'
import { MeshCluster, second, service } from '../../protocol/mesh/cluster.ts'

const test = suite('features/network-policy with shards')
const members = ['a', 'b', 'c', 'd']
const on = (value: string) => ({
  count: 1,
  constraints: [{ attribute: 'node.name', operator: '=', value }],
})

/** `shop/db` has these rules, and runs on a node that neither holds nor runs `blog/web`. */
function withRules(network: object) {
  const cluster = new MeshCluster(members)
  cluster.shard()
  cluster.set()
  cluster.submit(service('blog/web', { count: 0 }))
  cluster.advance(10 * second)
  const holders = cluster.view().holdersOf('blog/web')!
  const [self, host] = members.filter((each) => !holders.includes(each)) as [string, string]
  cluster.submit(service('shop/db', { ...on(self), network }))
  for (const id of ['blog/web', 'news/web']) cluster.submit(service(id, on(host)))
  cluster.advance(10 * second)
  return {
    cluster,
    self,
    host,
    workloads: new Workloads(cluster.view(self), async () => () => ({})),
  }
}

const fromBlog = { ingress: [{ peers: [{ folder: 'blog' }] }] }
const all = ['blog/web', 'news/web', 'shop/db']
const selections: [object, string[]][] = [
  [fromBlog, ['blog/web']],
  [{ ingress: [{}], egress: [{}] }, []],
  [{ egress: [{ ports: [{ port: 53 }] }, { peers: [{ folder: 'news' }] }] }, ['news/web']],
  [{ egress: [{ ports: [{ name: 'http' }] }] }, all],
  [{ egress: [{ peers: [{ cidr: '0.0.0.0/0' }] }] }, all],
  [{ egress: [{ peers: [{ cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] }] }] }, []],
]

test('a node subscribes to the jobs that its rules select', async () => {
  const { cluster, self, workloads } = withRules(fromBlog)
  for (const [network, jobs] of selections) {
    cluster.submit(service('shop/db', { ...on(self), network }))
    cluster.advance(second)
    await workloads.update()
    assert.equal((await workloads.selected()).sort(), jobs, JSON.stringify(network))
  }
})

test("an address is allowed from the subscription until its end, even if the steward's messages are lost", async () => {
  const { cluster, self, host, workloads } = withRules(fromBlog)
  const allowed = async (): Promise<string[]> => {
    await workloads.update()
    return [...compileFilter(workloads.folders()).groups.values()].flat()
  }
  assert.equal(await allowed(), [])
  cluster.agents.tell(self, { type: 'jobs-wanted', jobs: await workloads.selected() })
  cluster.advance(second)
  assert.equal(await allowed(), [cluster.running('blog/web', host)[0]!.body.address])
  const core = cluster.agents.core(self)
  const step = core.step.bind(core)
  core.step = (event, now) => {
    const isLost = event.type === 'message-received' && event.message.type === 'shard-sync'
    return step(isLost ? { type: 'tick' } : event, now)
  }
  cluster.submit(service('blog/web', { ...on(host), count: 0 }))
  cluster.advance(10 * second)
  assert.is(cluster.running('blog/web', self).length, 1, 'the record is old')
  assert.equal(await allowed(), [])
})

test.run()
