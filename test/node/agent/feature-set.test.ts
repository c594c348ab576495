import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { FeatureSet } from '../../../node/agent/feature-set.ts'

const features = suite('agent/feature-set')

function recording(names, calls) {
  return names.map((name) => ({
    open: async () => void calls.push(`open ${name}`),
    start: () => void calls.push(`start ${name}`),
    stop: () => void calls.push(`stop ${name}`),
  }))
}

features('features open and start in order, and stop once in reverse order', async () => {
  const calls = []
  const set = new FeatureSet([{}, ...recording(['a', 'b'], calls)], assert.unreachable)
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
  const all = [...recording(['a'], calls), broken, { stop: () => slow.promise }]
  const stopped = new FeatureSet(all, (error) => calls.push(error.message)).stop()
  assert.equal(calls, ['stop a'])
  slow.resolve()
  await stopped
  assert.equal(calls, ['stop a', 'broken'])
})

features.run()
