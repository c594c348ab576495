/** Which machines a real cluster lacks, and when they are asked for and given back. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../../../protocol/base/schema.ts'
import type { NodeView } from '../../../../protocol/contract/view.ts'
import { PoolKeeper } from '../../../../protocol/placement/pools/keeper.ts'
import { planPools } from '../../../../protocol/placement/pools/plan.ts'
import { type Pools, poolsSchema } from '../../../../protocol/placement/pools/pool.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

const pooling = suite('protocol/placement/pools')
const small = { name: 'small', cpu: 4000, memory: 4096, max: 5 }
const large = {
  name: 'large',
  cpu: 16_000,
  memory: 65_536,
  max: 2,
  labels: { disk: 'ssd' },
  devices: { fpga: 1 },
}

function configOf(...pools: object[]): Pools {
  return (check(poolsSchema, { pools }) as { value: Pools }).value
}

function job(id: string, count: number, cpu: number, more: object = {}, task: object = {}) {
  const tasks = [
    { name: 'main', process: { command: ['sleep', '9'] }, resources: { cpu }, ...task },
  ]
  return { id, count, tasks, ...more }
}

const onSsd = { constraints: [{ attribute: 'label.disk', operator: '=', value: 'ssd' }] }
const alone = { constraints: [{ attribute: 'node.id', operator: 'unique' }] }

/** The cluster has one node of 1,000 millicores. */
const cases: [string, { [field: string]: unknown }[], number[], RegExp?][] = [
  ['nothing waits', [job('a', 1, 500)], [0, 0]],
  ['slots share machines', [job('a', 3, 2000), job('b', 1, 1500)], [2, 0]],
  ['a system job comes first', [job('s', 1, 500, { type: 'system' }), job('a', 3, 2000)], [3, 0]],
  ['a device', [job('a', 2, 1, {}, { resources: { devices: { fpga: 1 } } })], [0, 2]],
  ['a label', [job('a', 2, 100, onSsd)], [0, 1]],
  ['one on each node', [job('a', 3, 100, alone)], [2, 0]],
  ['a fixed port', [job('a', 3, 1500, {}, { ports: [{ name: 'p', host: 80 }] })], [3, 0]],
  ['the next pool when one is full', [job('a', 7, 4000)], [5, 1]],
  ['a secret is missing', [job('a', 2, 2000, {}, { env: { A: { secret: 'a' } } })], [0, 0]],
  [
    'a batch takes turns',
    [job('a', 50, 4000, { type: 'batch', batch: { parallelism: 2 } })],
    [2, 0],
  ],
  ['a limit leaves room for some', [job('shop/a', 30, 2000)], [2, 0]],
  ['too large', [job('a', 1, 20_000)], [0, 0], /small: cpu: needs 20000.*large: cpu/],
  ['too many', [job('a', 3, 16_000)], [0, 2], /large: it may have only 2/],
]

for (const [name, jobs, sizes, stuck] of cases)
  pooling(`a plan: ${name}`, () => {
    const agents = new Agents()
    agents.start('a', { cpu: 1000 })
    agents.ask('a', {
      type: 'set-quota',
      folder: 'shop',
      quota: { limit: { cpu: 7000 } },
      copies: null,
    })
    for (const each of jobs) agents.submit('a', each)
    agents.advance(4000)
    const plan = planPools(agents.core('a').view(), configOf(small, large).pools)
    assert.equal(
      plan.pools.map(({ size }) => size),
      sizes,
    )
    assert.match(plan.stuck.map(({ reason }) => reason).join(), stuck ?? /^$/)
  })

pooling('new machines are taken to be no larger than those that the pool has', () => {
  const agents = new Agents()
  agents.start('a', { cpu: 1000 })
  agents.ask('a', { type: 'label-node', member: 'a', labels: { pool: 'small' }, copies: null })
  agents.submit('a', job('a', 1, 2000))
  agents.advance(4000)
  const { pools, stuck } = planPools(agents.core('a').view(), configOf(small).pools)
  assert.equal([pools[0]!.size, stuck[0]!.reason], [1, 'small: cpu: needs 2000, 1000 free'])
})

