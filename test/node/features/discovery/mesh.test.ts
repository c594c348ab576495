/** Names, DNS and peers lead to the mesh address of an instance, and never to one that its node has lost. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { meshStatus } from '../../../../node/api/mesh-status.ts'
import { Zone } from '../../../../node/features/discovery/dns/zone.ts'
import { readOwnParts } from '../../../../node/features/discovery/read-table.ts'
import { TableReader } from '../../../../node/features/discovery/table-reader.ts'
import { peersOf } from '../../../../node/tasks/services/peers.ts'
import { usualRange } from '../../../../protocol/discovery/address-range.ts'
import { MeshCluster, second, service } from '../../../protocol/mesh/cluster.ts'

const test = suite('names/mesh')

const hosts = { a: '192.168.0.1', e: '192.168.0.2' }
const cidr = '10.200.0.0/23'

test('all that tells where an instance is follows the mesh, and drops a lost block at once', async () => {
  // The hashes of these two lead to the same block.
  const cluster = new MeshCluster(['a', 'e'], { nodeOf: (member) => ({ host: hosts[member] }) })
  const view = () => cluster.view('e')
  const reader = new TableReader(view)
  const told = async () => {
    await reader.update()
    const zone = new Zone({
      ...readOwnParts('e', 'http://127.0.0.1:1', usualRange),
      ...reader.parts(),
    })
    const find = (name: string, type: string) =>
      (zone.find(name.split('.').slice(0, -1)) ?? []).filter((each) => each.type === type)
    const targets = ['web.service.starling', 'web.job.starling'].flatMap((name) =>
      find(name, 'SRV'),
    )
    return [
      ...reader
        .parts()
        .services.flatMap(({ ports }) => Object.values(ports).flat())
        .map(({ host }) => host),
      ...targets.flatMap(({ data }) => find(data.target, 'A')).map(({ data }) => data),
      ...find('web.job.starling', 'A').map(({ data }) => data),
      ...Object.values(peersOf(view(), 'web')).map((place) => place.split(':')[0]),
    ]
  }
  cluster.agents.network.partition(['a'], ['e'])
  cluster.advance(20 * second)
  const constraints = [{ attribute: 'node.name', operator: '=', value: 'e' }]
  cluster.submit(service('web', { count: 1, constraints }), 'e')
  cluster.advance(10 * second)
  assert.equal(await told(), Array(5).fill(hosts.e))
  assert.is(meshStatus(view()).state, 'off')
  for (const at of ['a', 'e']) {
    cluster.set({ cidr }, at)
    cluster.advance(10 * second)
  }
  assert.equal(await told(), Array(5).fill('10.200.0.1'))
  // Without its tunnel the loser cannot replace the instance.
  cluster.stuck.add('e')
  cluster.agents.network.healAll()
  cluster.advance(40 * second)
  assert.equal([cluster.running('web', 'e').length, await told()], [1, []])
  const { state, instances, outdatedJobs, nodes } = meshStatus(view())
  assert.equal(
    [state, instances.outdated, outdatedJobs, nodes.map((node) => node.state)],
    ['rolling', 1, ['web'], ['up', 'starting']],
  )
  cluster.stuck.clear()
  cluster.advance(20 * second)
  assert.equal(await told(), Array(5).fill('10.200.1.1'))
  assert.is(meshStatus(view()).state, 'on')
})

test.run()
