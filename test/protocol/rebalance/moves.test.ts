/** A rebalance is carried out by whole cores, also while things go wrong. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../../protocol/base/schema.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { rebalancePolicySchema } from '../../../protocol/records/rebalance.ts'
import { Cluster, moved, optionsOf, second, withSixth } from './cluster.ts'

const moves = suite('protocol/rebalance/moves')

const on = (value: string) => [{ attribute: 'node.name', operator: '=', value }]
const statesOf = ({ rebalance }: Cluster) => rebalance.moves.map(({ state }) => state)
const hasBegun = (cluster: Cluster, tasks: number) => () => cluster.places().length > tasks

function assertWhole(cluster: Cluster): void {
  for (const { id, count } of cluster.view.jobs()) assert.is(cluster.fewest.get(id), count, id)
}

/** `a` runs all, and `b` has just joined. */
function crowded(count: number, fields = {}): Cluster {
  const cluster = new Cluster('a')
  cluster.submit('web', count, fields)
  cluster.settle()
  cluster.join('b')
  return cluster
}

moves(
  'a sixth node gets a sixth: exactly the planned slots, two at a time, and none is missing',
  () => {
    const cluster = withSixth()
    const [before, starts] = [cluster.places(), cluster.agents.starts.length]
    const planned = cluster.begin({ parallel: 2 })
    assert.is(planned.length, 5)
    assert.is(cluster.finish(), 'complete')
    assert.equal(cluster.places(), moved(before, planned))
    assert.is(cluster.counts(), 'a:5 b:5 c:5 d:5 e:5 f:5')
    assert.is(cluster.agents.starts.length - starts, 5)
    assert.is(cluster.mostTasks, 32)
    assertWhole(cluster)
    assert.equal(cluster.plan().moves, [])
  },
)

moves('the old instance goes on until the new one has proved itself, whatever onHeal says', () => {
  for (const onHeal of ['keep-original', 'keep-replacement']) {
    const cluster = crowded(2, { onHeal, update: { minHealthyTime: '4s' } })
    const { allocation, slot } = cluster.begin()[0]!
    cluster.until(hasBegun(cluster, 2))
    assert.is(cluster.view.why('web')!.note, `a rebalance is moving instance ${slot} to b`)
    cluster.agents.advance(3500)
    assert.is(cluster.view.allocation(allocation)!.state, 'running')
    assert.is(cluster.finish(), 'complete')
    assert.match(cluster.view.allocation(allocation)!.body.reason!, 'a rebalance moves it')
  }
})

moves('it goes on without the agent that was asked, and without its own steward', () => {
  const cluster = withSixth()
  cluster.join('vwxyz')
  for (const member of 'vwxyz') cluster.ask({ type: 'cordon-node', member, cordoned: true })
  const steward = cluster.view.stewardOf('@rebalance')!
  assert.ok('vwxyz'.includes(steward), `the steward ${steward} has to run nothing`)
  const asked = steward === 'v' ? 'w' : 'v'
  const before = cluster.places()
  const planned = cluster.begin({ parallel: 1 }, asked)
  cluster.agents.powerOff(asked)
  cluster.until(() => statesOf(cluster)[1] === 'moving')
  cluster.agents.powerOff(steward)
  assert.is(cluster.finish(), 'complete')
  assert.equal(cluster.places(), moved(before, planned))
  assert.is(cluster.mostTasks, 31)
  assertWhole(cluster)
})

moves('a cancelled one finishes what is under way, and holds up another one until then', () => {
  const cluster = crowded(6)
  const before = cluster.places()
  const planned = cluster.begin()
  cluster.until(hasBegun(cluster, 6))
  assert.is(cluster.ask({ type: 'cancel-rebalance' }, 'b'), undefined)
  const again = { type: 'begin-rebalance', moves: planned, options: optionsOf() } as const
  assert.match(cluster.ask(again)!, 'a rebalance is in progress')
  assert.is(cluster.finish(), 'cancelled')
  assert.equal(statesOf(cluster), ['done', 'skipped', 'skipped'])
  assert.equal(cluster.places(), moved(before, planned.slice(0, 1)))
  assert.is(cluster.ask({ type: 'cancel-rebalance' }), 'no rebalance is in progress')
  assert.is(cluster.begin().length, 2)
  assert.is(cluster.finish(), 'complete')
})

moves('new instances that crash cost nothing, and their node gets no more after three', () => {
  const cluster = crowded(10, { cpu: 500, command: ['spoil', '10000', '7'] })
  const before = cluster.agents.tasks((allocation) => allocation)
  cluster.begin()
  assert.is(cluster.finish(), 'incomplete')
  assert.equal(statesOf(cluster), ['failed', 'failed', 'failed', 'skipped', 'skipped'])
  assert.equal(
    cluster.agents.tasks((allocation) => allocation),
    before,
  )
  assertWhole(cluster)
  const failed = cluster.view.allocations({ member: 'b' }).map(({ body }) => body)
  assert.ok(failed.length === 3 && failed.every(({ reason }) => /move failed.*7/.test(reason!)))
  const again = cluster.plan().moves.map(({ slot }) => slot)
  assert.not(
    failed.some(({ slot }) => again.includes(slot)),
    'no move is tried twice',
  )
})

