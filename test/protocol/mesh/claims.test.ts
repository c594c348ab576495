/** Nodes claim their blocks without a master. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { blockAround } from '../../../protocol/records/mesh-range.ts'
import { MeshCluster, second, service } from './cluster.ts'

const claims = suite('protocol/mesh/claims')

/** The quarantine is twice this time. */
const config = { memberRetentionMs: 120 * second }

function blocksOf(cluster: MeshCluster, members: readonly string[], at = members[0]) {
  return members.map((member) => cluster.view(at).blockOf(member))
}

function assertDistinct(blocks: readonly (string | undefined)[]): void {
  assert.is(new Set(blocks.filter(Boolean)).size, blocks.length, JSON.stringify(blocks))
}

/** Two nodes hold the two blocks of the range. Then `b` is lost, and `c` joins. */
function fullRange(): MeshCluster {
  const cluster = new MeshCluster(['a', 'b'], { config })
  assert.ok(cluster.set({ cidr: '10.200.0.0/23' }).ok)
  cluster.advance(5 * second)
  cluster.agents.powerOff('b')
  cluster.agents.start('c')
  cluster.advance(20 * second)
  assert.ok(cluster.view().nodeBody('c')!.lacksBlock)
  return cluster
}

/** Returns after how many seconds `c` has a block. */
function waitForBlock(cluster: MeshCluster, seconds: number): number | undefined {
  for (let passed = 0; passed < seconds; passed += 5) {
    if (cluster.view().blockOf('c') !== undefined) return passed
    cluster.advance(5 * second)
  }
  return undefined
}

claims('without a setting no node claims a block', () => {
  const cluster = new MeshCluster(['a', 'b'])
  assert.ok(cluster.set({ isOn: false }).ok)
  cluster.advance(5 * second)
  assert.equal(
    [cluster.view().meshSetting(), cluster.view().nodeBody('b')!.block],
    [undefined, undefined],
  )
})

claims('nodes that claim at the same time fill a small range, and all agree', () => {
  const members = [...'abcdefgh']
  const cluster = new MeshCluster(members)
  assert.ok(cluster.set({ cidr: '10.200.0.0/21' }).ok)
  cluster.advance(10 * second)
  const blocks = blocksOf(cluster, members)
  assertDistinct(blocks)
  for (const at of members) assert.equal(blocksOf(cluster, members, at), blocks)
  assert.ok(cluster.told.some(({ notification }) => notification.type === 'node-address-changed'))
  assert.ok(cluster.view().isMeshReady())
})

claims('a claim outlasts a restart, and switching the mesh off and on', () => {
  const cluster = new MeshCluster(['a', 'b'])
  cluster.set()
  cluster.advance(5 * second)
  const claim = cluster.view().nodeBody('b')!.block
  assert.ok(claim)
  cluster.agents.kill('b')
  cluster.agents.start('b')
  cluster.set({ isOn: false })
  cluster.advance(5 * second)
  cluster.set()
  cluster.advance(5 * second)
  assert.equal(cluster.view().nodeBody('b')!.block, claim)
})

claims(
  'after a network partition the older claim wins, and the loser leaves services at once',
  () => {
    const cluster = new MeshCluster(['a', 'b'])
    const { agents } = cluster
    cluster.set({ cidr: '10.200.0.0/22' })
    agents.start('c')
    cluster.advance(5 * second)
    agents.network.partition(['a', 'c', 'old'], ['b', 'new'])
    for (const member of ['old', 'new']) {
      agents.start(member)
      cluster.advance(10 * second)
    }
    const block = cluster.view().blockOf('old')
    assert.is(cluster.view('b').blockOf('new'), block, 'both have taken the last block')
    const affinity = [{ attribute: 'node.name', operator: '=', value: 'new' }]
    cluster.submit(service('web', { count: 2, constraints: affinity }), 'b')
    cluster.advance(10 * second)
    assert.is(cluster.view('b').service('web')!.endpoints.length, 2)
    const follower = cluster.view('b').follow()
    follower.take()
    agents.network.healAll()
    let wasTold = false
    cluster.advance(60 * second, () => {
      const view = cluster.view('b')
      const changes = follower.take()
      if (view.blockOf('old') === undefined) return
      assert.equal(view.service('web')!.endpoints, [])
      wasTold ||= changes!.jobs.has('web') && changes!.members.has('new')
    })
    assert.ok(wasTold)
    assert.equal(blocksOf(cluster, ['old', 'new'], 'b'), [block, undefined])
    assert.ok(cluster.view().nodeBody('new')!.lacksBlock)
  },
)

claims('the instances of a loser are replaced with addresses of its new block', () => {
  const cluster = new MeshCluster(['a', 'e'])
  const { agents } = cluster
  agents.network.partition(['a'], ['e'])
  cluster.advance(20 * second)
  // Both hashes lead to the same block of this range.
  const cidr = '10.200.0.0/23'
  cluster.set({ cidr })
  cluster.advance(second)
  cluster.set({ cidr }, 'e')
  cluster.advance(5 * second)
  const block = cluster.view().blockOf('a')
  assert.is(cluster.view('e').blockOf('e'), block)
  const constraints = [{ attribute: 'node.name', operator: '=', value: 'e' }]
  const update = { order: 'stop-first', minHealthy: '100%', minHealthyTime: '1s' }
  cluster.submit(service('web', { constraints, update }), 'e')
  cluster.advance(10 * second)
  agents.network.healAll()
  cluster.advance(90 * second)
  assert.is(cluster.view().blockOf('a'), block)
  const blocks = cluster.running('web').map(({ body }) => blockAround(body.address!))
  assert.equal(blocks, Array(3).fill(cluster.view().blockOf('e')))
})

claims('the block of a forgotten node is free only after the quarantine', () => {
  const cluster = fullRange()
  const block = cluster.view().blockOf('b')
  assert.ok(cluster.ask({ type: 'forget-node', member: 'b', copies: 1 }).ok)
  const waited = waitForBlock(cluster, 300)
  assert.ok(waited! >= 240 && waited! <= 275, `${waited} s`)
  cluster.agents.network.healAll()
  cluster.agents.start('b')
  cluster.advance(20 * second)
  assert.equal(
    blocksOf(cluster, ['c', 'b'], 'b'),
    [block, undefined],
    'its older claim does not count',
  )
})

claims('a revoked node holds no block, and that block is free only after the quarantine', () => {
  const cluster = fullRange()
  const rotation = { number: 1, key: 'k', graceUntil: 0, revoked: [{ member: 'b', name: 'b' }] }
  assert.ok(cluster.ask({ type: 'rotate-key', rotation, isLocking: false, copies: 1 }).ok)
  assert.is(cluster.view().blockOf('b'), undefined)
  const waited = waitForBlock(cluster, 300)
  assert.ok(waited! >= 240 && waited! <= 275, `${waited} s`)
})

claims('a missing node keeps its block', () => {
  assert.is(waitForBlock(fullRange(), 420), undefined)
})

claims('a node that returns during the quarantine keeps its block', () => {
  const cluster = fullRange()
  const block = cluster.view().blockOf('b')
  cluster.advance(150 * second)
  cluster.agents.network.healAll()
  cluster.agents.start('b')
  cluster.advance(230 * second)
  cluster.agents.powerOff('b')
  assert.is(waitForBlock(cluster, 90), undefined)
  assert.is(cluster.view().blockOf('b'), block)
})

claims.run()
