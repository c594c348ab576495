/** Which moves a rebalance plans. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { canonicalLength } from '../../../protocol/base/bytes.ts'
import { limits } from '../../../protocol/base/limits.ts'
import { movesOf, packMoves } from '../../../protocol/records/rebalance.ts'
import { seedsOf } from '../worlds/seeds.ts'
import { Cluster, moved, withSixth } from './cluster.ts'

const plan = suite('protocol/rebalance/plan')

function label(cluster: Cluster, labels: { [member: string]: object }): void {
  for (const [member, each] of Object.entries(labels))
    cluster.ask({ type: 'label-node', member, labels: each })
}

const told = ({ moves }: ReturnType<Cluster['plan']>) =>
  moves.map(({ job, from, to, aim }) => `${job} ${from}→${to} ${aim}`)

plan('all members make the same plan, and options narrow it', () => {
  const cluster = withSixth()
  const { moves, nodes, load, instances, isPartial } = cluster.plan()
  assert.equal([moves.length, instances, load, isPartial], [5, 30, 83, false])
  assert.equal(nodes.at(-1), { member: 'f', before: 0, after: 83 })
  const options = { tolerance: 5, stopFirst: false, moveVolumes: false }
  assert.equal(cluster.agents.core('f').view().planRebalance(options).moves, moves)
  const few = cluster.plan({ maxMoves: 2 })
  assert.equal([few.moves, few.isPartial], [moves.slice(0, 2), true])
  assert.is(cluster.plan({ maxMoves: 5 }).isPartial, false)
  assert.equal(
    new Set(cluster.plan({ jobs: ['job1'] }).moves.map(({ job }) => job)),
    new Set(['job1']),
  )
  assert.ok(cluster.plan({ only: ['load'] }).moves.every(({ aim }) => aim === 'load'))
  assert.is(cluster.plan({ only: ['load'], tolerance: 40 }).moves.length, 3)
  cluster.ask({ type: 'cordon-node', member: 'f', cordoned: true })
  assert.not(cluster.plan().moves.some(({ to }) => to === 'f'))
})

plan('one large instance moves instead of several small ones', () => {
  const cluster = new Cluster('a')
  for (const id of ['s1', 's2', 's3', 's4', 's5', 's6']) cluster.submit(id, 1, { cpu: 500 })
  cluster.submit('large', 1, { cpu: 3000 })
  cluster.settle()
  cluster.join('b')
  assert.equal(told(cluster.plan()), ['large a→b load'])
})

plan('a node with GPUs takes part, but gets no mere load while a job uses GPUs', () => {
  const cluster = new Cluster('a')
  cluster.submit('web', 2, { cpu: 10 })
  for (const id of ['one', 'two']) cluster.submit(id, 1, { cpu: 2500 })
  cluster.settle()
  cluster.agents.start('b', { cpu: 6000, gpu: 2 })
  cluster.settle()
  assert.equal(told(cluster.plan()), ['web a→b spread', 'one a→b load'])
  const tasks = [{ name: 'main', process: { command: ['sleep', '9'] }, resources: { gpu: 1 } }]
  cluster.submit('model', 1, { tasks })
  cluster.settle()
  assert.equal(told(cluster.plan()), ['web a→b spread'])
})

plan('a zone that returns gets its share, by a spread as by group-by', () => {
  const cluster = new Cluster('ab')
  label(cluster, { a: { zone: 'x' }, b: { zone: 'x' } })
  cluster.submit('spread', 2, { cpu: 10, spread: [{ attribute: 'label.zone' }] })
  const constraints = [{ attribute: 'label.zone', operator: 'group-by' }]
  cluster.submit('grouped', 2, { cpu: 10, constraints })
  cluster.submit('plain', 2, { cpu: 10 })
  cluster.settle()
  cluster.join('cd')
  label(cluster, { c: { zone: 'x' }, d: { zone: 'y' } })
  const moves = cluster.begin()
  assert.equal(
    moves.map(({ job, to, aim }) => `${job} ${to} ${aim}`),
    ['grouped d spread', 'spread d spread'],
  )
  assert.is(cluster.finish(), 'complete')
})

plan('an instance goes to the node that it prefers, and no move for the load takes it away', () => {
  const cluster = new Cluster('a')
  const affinities = [{ attribute: 'label.disk', value: 'ssd' }]
  for (const id of ['one', 'two']) cluster.submit(id, 1, { affinities })
  cluster.settle()
  cluster.join('b')
  label(cluster, { b: { disk: 'ssd' } })
  assert.equal(told(cluster.plan({ only: ['spread'] })), [])
  assert.equal(told(cluster.plan()), ['one a→b affinity', 'two a→b affinity'])
  cluster.begin()
  cluster.finish()
  assert.equal(told(cluster.plan()), [])
})

plan('what stays is named with its reason', () => {
  const cluster = new Cluster('a')
  const kinds: [id: string, fields: { [field: string]: unknown }, reason: RegExp][] = [
    ['alone', { update: { order: 'stop-first' } }, /only with --stop-first/],
    ['cache', { volumes: [{ name: 'data', size: 1, keep: 'node' }] }, /belong to their nodes/],
    ['needed', { singleton: true, update: { minHealthy: 1 } }, /minHealthy/],
    ['pinned', { update: { rebalance: false } }, /update.rebalance/],
    ['slow', { update: { minHealthyTime: '1h' } }, /are not stable yet/],
    ['work', { type: 'batch' }, /would lose its work/],
  ]
  for (const [id, fields] of kinds) cluster.submit(id, 1, fields)
  cluster.settle()
  cluster.join('b')
  const { moves, staying } = cluster.plan()
  assert.equal(moves, [])
  assert.equal(
    staying.map(({ jobs }) => jobs.join()),
    kinds.map(([id]) => id),
  )
  for (const [i, [, , reason]] of kinds.entries()) assert.match(staying[i]!.reason, reason)
})

plan('constraints and fixed ports hold for moves, too', () => {
  const cluster = new Cluster('a')
  const onlyA = [{ attribute: 'node.name', operator: '=', value: 'a' }]
  cluster.submit('bound', 3, { constraints: onlyA })
  const withPort = (cpu: number) => [
    {
      name: 'main',
      process: { command: ['sleep', '1'] },
      resources: { cpu },
      ports: [{ name: 'http', host: 8080 }],
    },
  ]
  cluster.submit('front', 1, { tasks: withPort(1000) })
  cluster.join('b')
  cluster.settle()
  assert.equal(told(cluster.plan()), ['front a→b load'])
  cluster.submit('other', 1, { tasks: withPort(10) })
  cluster.settle()
  assert.equal(told(cluster.plan()), [])
})

plan(
  'whatever runs, the plan is carried out as it is, and a second one has nothing to do',
  async () => {
    const job = fc.record({
      count: fc.integer({ min: 1, max: 4 }),
      cpu: fc.constantFrom(200, 500, 900, 1500),
      unique: fc.boolean(),
    })
    const property = fc.property(fc.array(job, { minLength: 4, maxLength: 10 }), (jobs) => {
      const cluster = new Cluster('abc')
      for (const [i, { count, cpu, unique }] of jobs.entries()) {
        const constraints = unique ? [{ attribute: 'node.name', operator: 'unique' }] : []
        cluster.submit(`job${i}`, count, { cpu, constraints })
      }
      cluster.join('d')
      cluster.settle()
      // Slots that wait would take the room that moves make.
      fc.pre(cluster.view.jobs().every(({ waiting }) => waiting === 0))
      const [before, { moves, nodes }] = [cluster.places(), cluster.plan({ only: ['load'] })]
      const highest = (when: 'before' | 'after') => Math.max(...nodes.map((node) => node[when]))
      assert.ok(highest('after') <= highest('before'))
      if (moves.length + cluster.plan().moves.length === 0) return
      const planned = cluster.begin()
      assert.is(cluster.finish(), 'complete')
      assert.equal(cluster.places(), moved(before, planned))
      assert.equal(cluster.plan().moves, [])
    })
    await fc.assert(property, {
      seed: 23,
      endOnFailure: true,
      includeErrorInReport: true,
      numRuns: seedsOf(1, 8).length,
    })
  },
)

plan(
  'a thousand moves to two hundred nodes fit into a record, and are read as they were written',
  () => {
    const moves = Array.from({ length: 1000 }, (_, i) => ({
      ...{ job: `shop/job-${i}`, slot: i, allocation: `shop_job-${i}.${i}.0123abcd` },
      ...{ from: `rack 7 n${i}`, to: `12D3KooW${i % 200}`.padEnd(52, 'x'), aim: 'load' as const },
    }))
    const options = { id: 'a', members: 1, parallel: 1, stopFirst: false, moveVolumes: false }
    const body = { ...options, ...packMoves(moves) }
    assert.equal(movesOf(body), moves)
    assert.ok(canonicalLength(body) <= limits.rebalanceBytes)
  },
)

plan.run()
