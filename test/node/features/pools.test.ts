/** The gate after machines have gone for good, on real cores in virtual time. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { membersOf } from '../../../node/features/deletions/versions.ts'
import { poolsFileSchema } from '../../../node/features/pools/config.ts'
import { NodeScaler } from '../../../node/features/pools/node-scaler.ts'
import { withWorld } from '../world.ts'

const test = suite('retired machines')
const leave = { type: 'leave-requested', keepTasks: false } as const

test(
  'a pool removes a machine only with all nodes, and forgets only that one, also after a restart',
  withWorld(3, async (world) => {
    const [stopped, removed] = [{}, { pool: 'a' }].map((labels) =>
      world.addMachine('n1', { labels }),
    )
    await world.advance(20_000)
    const { request } = world.node('n1')
    world.spawn(request({ type: 'cordon-node', member: stopped, cordoned: true, copies: null }))
    world.agents.tell(stopped, leave)
    await world.advance(30_000)
    const pools = [{ name: 'a', cpu: 4000, memory: 8192, max: 2 }]
    const config = poolsFileSchema.read({ hook: ['hook'], removeAfter: '10s', pools }, '', [])
    const asked: string[] = []
    const runScaler = () => {
      const { backend, logger, timers, gate, controllers } = world.node('n1')
      const runHook = async (words) => void asked.push(words[3])
      const init = { backend, logger, timers, gate, runHook, evacuate: async () => {} }
      controllers.run(new NodeScaler(config, init).controller)
    }
    runScaler()
    await world.advance(60_000)
    assert.equal(asked, [])
    assert.is(world.node('n1').gate.waiting()[0].kind, 'machine')
    world.start(stopped)
    await world.advance(90_000)
    assert.equal(asked, [removed])
    world.agents.tell(stopped, leave)
    // The machine takes its time to shut down, and is uncordoned meanwhile.
    world.spawn(request({ type: 'cordon-node', member: removed, cordoned: false, copies: null }))
    await world.advance(1000)
    world.agents.kill('n1')
    world.agents.tell(removed, leave)
    await world.advance(30_000)
    world.start('n1')
    runScaler()
    await world.advance(60_000)
    assert.equal(membersOf(world.node('n2').view()).sort(), ['n1', 'n2', 'n3', stopped])
  }),
)

test(
  'a drained node that was shut down counts until the cluster removes its records',
  withWorld(
    4,
    async (world) => {
      const { request, view } = world.node('n1')
      world.spawn(request({ type: 'drain-node', member: 'n4', draining: true, copies: null }))
      world.agents.tell('n4', leave)
      await world.advance(60_000)
      assert.ok(membersOf(view()).includes('n4'))
      await world.advance(600_000)
      assert.equal(membersOf(view()).sort(), ['n1', 'n2', 'n3'])
    },
    { memberRetentionMs: 120_000 },
  ),
)

test.run()
