/** The gate after machines have gone for good, on real cores in virtual time. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { membersOf } from '../../../node/features/deletions/versions.ts'
import { poolsFileSchema } from '../../../node/features/pools/config.ts'
import { NodeScaler } from '../../../node/features/pools/node-scaler.ts'
import { withWorld } from '../world.ts'

const test = suite('retired machines')
const leave = { type: 'leave-requested', keepTasks: false } as const

function runScaler(world, member, runHook) {
  const pools = [{ name: 'a', cpu: 4000, memory: 8192, max: 2 }]
  const config = poolsFileSchema.read({ hook: ['hook'], removeAfter: '10s', pools }, '', [])
  const { backend, logger, timers, gate, controllers } = world.node(member)
  const init = { backend, logger, timers, gate, runHook, evacuate: async () => {} }
  controllers.run(new NodeScaler(config, init).controller)
}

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
    const asked: string[] = []
    const runHook = async (words) => void asked.push(words[3])
    runScaler(world, 'n1', runHook)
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
    runScaler(world, 'n1', runHook)
    await world.advance(60_000)
    assert.equal(membersOf(world.node('n2').view()).sort(), ['n1', 'n2', 'n3', stopped])
  }),
)

for (const lateMs of [0, 3000])
  test(
    `a failed hook ends no cordon on which another agent relies that started ${lateMs} ms later`,
    withWorld(3, async (world) => {
      const machine = world.addMachine('n1', { labels: { pool: 'a' } })
      await world.advance(20_000)
      const calls = { begun: 0, running: 0 }
      const failsAfter = (member, ms) => async () => {
        calls.begun++
        calls.running++
        await world.node(member).sleep(ms)
        calls.running--
        return 'the cloud fails'
      }
      runScaler(world, 'n1', failsAfter('n1', 8000))
      await world.advance(lateMs)
      runScaler(world, 'n2', failsAfter('n2', 30_000))
      const seen = new Set()
      for (let i = 0; i < 600; i++) {
        await world.advance(200)
        const { cordoned } = world.node('n3').view().node(machine)
        assert.ok(cordoned || calls.running === 0, `after ${i * 200} ms`)
        if (calls.begun > 0) seen.add(cordoned)
      }
      assert.ok(calls.begun > 1, 'a failed call is retried')
      assert.ok(seen.has(false), 'the machine is used again')
    }),
  )

/** Each gets the agent that has just cordoned the machine. */
const accidents = {
  restarts(world, owner) {
    world.agents.kill(owner)
    world.start(owner)
    runScaler(world, owner, async () => {})
  },
  async 'is forgotten'(world, owner) {
    world.destroy(owner)
    await world.advance(60_000)
    world.spawn(world.node('n3').request({ type: 'forget-node', member: owner, copies: null }))
  },
  async 'has a full disk for a minute'(world, owner) {
    world.agents.fillDisk(owner, true)
    await world.advance(60_000)
    world.agents.fillDisk(owner, false)
  },
}

for (const [name, happen] of Object.entries(accidents))
  test(
    `a machine that is needed again is uncordoned if the owner of its cordon ${name}`,
    withWorld(3, async (world) => {
      const machine = world.addMachine('n1', { labels: { pool: 'a' } })
      await world.advance(20_000)
      for (const member of ['n1', 'n2']) runScaler(world, member, async () => {})
      const cordon = () => world.node('n3').view().record(`drain/${machine}`)
      for (let i = 0; i < 600 && cordon() === undefined; i++) await world.advance(100)
      await world.advance(200)
      const constraints = [{ attribute: 'label.pool', operator: '=', value: 'a' }]
      world.agents.submit('n3', { id: 'web', constraints })
      await happen(world, cordon().author)
      await world.advance(330_000)
      assert.is(world.node('n3').view().job('web').running, 1)
    }),
  )

test(
  'an agent with a working hook gets its turn after one whose hook fails',
  withWorld(3, async (world) => {
    const machine = world.addMachine('n1', { labels: { pool: 'a' } })
    await world.advance(20_000)
    const asked = []
    runScaler(world, 'n1', async () => 'the hook is broken')
    await world.advance(1500)
    runScaler(world, 'n2', async (words) => void asked.push(words[3]))
    await world.advance(60_000)
    assert.equal(asked, [machine])
  }),
)

test(
  'two machines of a pool do not remove each other',
  withWorld(3, async (world) => {
    const machines = [1, 2].map(() => world.addMachine('n1', { labels: { pool: 'a' } }))
    await world.advance(20_000)
    const asked = []
    for (const member of machines) runScaler(world, member, async (words) => void asked.push(words))
    await world.advance(120_000)
    assert.ok(asked.length <= 1, asked.join())
  }),
)

test(
  "a pool does not end a person's drain when its hook fails",
  withWorld(3, async (world) => {
    const member = world.addMachine('n1', { labels: { pool: 'a' } })
    await world.advance(20_000)
    const { request, view } = world.node('n1')
    runScaler(world, 'n1', async () => {
      await request({ type: 'drain-node', member, draining: true, copies: null })
      return 'the cloud fails'
    })
    for (let i = 0; i < 600 && !view().node(member).draining; i++) await world.advance(50)
    await world.advance(3000)
    assert.ok(view().node(member).draining)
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
