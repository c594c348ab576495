import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { FeatureSet } from '../../../node/agent/feature-set.ts'

const features = suite('agent/feature-set')

function recording(names, calls) {
  return Object.fromEntries(
    names.map((name) => [
      name,
      {
        open: async () => void calls.push(`open ${name}`),
        start: () => void calls.push(`start ${name}`),
        stop: () => void calls.push(`stop ${name}`),
      },
    ]),
  )
}

features('features open and start in order, and stop once in reverse order', async () => {
  const calls = []
  const set = new FeatureSet(
    { none: {}, ...recording(['a', 'b'], calls) },
    { error: assert.unreachable },
  )
  await set.open()
  set.start()
  await Promise.all([set.stop(), set.stop()])
  set.start()
  assert.equal(calls, ['open a', 'open b', 'start a', 'start b', 'stop b', 'stop a'])
})

features('a feature that is slow to stop, or fails to, does not hold up the others', async () => {
  const calls = []
  const slow = Promise.withResolvers()
  const broken = {
    stop() {
      throw new Error('broken')
    },
  }
  const all = { ...recording(['a'], calls), broken, slow: { stop: () => slow.promise } }
  const stopped = new FeatureSet(all, { error: ({ err }) => calls.push(err.message) }).stop()
  assert.equal(calls, ['broken', 'stop a'])
  slow.resolve()
  await stopped
})

features('a hook that throws is logged once, raises a condition, and affects no other', () => {
  const logged = []
  const events = []
  const fail = () => assert.unreachable('broken')
  const broken = { onEvent: fail, conditions: fail, metrics: [{ read: fail }] }
  const sound = {
    onEvent: (event) => events.push(event),
    conditions: () => [{ code: 'own' }],
    metrics: [{ read: () => 7 }],
  }
  const set = new FeatureSet({ broken, sound }, { error: ({ feature }) => logged.push(feature) })
  set.onEvent(1)
  set.onEvent(2)
  assert.equal(
    set.metrics.map(({ read }) => read()),
    [{}, 7],
  )
  assert.equal(
    set.conditions().map(({ code }) => code),
    ['own', 'feature-failed'],
  )
  assert.equal([events, logged], [[1, 2], ['broken']])
})

features.run()