moves('a new instance that is never healthy is stopped, also if its job has no deadline', () => {
  const checks = [{ type: 'command', command: ['true'] }]
  const tasks = [{ name: 'main', process: { command: ['sleep', '1000'] }, checks }]
  const cluster = crowded(2, { tasks, update: { healthyDeadline: '9999h' } })
  for (const { allocation } of cluster.agents.starts) {
    const passed = { allocation, task: 'main', check: 0, passing: true, output: '' }
    cluster.agents.tell('a', { type: 'check-reported', ...passed })
  }
  cluster.settle()
  cluster.begin()
  cluster.agents.advance(29 * 60 * second)
  assert.is(cluster.counts(), 'a:2 b:1')
  assert.is(cluster.finish(), 'incomplete')
  cluster.settle()
  assert.equal([cluster.counts(), statesOf(cluster)], ['a:2 b:0', ['failed']])
})

moves('the new node dies in the middle: the old instances stay, and the moves say why', () => {
  const cluster = withSixth()
  const before = cluster.places()
  cluster.begin({ parallel: 1 })
  cluster.until(hasBegun(cluster, 30))
  cluster.agents.powerOff('f')
  cluster.until(() => cluster.rebalance.moves[1]!.reason === 'f is not reachable')
  assert.is(cluster.finish(), 'incomplete')
  assert.equal(new Set(statesOf(cluster)), new Set(['skipped']))
  assert.equal(cluster.places(), before)
  assertWhole(cluster)
})

moves(
  'a singleton never runs twice, and keeps minHealthy although it could move two at a time',
  () => {
    const cluster = new Cluster('abc')
    cluster.submit('ledger', 9, { singleton: true, update: { parallel: 3, minHealthy: 8 } })
    cluster.agents.advance(20 * second)
    cluster.join('de')
    assert.equal(cluster.plan().moves, [])
    const before = cluster.places()
    const planned = cluster.begin({ stopFirst: true })
    assert.is(cluster.finish(), 'complete')
    assert.is(planned.length, 3)
    assert.equal(cluster.places(), moved(before, planned))
    assert.equal([cluster.fewest.get('ledger'), cluster.most.get('ledger')], [8, 9])
  },
)

moves('a folder that is at the limit of its quota is rebalanced, too', () => {
  const cluster = new Cluster('a')
  const quota = { limit: { cpu: 2000, instances: 2 } }
  assert.is(cluster.ask({ type: 'set-quota', folder: 'shop', quota }), undefined)
  cluster.submit('shop/web', 2)
  cluster.settle()
  cluster.join('b')
  cluster.begin({ jobs: ['shop/'] })
  assert.equal([cluster.finish(), cluster.counts()], ['complete', 'a:1 b:1'])
})

const volumes = [{ name: 'data', size: 100 }]

moves('a slot takes its data along, but only if that is asked for', () => {
  const cluster = crowded(4, { volumes })
  assert.match(cluster.plan({ stopFirst: true }).staying[0]!.reason, '--move-volumes')
  const before = cluster.places()
  const planned = cluster.begin({ moveVolumes: true })
  assert.is(cluster.finish(), 'complete')
  assert.is(cluster.counts(), 'a:2 b:2')
  assert.equal(cluster.places(), moved(before, planned))
  assert.equal([cluster.fewest.get('web'), cluster.most.get('web')], [3, 4])
  const [volume] = cluster.agents.starts.at(-1)!.volumes
  assert.is(
    cluster.agents.volumes.of('b', volume!).length,
    2,
    'the first instance has written, too',
  )
})

moves('a slot whose volume cannot be copied goes on where it was, and is not tried again', () => {
  const cluster = crowded(2, { volumes })
  cluster.join('c')
  const before = cluster.places()
  const [move] = cluster.begin({ moveVolumes: true })
  cluster.until(() => cluster.places().length < 2)
  cluster.agents.powerOff(move!.to)
  assert.is(cluster.finish(), 'incomplete')
  assert.match(cluster.rebalance.moves[0]!.reason!, 'could not be copied')
  cluster.settle()
  assert.equal(cluster.places(), before)
  assert.not(cluster.plan({ moveVolumes: true }).moves.some(({ slot }) => slot === move!.slot))
})

