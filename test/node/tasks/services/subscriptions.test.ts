import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ControllerSet } from '../../../../node/base/controller/controller-set.ts'
import { Subscriptions } from '../../../../node/tasks/services/resolver/subscriptions.ts'

const test = suite('services/subscriptions')

test('a stale answer keeps its age while the search for a better holder goes on', async () => {
  let now = 0
  const changed = Promise.withResolvers()
  const subscriptions = new Subscriptions({
    view: () => ({ self: 'client', memberState: () => 'alive' }),
    timers: { now: () => now },
    dht: { findProviders: () => ['behind', 'silent'] },
    async ask(member) {
      if (member === 'behind') return [{ name: 'web', tag: '1', isStale: true, service: {} }]
      now += 60_000
    },
    store: { save: async () => {} },
    onChanged: () => changed.resolve(subscriptions.get('web')),
  })
  const controllers = new ControllerSet(console)
  for (const each of subscriptions.controllers) controllers.run(each)
  subscriptions.add('web')
  const alive = setInterval(() => {}, 1000)
  const { ageMs, isLive } = await changed.promise
  clearInterval(alive)
  for (const each of subscriptions.controllers) each.stop()
  assert.equal([ageMs, isLive], [60_000, false])
})

test.run()
