/** The gate after machines have gone for good, on real cores in virtual time. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { membersOf } from '../../../node/features/deletions/versions.ts'
import { poolsFileSchema } from '../../../node/features/pools/config.ts'
import { NodeScaler } from '../../../node/features/pools/node-scaler.ts'
import { withWorld } from '../world.ts'

const test = suite('retired machines')
const leave = { type: 'leave-requested', keepTasks: false } as const

function runScaler(
  world,
  member,
  runHook,
  { min = 0, bootTime = '5m', evacuate = async () => {} } = {},
) {
  const pools = [{ name: 'a', cpu: 4000, memory: 8192, min, max: 2 }]
  const config = poolsFileSchema.read(
    { hook: ['hook'], removeAfter: '10s', bootTime, pools },
    '',
    [],
  )
  const { backend, logger, timers, gate, controllers } = world.node(member)
  const init = { backend, logger, timers, gate, runHook, evacuate }
  controllers.run(new NodeScaler(config, init).controller)
}

async function addMachines(world, count) {
  const machines = Array.from({ length: count }, () =>
    world.addMachine('n1', { labels: { pool: 'a' } }),
  )
  await world.advance(20_000)
  return machines
}

async function advanceUntil(world, isDone) {
  for (let i = 0; i < 600 && !isDone(); i++) await world.advance(100)
  assert.ok(isDone())
}

/** The hook returns at once, and the machine is gone a minute later. */
function slowCloud(world, removed) {
  return async ([, verb, , machine]) => {
    if (verb !== 'remove') return
    removed.add(machine)
    world.network.after(60_000, () => world.machines.has(machine) && world.destroy(machine))
  }
}

const ask = (world, command) => world.spawn(world.node('n3').request({ ...command, copies: null }))
const isCordoned = (world, machine) => world.node('n3').view().node(machine).cordoned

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

for (const count of [1, 2])
  test(
    `an agent with a working hook gets its turn after one whose hook fails, with ${count} machines`,
    withWorld(3, async (world) => {
      const machines = await addMachines(world, count)
      const asked = []
      runScaler(world, 'n1', async () => 'the hook is broken')
      await world.advance(1500)
      runScaler(world, 'n2', async (words) => void asked.push(words[3]))
      await world.advance(60_000)
      assert.is(asked.length, 1)
      assert.ok(machines.includes(asked[0]))
    }),
  )

test(
  'a machine that the hook cannot remove does not block the others',
  withWorld(3, async (world) => {
    await addMachines(world, 2)
    const asked = new Set()
    runScaler(world, 'n1', async (words) => {
      asked.add(words[3])
      return 'the machine is protected'
    })
    await world.advance(60_000)
    assert.is(asked.size, 2)
  }),
)

test(
  'another agent ends the cordon of one that has restarted without pools',
  withWorld(3, async (world) => {
    const [machine] = await addMachines(world, 1)
    runScaler(world, 'n1', async () => {})
    await advanceUntil(world, () => isCordoned(world, machine))
    world.agents.kill('n1')
    world.start('n1')
    const asked = []
    runScaler(world, 'n2', async (words) => void asked.push(words[3]))
    await world.advance(700_000)
    assert.equal(asked, [], 'the hook of the owner may have begun late')
    await world.advance(60_000)
    assert.equal(asked, [machine])
  }),
)

test(
  'the cordon of a forgotten agent lasts for as long as its own settings let a removal take',
  withWorld(3, async (world) => {
    const [machine] = await addMachines(world, 1)
    runScaler(world, 'n1', async () => {}, { bootTime: '10m' })
    await advanceUntil(world, () => isCordoned(world, machine))
    const constraints = [{ attribute: 'label.pool', operator: '=', value: 'a' }]
    world.agents.submit('n3', { id: 'web', constraints })
    world.destroy('n1')
    runScaler(world, 'n2', async () => {}, { bootTime: '1m' })
    await world.advance(60_000)
    ask(world, { type: 'forget-node', member: 'n1' })
    await world.advance(950_000)
    assert.ok(isCordoned(world, machine))
    await world.advance(30_000)
    assert.is(world.node('n3').view().job('web').running, 1)
  }),
)

test(
  "the end of another agent's cordon does not replace a drain behind a network partition",
  withWorld(3, async (world) => {
    const [member] = await addMachines(world, 1)
    runScaler(world, 'n1', async () => {})
    await advanceUntil(world, () => isCordoned(world, member))
    await world.advance(1000)
    runScaler(world, 'n2', async () => {})
    world.network.partition(['n2', member], ['n1', 'n3'])
    ask(world, { type: 'drain-node', member, draining: true })
    await world.advance(800_000)
    world.network.healAll()
    await world.advance(5000)
    assert.ok(world.node('n3').view().node(member).draining)
  }),
)

