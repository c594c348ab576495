/** The mesh on nodes that do not see each other's allocations. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isEnded } from '../../../protocol/records/allocation.ts'
import { MeshCluster, second, service } from './cluster.ts'

const test = suite('mesh/shards')
const members = ['a', 'b', 'c', 'd', 'e']

test('a job rolls on and off, and all tunnels stay until its last mesh address has gone', () => {
  const cluster = new MeshCluster(members)
  cluster.shard()
  const constraints = [{ attribute: 'node.name', operator: '=', value: 'a' }]
  cluster.submit(service('web', { constraints }))
  cluster.advance(10 * second)
  const own = () =>
    cluster
      .view()
      .allocations({ member: 'a' })
      .flatMap(({ body }) => (isEnded(body.state) ? [] : body))
  const tunnels = (): number =>
    members.filter((each) => cluster.view(each).nodeBody(each)!.mesh?.serves).length
  for (const isOn of [true, false]) {
    assert.ok(cluster.set({ isOn }).ok)
    cluster.advance(40 * second, () => {
      assert.ok(own().filter(({ healthy }) => healthy).length >= 3)
      if (own().some(({ host }) => host)) assert.is(tunnels(), members.length)
    })
    assert.equal(
      own().map(({ host }) => host !== undefined),
      [isOn, isOn, isOn],
    )
    assert.ok(members.some((each) => cluster.running('web', each).length === 0))
  }
  assert.is(tunnels(), 0)
})

test.run()