moves('a slot is moved although another node has a volume that it has left behind', () => {
  const cluster = new Cluster('abc')
  const { agents } = cluster
  agents.network.partition(['a'], ['b', 'c'])
  agents.advance(20 * second)
  const task = { name: 'main', process: { command: ['sleep', '1000'] } }
  const neverHealthy = {
    ...task,
    checks: [{ type: 'command', command: ['true'], for: 'readiness' }],
  }
  agents.submit('b', { id: 'web', count: 1, volumes, constraints: on('b'), tasks: [neverHealthy] })
  agents.advance(10 * second)
  agents.submit('a', { id: 'web', count: 1, volumes, tasks: [task] })
  agents.advance(20 * second)
  agents.network.healAll()
  agents.advance(60 * second)
  const volumeStates = () =>
    cluster.view
      .volumes()
      .map(({ member, state }) => `${member} ${state}`)
      .sort()
  assert.equal(volumeStates(), ['a in-use', 'b left-behind'])
  const { allocation } = cluster.view.volumes().find(({ member }) => member === 'a')!
  const wished = [{ job: 'web', slot: 0, allocation, from: 'a', to: 'c', aim: 'load' }]
  cluster.ask({ type: 'begin-rebalance', moves: wished, options: optionsOf({ moveVolumes: true }) })
  assert.is(cluster.finish(), 'complete')
  assert.equal(volumeStates(), ['a left-behind', 'b left-behind', 'c in-use'])
})

moves('moves that a client has made up are judged when their turn comes', () => {
  const cluster = crowded(1, { volumes })
  cluster.submit('work', 1, { type: 'batch' })
  cluster.submit('pinned', 1, { update: { rebalance: false } })
  cluster.submit('alone', 1, { update: { order: 'stop-first' } })
  cluster.settle()
  const before = cluster.agents.tasks((allocation) => allocation)
  const wished = cluster.view.allocations().map(({ member: from, body: { id, job, slot } }) => {
    return { job, slot, allocation: id, from, to: from === 'a' ? 'b' : 'a', aim: 'load' }
  })
  cluster.ask({ type: 'begin-rebalance', moves: wished, options: optionsOf() })
  assert.is(cluster.finish(), 'incomplete')
  assert.equal(statesOf(cluster), ['skipped', 'skipped', 'skipped', 'skipped'])
  assert.equal(
    cluster.agents.tasks((allocation) => allocation),
    before,
  )
})

moves('it stands still while half of the nodes are missing, and goes on when they are back', () => {
  const cluster = crowded(4, { lostAfter: '10m' })
  cluster.begin()
  cluster.agents.kill('b')
  cluster.agents.advance(90 * second)
  assert.is(cluster.rebalance.standstill, 'only 1 of 2 nodes are reachable')
  cluster.agents.start('b')
  assert.is(cluster.finish(), 'complete')
  assert.is(cluster.counts(), 'a:2 b:2')
})

moves('none begins while an agent is from before rebalances', () => {
  const cluster = crowded(2)
  const { canRebalance: _, ...node } = cluster.view.node('b')!.body!
  cluster.agents.tell('b', { type: 'node-changed', node })
  cluster.settle()
  const command = { type: 'begin-rebalance', moves: cluster.plan().moves } as const
  assert.match(
    cluster.ask({ ...command, options: optionsOf() })!,
    'b is too old to support rebalancing',
  )
})

moves(
  'by itself it waits for a new node to stay, keeps its budget, and then writes nothing',
  () => {
    const cluster = new Cluster('a')
    cluster.submit('web', 6)
    const policy = check(rebalancePolicySchema, { every: '20s', maxMoves: 2 })
    cluster.ask({ type: 'automate-rebalance', policy: policy.ok && policy.value })
    cluster.agents.advance(30 * second)
    const joinedAt = cluster.agents.now
    cluster.join('b')
    cluster.until(() => cluster.view.rebalance() !== undefined)
    assert.ok(cluster.agents.now - joinedAt >= 20 * second)
    assert.is(cluster.finish(), 'complete')
    assert.equal([cluster.counts(), cluster.rebalance.isAutomatic], ['a:4 b:2', true])
    cluster.until(() => cluster.counts() === 'a:3 b:3')
    cluster.finish()
    const keys = [kinds.automaticRebalance, kinds.rebalanceProgress].map((kind) =>
      kind.key('cluster'),
    )
    const stamps = () => keys.map((key) => cluster.view.record(key)!.stamp)
    const before = stamps()
    cluster.agents.advance(60 * second)
    cluster.ask({ type: 'automate-rebalance', policy: null })
    cluster.join('c')
    cluster.agents.advance(60 * second)
    assert.equal(stamps(), before)
  },
)

moves('by itself it moves nothing out of the way of a batch that has just begun', () => {
  const cluster = new Cluster('ab')
  cluster.submit('web', 4, { cpu: 500 })
  // Each node gets one job that is then free to go.
  for (const node of ['a', 'b']) cluster.submit(`on-${node}`, 1, { constraints: on(node) })
  for (const node of ['a', 'b']) cluster.submit(`on-${node}`, 1)
  cluster.ask({ type: 'automate-rebalance', policy: { ...optionsOf(), every: '20s', maxMoves: 9 } })
  cluster.agents.advance(10 * second)
  cluster.submit('work', 1, { type: 'batch', cpu: 3000 })
  cluster.agents.advance(19 * second)
  assert.is(cluster.plan().moves.length, 1)
  assert.is(cluster.view.rebalance(), undefined)
  cluster.until(() => cluster.view.rebalance() !== undefined, 20 * second)
})

moves.run()
