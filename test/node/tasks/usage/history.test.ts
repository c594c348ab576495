import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { usageLimits } from '../../../../node/base/limits.ts'
import { UsageHistory } from '../../../../node/tasks/usage/history.ts'

const history = suite('usage history')

const intervalMs = usageLimits.intervalMs

history('each task has its own samples, the oldest first', () => {
  const kept = new UsageHistory()
  for (let i = 0; i < 4; i++) {
    const samples = [{ key: 'web/main', cpu: i, memory: 10 }]
    if (i === 2) samples.push({ key: 'db/main', cpu: 7, memory: 70 })
    kept.add(i * intervalMs, samples)
  }
  assert.equal(
    kept.read('web/main', intervalMs).map(({ at, cpu }) => [at / intervalMs, cpu]),
    [
      [1, 1],
      [2, 2],
      [3, 3],
    ],
  )
  assert.equal(kept.read('db/main', 0), [{ at: 2 * intervalMs, cpu: 7, memory: 70 }])
  assert.equal(kept.read('nobody', 0), [])
})

history('a hundred tasks have a whole day, and more of them a shorter time', () => {
  for (const [tasks, rounds] of [
    [100, 2880],
    [1000, 288],
  ] as const) {
    const kept = new UsageHistory()
    const samples = Array.from({ length: tasks }, (_, i) => ({ key: `${i}`, cpu: i, memory: 1 }))
    for (let round = 0; round < 3000; round++) kept.add(round * intervalMs, samples)
    const read = kept.read('7', 0)
    assert.equal([read.length, read[0]!.at / intervalMs], [rounds, 3000 - rounds])
    assert.ok(read.every(({ cpu }) => cpu === 7))
  }
})

history('the most that each task has used, since a time', () => {
  const kept = new UsageHistory()
  for (const [i, cpu] of [90, 5, 7, 6].entries())
    kept.add(i * intervalMs, [{ key: 'web/main', cpu, memory: 100 - cpu }])
  assert.equal(kept.peaks(0).get('web/main'), { at: 0, cpu: 90, memory: 95 })
  assert.equal([...kept.peaks(intervalMs)], [['web/main', { at: intervalMs, cpu: 7, memory: 95 }]])
  assert.is(kept.peaks(9 * intervalMs).size, 0)
})

history('all tasks together, in a few hundred steps, however long it was', () => {
  const kept = new UsageHistory()
  const both = [
    { key: 'web/main', cpu: 10, memory: 100 },
    { key: 'db/main', cpu: 30, memory: 300 },
  ]
  kept.add(0, both)
  assert.equal(kept.course(0), { stepMs: intervalMs, samples: [{ at: 0, cpu: 40, memory: 400 }] })
  for (let i = 1; i < 2880; i++) kept.add(i * intervalMs, i % 2 ? both : both.slice(1))
  const { stepMs, samples } = kept.course(0)
  assert.equal([stepMs, samples.length], [10 * intervalMs, 288])
  assert.equal(samples[5], { at: 5 * stepMs, cpu: 35, memory: 350 })
  assert.equal(kept.course(2880 * intervalMs).samples, [])
})

history('of tasks that come and go, the latest are remembered', () => {
  const kept = new UsageHistory()
  const steady = { key: 'steady', cpu: 1, memory: 1 }
  for (let i = 0; i < 3000; i++)
    kept.add(i * intervalMs, [steady, { key: `batch-${i}`, cpu: 2, memory: 2 }])
  assert.is(kept.read('steady', 0).length, 3000)
  assert.is(kept.read('batch-2500', 0).length, 1)
  assert.is(kept.read('batch-1500', 0).length, 0)
})

history.run()
