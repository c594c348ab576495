/** Rebalances in scenarios and in what-ifs, and the promises while the cluster rebalances under faults. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../protocol/base/schema.ts'
import { parseChange } from '../../protocol/contract/change-words.ts'
import { Run } from '../../sim/scenario/run.ts'
import { scenarioSchema } from '../../sim/scenario/shape.ts'
import { predict } from '../../sim/what-if/predict.ts'
import { parseSnapshot } from '../../sim/what-if/snapshot-file.ts'
import { seedsOf } from '../protocol/worlds/seeds.ts'
import { job, madeSnapshot } from './what-if/made.ts'

const rebalance = suite('sim/rebalance')

function run(seed: number, shape: object) {
  const checked = check(scenarioSchema, { name: 'rebalance', about: 'A test.', ...shape })
  assert.ok(checked.ok, JSON.stringify(checked))
  const whole = new Run({ ...checked.value, seed })
  for (const _ of whole.steps());
  assert.equal(whole.violations, [], `seed ${seed}`)
  return whole.workload.rebalances.measures()
}

const joined = (fields: object) => ({
  members: { count: 5, classes: [{ name: 'small', cpu: 6000, memory: 16_384 }] },
  start: 'warm',
  workload: [
    { load: 'jobs', jobs: 10, count: 3, cpu: 1000, memory: 1024 },
    { load: 'rebalance', at: '30s' },
  ],
  durations: { safety: '80s' },
  ...fields,
})
const join = { fault: 'add-members', at: '20s', count: 1 }

rebalance('a sixth member gets the sixth that was planned', () => {
  assert.equal(run(1, joined({ faults: [join] })), {
    ...{ 'rebalance.planned': 166_666, 'rebalance.made': 1_000_000 },
    ...{ 'rebalance.others': 0, 'rebalance.below': 0 },
  })
})

rebalance('the measures show it if other slots move, or services are short', () => {
  const loss = { fault: 'destroy', at: '31s', target: { members: ['n1'] } }
  const measured = run(1, joined({ faults: [join, loss] }))
  assert.ok(measured['rebalance.others']! > 0 && measured['rebalance.below']! > 0)
})

const one = { count: 1 }
const troubled = {
  members: { count: 5 },
  links: { sameRack: { latency: '200us..20ms', loss: '1%' } },
  workload: [
    { load: 'jobs', at: '1s', jobs: 4, count: '1..4' },
    { load: 'jobs', at: '1s', jobs: 2, count: '2..3', singleton: true },
    { load: 'jobs', at: '1s', jobs: 2, count: '2..3', onLost: 'copy' },
    { load: 'arrivals', mean: '30s', acts: { submit: 1, scale: 2, edit: 0, delete: 1 } },
    { load: 'rebalance', at: '5s', every: '10s', stopFirst: true, moveVolumes: true },
  ],
  faults: [
    { fault: 'drain', at: '20s', mean: '40s', target: one, for: '15s..30s' },
    { fault: 'kill-agent', at: '50s', mean: '80s', target: one, for: '200ms..30s' },
    { fault: 'power-off', at: '70s', mean: '150s', target: one, for: '200ms..60s' },
    { fault: 'cut', at: '90s', mean: '120s', target: { share: '40%' }, for: '5s..60s' },
  ],
  durations: { safety: '240s', liveness: '240s' },
  idleKnobs: 'tell',
  promises: ['S1', 'S2', 'S3', 'S4', 'S5'],
}

rebalance('all promises hold while strict slots and volumes are rebalanced under faults', () => {
  for (const seed of seedsOf(1, 1)) assert.ok(run(seed, troubled)['rebalance.planned']! > 0)
})

rebalance(
  'a what-if tells the moves, also if they take longer than the cluster has to rest',
  () => {
    const snapshot = parseSnapshot(madeSnapshot({ members: 2, jobs: [job('web', 6)] }), 'x.json')
    const acts = [parseChange('add', '1:like=n0'), parseChange('rebalance', 'spread')]
    const { steps } = predict(snapshot, acts, { file: 'x.json', seed: 1, restMs: 15_000 })
    const { moves, shortfalls, convergedMs } = steps[2]!
    assert.equal([moves.map(({ to }) => to), shortfalls], [['new1', 'new1'], []])
    assert.ok(convergedMs! > 20_000)
    assert.throws(() => parseChange('rebalance', 'fast'), /is neither all nor/)
  },
)

rebalance.run()