test(
  'a pool keeps its min if a person cordons a second machine during a removal',
  withWorld(3, async (world) => {
    const [second, first] = await addMachines(world, 2)
    ask(world, { type: 'cordon-node', member: first, cordoned: true })
    await world.advance(1000)
    const removed = new Set()
    runScaler(world, 'n1', slowCloud(world, removed), { min: 1 })
    await advanceUntil(world, () => removed.size > 0)
    ask(world, { type: 'cordon-node', member: second, cordoned: true })
    runScaler(world, 'n2', slowCloud(world, removed), { min: 1 })
    await world.advance(120_000)
    assert.equal([...removed], [first])
  }),
)

test(
  'a pool keeps its min if it loses another machine while files are fetched',
  withWorld(3, async (world) => {
    const machines = await addMachines(world, 2)
    const removed = new Set()
    const evacuate = () => world.node('n1').sleep(30_000)
    runScaler(world, 'n1', slowCloud(world, removed), { min: 1, evacuate })
    await advanceUntil(world, () => machines.some((machine) => isCordoned(world, machine)))
    await world.advance(10_000)
    const member = machines.find((machine) => !isCordoned(world, machine))
    ask(world, { type: 'label-node', member, labels: { pool: null } })
    await world.advance(60_000)
    assert.equal([...removed], [])
  }),
)

test(
  'a hook does not begin so late that another agent could end its cordon meanwhile',
  withWorld(3, async (world) => {
    const [machine] = await addMachines(world, 1)
    const asked = []
    const evacuate = () => world.node('n1').sleep(310_000)
    runScaler(world, 'n1', async (words) => void asked.push(words), { evacuate })
    await advanceUntil(world, () => isCordoned(world, machine))
    await world.advance(310_000)
    await advanceUntil(world, () => !isCordoned(world, machine))
    assert.equal(asked, [])
  }),
)

test(
  'a machine that leaves its pool is uncordoned',
  withWorld(3, async (world) => {
    const [member] = await addMachines(world, 1)
    runScaler(world, 'n1', async () => {})
    await advanceUntil(world, () => isCordoned(world, member))
    ask(world, { type: 'label-node', member, labels: { pool: null } })
    await world.advance(30_000)
    assert.not(isCordoned(world, member))
  }),
)

test(
  'a pool keeps its min if a person has cordoned the machine that another agent removes',
  withWorld(3, async (world) => {
    const [used, member] = await addMachines(world, 2)
    const constraints = [{ attribute: 'node.id', operator: '=', value: used }]
    world.agents.submit('n3', { id: 'web', constraints })
    ask(world, { type: 'cordon-node', member, cordoned: true })
    await world.advance(5000)
    const removed = new Set()
    runScaler(world, 'n1', slowCloud(world, removed), { min: 1 })
    await advanceUntil(world, () => removed.size > 0)
    ask(world, { type: 'delete-job', job: 'web', ifMatch: null })
    await world.advance(2000)
    runScaler(world, 'n2', slowCloud(world, removed), { min: 1 })
    await world.advance(120_000)
    assert.equal([...removed], [member])
  }),
)

test(
  'a pool keeps its min if its agent restarts while a machine shuts down',
  withWorld(3, async (world) => {
    const [used, empty] = await addMachines(world, 2)
    const constraints = [{ attribute: 'node.id', operator: '=', value: used }]
    world.agents.submit('n3', { id: 'web', constraints })
    await world.advance(5000)
    const removed = new Set()
    runScaler(world, 'n1', slowCloud(world, removed), { min: 1 })
    await advanceUntil(world, () => removed.size > 0)
    ask(world, { type: 'delete-job', job: 'web', ifMatch: null })
    await world.advance(2000)
    world.agents.kill('n1')
    world.start('n1')
    runScaler(world, 'n1', slowCloud(world, removed), { min: 1 })
    await world.advance(120_000)
    assert.equal([...removed], [empty])
  }),
)

test(
  "a pool behind a network partition does not replace a person's drain",
  withWorld(3, async (world) => {
    const [member] = await addMachines(world, 1)
    world.network.partition(['n1', member], ['n2', 'n3'])
    await world.advance(3000)
    ask(world, { type: 'drain-node', member, draining: true })
    await world.advance(30_000)
    runScaler(world, 'n1', async () => 'the cloud fails')
    await world.advance(60_000)
    world.network.healAll()
    await world.advance(20_000)
    assert.ok(world.node('n3').view().node(member).draining)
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
