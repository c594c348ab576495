import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Controller } from '../../../node/base/controller/controller.ts'
import { ControllerSet } from '../../../node/base/controller/controller-set.ts'
import { delayToTick } from '../../../node/base/controller/timers.ts'
import { controllersFeature } from '../../../node/features/controllers/feature.ts'
import { VirtualTimers } from '../../../scripts/testbed/worlds/virtual-timers.ts'

const tests = suite('controller')

function started(spec) {
  const timers = new VirtualTimers()
  const logged = []
  const runs = []
  const set = new ControllerSet({ warn: ({ failures }) => logged.push(failures) }, timers)
  const controller = new Controller({
    name: 'trial',
    ...spec,
    async reconcile(key, signal) {
      runs.push(`${key}@${timers.now()}`)
      if (spec.takesMs) await new Promise((resolve) => timers.after(spec.takesMs, resolve))
      return spec.reconcile?.(key, signal)
    },
  })
  set.run(controller)
  const codes = () => set.conditions().map(({ code }) => code)
  return { timers, set, controller, runs, logged, codes }
}

tests('resyncs all keys at the start and then periodically', async () => {
  const { timers, runs } = started({ keys: () => ['a', 'b'], resyncMs: 100, startDelayMs: 5 })
  await timers.advance(110)
  assert.equal(runs, ['a@5', 'b@5', 'a@105', 'b@105'])
})

tests('resyncs of different phases share a wake-up, and keep their intervals', async () => {
  const { timers, set, runs } = started({ resyncMs: 1000, startDelayMs: 130 })
  timers.coalesce = (intervalMs) => delayToTick(timers.now(), intervalMs)
  const reconcile = () => void runs.push(`other@${timers.now()}`)
  set.run(new Controller({ name: 'other', resyncMs: 1500, startDelayMs: 499, reconcile }))
  await timers.advance(2100)
  assert.equal(runs, ['@130', 'other@499', '@1000', 'other@2000', '@2000'])
})

tests('a key that is queued while it runs is run once more, and never twice at once', async () => {
  const { timers, controller, runs } = started({ keys: () => ['a'], takesMs: 50, concurrency: 2 })
  await timers.advance(10)
  for (const key of ['a', 'a', 'b', 'c']) controller.enqueue(key)
  await timers.advance(500)
  assert.equal(runs, ['a@0', 'b@10', 'a@50', 'c@60'])
})

tests('a reconcile that outlasts the resync interval does not run back to back', async () => {
  const { timers, runs } = started({ resyncMs: 100, takesMs: 150 })
  await timers.advance(450)
  assert.equal(runs, ['@0', '@200', '@400'])
})

tests('a change during a reconcile is not lost', async () => {
  const { timers, set, runs } = started({ afterChangeMs: 10, takesMs: 150 })
  await timers.advance(20)
  set.onRecordsChanged()
  set.onRecordsChanged()
  await timers.advance(1000)
  assert.equal(runs, ['@0', '@150'])
})

tests('an error is retried with backoff, and is a condition until it ends', async () => {
  let isBroken = true
  const { timers, runs, codes, logged, set } = started({
    resyncMs: 300,
    backoff: { firstMs: 1000, maxMs: 4000 },
    reconcile() {
      if (isBroken) throw new Error('broken')
    },
  })
  await timers.advance(11_000)
  assert.equal(runs, ['@0', '@1000', '@3000', '@7000', '@11000'])
  assert.equal([codes(), logged], [['controller-failing'], [1, 2, 4]])
  const { metrics } = controllersFeature({ controllers: set })
  assert.equal(metrics.find(({ name }) => name === 'controller_errors').read(), { trial: 5 })
  isBroken = false
  await timers.advance(4000)
  assert.equal(codes(), [])
})

for (const hook of ['keys', 'isNeeded'])
  tests(`an error in ${hook} is retried too`, async () => {
    let failures = 3
    const { timers, runs, codes } = started({
      resyncMs: 1000,
      [hook]() {
        if (failures-- > 0) throw new Error('broken')
        return ['']
      },
    })
    await timers.advance(3000)
    assert.equal(codes(), ['controller-failing'])
    await timers.advance(5000)
    assert.equal([runs, codes()], [['@7000', '@8000'], []])
  })

tests('it has no timer while its records do not exist', async () => {
  let exists = false
  const { timers, set, runs } = started({ isNeeded: () => exists, resyncMs: 100 })
  assert.is(timers.pending, 0)
  exists = true
  set.onRecordsChanged()
  await timers.advance(150)
  exists = false
  await timers.advance(100)
  assert.equal([runs, timers.pending], [['@0', '@100'], 0])
})

tests('a long reconcile is reported as stuck, by name', async () => {
  const { timers, set, codes } = started({ takesMs: 5000, stuckMs: 1000 })
  await timers.advance(1000)
  assert.equal(codes(), [])
  await timers.advance(1)
  assert.is(set.conditions()[0].message, 'a controller is stuck: trial')
  await timers.advance(5000)
  assert.equal(codes(), [])
})

tests('a stop aborts the signal, and ends requeues without an error', async () => {
  const { timers, set, controller, runs, logged } = started({
    takesMs: 10,
    reconcile(_key, signal) {
      signal.throwIfAborted()
      return { requeueAfterMs: 90 }
    },
  })
  await timers.advance(105)
  set.stop()
  await Promise.all([controller.idle(), timers.advance(1000)])
  assert.equal([runs, logged, timers.pending], [['@0', '@100'], [], 0])
})

tests.run()
