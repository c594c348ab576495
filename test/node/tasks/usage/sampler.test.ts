import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { UsageSampler } from '../../../../node/tasks/usage/sampler.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

const sampler = suite('usage sampler')

sampler('notes what each running task uses, for a day', async () => {
  const agents = new Agents()
  agents.start('a')
  agents.advance(1000)
  const tasks = [{ name: 'main', process: { command: ['serve'] } }]
  agents.submit('a', { id: 'web', count: 2, tasks })
  agents.advance(5000)
  const view = () => agents.core('a').view()
  const ids = view()
    .allocations()
    .map(({ body }) => body.id)
  const stats = { cpuSeconds: 1, cpu: 250, memory: 12 }
  const usage = new UsageSampler({
    view,
    read: async ({ allocation }) => (allocation === ids[0] ? stats : Promise.reject(new Error())),
  })
  const samplesOf = (i: number, since = 0) =>
    usage.samples({ allocation: ids[i]!, task: 'main' }, since).length
  await usage.sample()
  assert.equal([samplesOf(0), samplesOf(1)], [1, 0], 'one that cannot be read has none')
  agents.advance(30_000)
  await usage.sample()
  assert.equal([samplesOf(0), samplesOf(0, view().time() - 10_000)], [2, 1])
  agents.advance(24 * 60 * 60 * 1000 - 20_000)
  assert.is(samplesOf(0), 1)
})

sampler.run()
