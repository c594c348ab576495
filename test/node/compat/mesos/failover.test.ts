/** The failover timeout of a framework, on real cores in virtual time. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Driver } from '../../../../node/compat/mesos/scheduler/driver.ts'
import { frameworkOf } from '../../../../protocol/frameworks/records.ts'
import { withWorld } from '../../world.ts'

const test = suite('Mesos failover timeout')

const subscription = {
  key: 'f',
  id: 'f',
  folder: 'f',
  roles: ['*'],
  capabilities: [],
  checkpoints: false,
  failoverMs: 60_000,
  info: { name: 'f', user: 'u' },
  stream: 's',
}

for (const isBack of [true, false])
  test(
    `it waits for two missing nodes, and ${isBack ? 'keeps a framework that is back' : 'removes the framework'}`,
    withWorld(5, async (world) => {
      const subscribe = async (id: string) => {
        const node = world.node(id)!
        const { frameworks } = new Driver(node)
        const { holder, command } = frameworks.subscribing(node.view(), subscription)
        void node.request(command).then(({ ok }) => frameworks.hold(holder, ok))
        await world.advance(5000)
        return holder
      }
      const { view, gate } = world.node('n1')!
      const first = await subscribe('n1')
      first.closedAt = world.now
      world.network.partition(['n1', 'n2', 'n3'], ['n4', 'n5'])
      await world.advance(30_000)
      if (isBack) await subscribe('n4')
      await world.advance(60_000)
      assert.is(frameworkOf(view(), 'f')!.removedAt, undefined)
      assert.is(gate.waiting()[0]!.kind, 'Mesos framework')
      world.network.healAll()
      await world.advance(60_000)
      assert.is(frameworkOf(view(), 'f')!.removedAt === undefined, isBack)
      assert.is(gate.log.ids().length, isBack ? 0 : 1)
    }),
  )

test.run()