function planWith(pool, steps) {
  const cordons = [...steps.values()].map(({ node, cordon }) => ({ id: node.id, node, ...cordon }))
  const setAside = pool.empty.filter(({ cordoned }) => cordoned)
  return { stuck: [], cordons, pools: [{ ...pool, cordons, setAside }] }
}

function keeperOf(pool: object, down = 0) {
  const config = configOf(pool)
  const keeper = new PoolKeeper(config, 'self')
  const cordons = new Map()
  let now = 0
  /** Returns the steps of so many seconds, each with the second in which it came. */
  const look = (
    seconds: number,
    nodes: number,
    size: number,
    empty: string[] = [],
    fails = false,
  ) => {
    const views = empty.map((id) => ({ id, cordoned: id === 'cordoned' }) as NodeView)
    const pool = { pool: config.pools[0]!, nodes, down, size, jobs: [], empty: views }
    const steps: string[] = []
    for (let i = 0; i < seconds; i += 5, now += 5000) {
      const plan = planWith(pool, cordons)
      for (const step of keeper.look(plan, now)) {
        if (step.type === 'cordon') cordons.set(step.node.id, step)
        else if (fails && step.type !== 'uncordon') keeper.onFailed(step, now)
        else if (step.type !== 'grow') cordons.delete(step.node.id)
        steps.push(`${i} ${step.type} ${step.type === 'grow' ? step.size : step.node.id}`)
      }
    }
    return steps
  }
  return look
}

pooling('a machine whose agent has died does not keep its pool from growing', () => {
  assert.equal(keeperOf(small, 1)(325, 0, 1), ['20 grow 1', '320 grow 2'])
})

pooling('machines are asked for once, and again if they do not come or the hook fails', () => {
  const look = keeperOf(small)
  assert.equal([...look(10, 0, 2), ...look(20, 0, 0)], [], 'a moment is not a state')
  assert.equal(look(320, 0, 2), ['15 grow 2', '315 grow 2'])
  assert.equal(
    [...look(5, 1, 3), ...look(30, 1, 2)],
    [],
    'the first has come, and has no slots yet',
  )
  assert.equal(look(40, 2, 3, [], true), ['15 grow 3', '35 grow 3'])
})

pooling('empty nodes go one at a time, down to min, and never the own one', () => {
  const look = keeperOf({ ...small, min: 2 })
  assert.equal(look(700, 4, 4, ['self', 'x', 'y']), ['600 cordon x', '605 remove x'])
  assert.equal(look(20, 3, 3, ['self', 'y']), ['5 cordon y', '10 remove y'])
  assert.equal(look(700, 2, 2, ['self', 'z']), [])
})

pooling('of two agents that cordon different nodes in the same look, one goes on', () => {
  const config = configOf(small)
  const agents = ['a', 'b'].map((id) => new PoolKeeper(config, id))
  const nodes = [{ id: 'x' }, { id: 'y' }]
  const cordons = new Map()
  const removed = []
  for (let now = 0; now <= 630_000 && removed.length === 0; now += 5000) {
    const pool = { pool: config.pools[0], nodes: 2, down: 0, size: 2, jobs: [] }
    const steps = agents.flatMap((agent, i) => {
      const empty = i === 0 ? nodes : nodes.toReversed()
      return agent.look(planWith({ ...pool, empty }, cordons), now)
    })
    for (const step of steps)
      if (step.type === 'cordon') cordons.set(step.node.id, step)
      else if (step.type === 'uncordon') cordons.delete(step.node.id)
      else removed.push(`${cordons.get(step.node.id).cordon.owner} ${step.node.id}`)
  }
  assert.equal([removed, [...cordons.keys()]], [['a x'], ['x']])
})

pooling('a node that gets work, or that the hook cannot remove, is used again', () => {
  const look = keeperOf(small)
  assert.equal([...look(605, 1, 1, ['x']), ...look(10, 1, 1)], ['600 cordon x', '0 uncordon x'])
  assert.equal(look(700, 1, 1, ['x'], true), ['600 cordon x', '605 remove x', '610 uncordon x'])
  assert.equal(look(700, 1, 1, ['cordoned'], true), ['605 remove cordoned'])
})

pooling.run()
