import { Counter, Gauge, Registry } from 'prom-client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { metricLimits } from '../../../../node/base/limits.ts'
import { writeFamily } from '../../../../node/features/metrics/family.ts'
import { readJobs } from '../../../../node/features/metrics/job-figures.ts'
import { TestCluster } from '../../api/cluster.ts'

const test = suite('metrics/family')

test('a family has the text that prom-client writes', async () => {
  type Thing = readonly [name: string, amount: number | undefined]
  const things: Thing[] = [
    ['a', 1],
    ['"b\\\n', 0],
    ['a', 0.5],
    ['c', undefined],
  ]
  const registry = new Registry()
  const shared = { help: 'Help', labelNames: ['name', 'slot'], registers: [registry] }
  const metrics = [
    new Gauge({ ...shared, name: 'starling_level' }),
    new Counter({ ...shared, name: 'starling_sum' }),
  ]
  for (const metric of metrics)
    for (const [name, amount] of things)
      if (amount !== undefined) metric.inc({ name, slot: 0 }, amount)
  const figure = { help: 'Help', read: ([, amount]: Thing) => amount }
  const written = writeFamily(things, ([name]) => ({ name, slot: 0 }), [
    { ...figure, name: 'level' },
    { ...figure, name: 'sum', isCounter: true },
  ])
  assert.is(`${written.join('\n\n')}\n`, await registry.metrics())
})

test('jobs over the limit are counted, and not computed', async () => {
  const cluster = new TestCluster(['n1'])
  const tasks = [{ name: 'main', process: { command: ['serve'] } }]
  for (let i = 0; i < metricLimits.jobs + 30; i++) {
    const spec = { id: `j${i}`, count: 0, tasks }
    cluster.request({ type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: 1 })
  }
  const view = cluster.view()
  const { job } = view
  let built = 0
  view.job = (id) => {
    built++
    return job(id)
  }
  const { jobs, leftOut } = await readJobs(view)
  assert.equal([jobs.length, built, leftOut], [metricLimits.jobs, metricLimits.jobs, 30])
})

test.run()
