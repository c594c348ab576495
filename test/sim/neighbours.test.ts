/** Affinity and anti-affinity between jobs that have different stewards. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { NeighbourChecker } from '../../sim/checker/neighbours.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'

const test = suite('sim/neighbours')
const second = 1_000_000
const tasks = [{ name: 'main', process: { command: ['x'] }, resources: { cpu: 50, memory: 64 } }]
const labels = { app: 'db' }
const having = (keep, more) => ({ labels, neighbours: [{ keep, labels, ...more }] })
const byZone = { attribute: 'label.zone' }

/** Six nodes in three zones. */
class Cluster extends Simulator {
  violations = []

  constructor(holders = null) {
    super({ seed: 1, members: 6, encode: true })
    this.taskWatchers.push(new NeighbourChecker(this, this.violations))
    for (const { runtime } of this.machines) runtime.failedPpm = 0
    startWarm(this)
    this.run(2 * second)
    for (const { id, index } of this.machines)
      this.ask({ type: 'label-node', member: id, labels: { zone: `z${index % 3}` } })
    if (holders) this.ask({ type: 'set-shard-holders', holders })
    this.run(10 * second)
  }

  ask(command, at = this.up()[0]) {
    at.request({ copies: null, ifMatch: null, ...command }, (reply) =>
      assert.ok(reply.ok, JSON.stringify(reply)),
    )
  }

  submit(ids, fields) {
    for (const id of ids)
      this.ask({ type: 'submit-job', mode: 'upsert', spec: { id, tasks, ...fields } })
    this.run(40 * second)
  }

  /** The index of the node of each instance. */
  places(...ids) {
    return this.up().flatMap(({ index, runtime }) =>
      runtime.running().flatMap(({ job }) => (ids.includes(job) ? index : [])),
    )
  }

  zones(...ids) {
    return this.places(...ids)
      .map((index) => index % 3)
      .sort()
  }
}

for (const holders of [null, 2]) {
  test(`racing stewards put no two rivals on one host (holders: ${holders})`, () => {
    const cluster = new Cluster(holders)
    const ids = [...'abcdefg']
    // They become placeable in the same moment, long after their submission.
    cluster.submit(ids, { ...having('apart'), count: 0 })
    for (const job of ids) cluster.ask({ type: 'scale-job', job, count: 1 })
    cluster.run(60 * second)
    assert.equal([cluster.places(...ids), cluster.violations], [[0, 1, 2, 3, 4, 5], []])
    const waiting = ids.find((id) => cluster.places(id).length === 0)
    const [{ candidates }] = cluster.up()[0].core.view().why(waiting).slots
    assert.equal([...new Set(candidates.map(({ cause }) => cause.code))], ['neighbour-rule'])
    cluster.ask({ type: 'delete-job', job: ids.find((id) => id !== waiting) })
    cluster.run(40 * second)
    assert.is(cluster.places(waiting).length, 1)
  })

  for (const more of [{}, { weight: 1 }])
    test(`jobs submitted together get different zones (${JSON.stringify({ holders, ...more })})`, () => {
      const cluster = new Cluster(holders)
      cluster.submit([...'abc'], having('apart', { ...byZone, ...more }))
      assert.equal(cluster.zones(...'abc'), [0, 1, 2])
      cluster.submit(['d'], having('apart', { ...byZone, ...more }))
      assert.is(cluster.places('d').length, more.weight ? 1 : 0)
    })

  test(`a rule keeps away the jobs that it selects, in its folder (holders: ${holders})`, () => {
    const cluster = new Cluster(holders)
    cluster.submit(['a'], { ...having('apart', byZone), count: 2 })
    cluster.submit(['plain', 'other/plain'], { labels, count: 6 })
    const free = [0, 1, 2].find((zone) => !cluster.zones('a').includes(zone))
    assert.equal(cluster.zones('plain'), Array(6).fill(free))
    assert.equal(cluster.places('other/plain'), [0, 1, 2, 3, 4, 5])
  })

  test(`an instance waits for its neighbour, and follows a failover (holders: ${holders})`, () => {
    const cluster = new Cluster(holders)
    cluster.submit(['cache'], { ...having('together'), labels: {} })
    assert.equal(cluster.places('cache'), [])
    cluster.submit(['db'], { labels })
    const [first] = cluster.places('db')
    assert.equal(cluster.places('cache'), [first])
    cluster.machines[first].powerOff()
    cluster.run(60 * second)
    assert.equal(cluster.places('cache'), [cluster.places('db')[0]])
  })
}

test('a spread counts the instances of other jobs', () => {
  const cluster = new Cluster()
  cluster.submit(['a'], {
    labels,
    count: 3,
    constraints: [{ ...byZone, operator: '=', value: 'z0' }],
  })
  cluster.submit(['b'], { ...having('spread', byZone), count: 6 })
  assert.equal(cluster.zones('b'), [1, 1, 1, 2, 2, 2])
})

test('a job that selects itself can start, and can be updated on full domains', () => {
  const cluster = new Cluster()
  cluster.submit(['x/a'], { ...having('together'), count: 3 })
  assert.equal(cluster.places('x/a'), Array(3).fill(cluster.places('x/a')[0]))
  const apart = { ...having('apart'), count: 6, update: { minHealthyTime: '1s' } }
  cluster.submit(['b'], apart)
  cluster.submit(['b'], { ...apart, tasks: [{ ...tasks[0], revision: '2' }] })
  assert.is(cluster.up()[0].core.view().job('b').deployment.state, 'successful')
  assert.equal([cluster.places('b'), cluster.violations], [[0, 1, 2, 3, 4, 5], []])
})

test.run()
