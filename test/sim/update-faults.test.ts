/** Updates of a service while nodes fail, with and without shards. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { healthyAfter } from '../../sim/machine/task-life.ts'
import { Barrier } from '../../sim/network/network.ts'
import { Cluster, second, tasks, tasksOn } from './sharded-cluster.ts'

const updates = suite('sim/update-faults')
const never = 3600

/** Version `a` is stable at first. Each node has about one instance. */
class Service extends Cluster {
  #names = new Map()

  constructor({ holders = 2, fields = {}, task = {} } = {}) {
    super({ holders, fullCoresOnly: true })
    Object.assign(this, { fields, task })
    this.deploy('a', 0, {}, 40)
  }

  deploy(name, healthySeconds, update, seconds) {
    const env = { VERSION: name, [healthyAfter]: String(1000 * healthySeconds) }
    const task = { ...tasks[0], env, checks: [{ type: 'command', command: ['x'] }], ...this.task }
    this.submit({ count: 10, tasks: [task], update, ...this.fields }, 0)
    this.#names.set(this.job.specHash, name)
    this.run(seconds * second)
  }

  get job() {
    return this.up()[0].core.parts.placement.inventory.job('web')
  }

  /** The running instances, such as `4a` for version `a` in slot 4. */
  instances(machines = this.up()) {
    return machines
      .flatMap(({ id, core }) => core.view().allocations({ member: id }))
      .filter(({ state }) => state === 'running')
      .map(({ body }) => `${body.slot}${this.#names.get(body.specHash)}`)
      .sort()
  }

  count(version) {
    return this.instances().filter((each) => each.endsWith(version)).length
  }

  loseHolders(seconds) {
    const holders = this.holders()
    assert.ok(tasksOn(holders) > 1)
    for (const machine of holders) machine.powerOff()
    this.run(seconds * second)
    return holders
  }
}

const stuckUpdates = {
  'the first update': { parallel: 1 },
  'a later update': { parallel: 1, isLater: true },
  'an update of all slots at once': { parallel: 10 },
}
for (const [name, { parallel, isLater }] of Object.entries(stuckUpdates))
  updates(`slots that are lost with all holders during ${name} get the stable version`, () => {
    const service = new Service()
    if (isLater) service.deploy('b', 0, { parallel: 10 }, 30)
    service.deploy('c', never, { parallel }, 5)
    service.loseHolders(30)
    assert.is(service.count(isLater ? 'b' : 'a'), 10)
    // The lists of the lost hosts remain, and must not bring the stable version back.
    service.deploy('d', 0, { parallel: 10, order: 'stop-first' }, 60)
    assert.equal([service.count('d'), service.instances().length], [10, 10])
  })

updates('above a partition, slots that are lost with all holders keep the new version', () => {
  const service = new Service()
  service.deploy('b', 20, { partition: 2, parallel: 10 }, 120)
  const before = service.instances()
  service.loseHolders(15)
  assert.equal(service.instances(), before)
})

updates('the loss of the latest progress with all holders does not fail the update', () => {
  const service = new Service()
  service.deploy('b', 60, { parallel: 2, progressDeadline: '100s' }, 220)
  assert.equal(service.instances(service.holders()), ['4b', '5b'])
  service.loseHolders(400)
  assert.is(service.count('b'), 10)
})

updates('after the loss of all holders, only the slots of absent hosts wait for lostAfter', () => {
  const service = new Service({ fields: { lostAfter: '5m' } })
  const lost = tasksOn(service.holders())
  service.loseHolders(30)
  service.ask({ type: 'scale-job', job: 'web', count: 14, ifMatch: null })
  service.run(10 * second)
  assert.is(service.count('a'), 14 - lost)
  service.run(280 * second)
  assert.is(service.count('a'), 14)
})

updates('the progress deadline counts from when an instance became stable', () => {
  const service = new Service({ holders: null })
  service.deploy('b', 60, { parallel: 5, progressDeadline: '100s' }, 160)
  assert.is(service.count('b'), 10)
})

updates('a short readiness failure does not undo the progress of an update', () => {
  const service = new Service({ holders: null, fields: { count: 3 } })
  service.deploy('b', 60, { progressDeadline: '135s' }, 136)
  const host = service.up().find((machine) => service.instances([machine]).includes('0b'))
  const { body } = host.core
    .view()
    .allocations({ member: host.id })
    .find(({ isCurrent, body }) => isCurrent && body.slot === 0)
  const check = { type: 'check-reported', allocation: body.id, task: 'main', check: 0, output: '' }
  for (const passing of [false, true]) {
    host.receive({ ...check, passing })
    service.run(0.5 * second)
  }
  service.run(180 * second)
  assert.equal(service.instances(), ['0b', '1b', '2b'])
})

for (const holders of [null, 2])
  updates(`stop-all-first waits for hosts that are away, holders ${holders}`, () => {
    const service = new Service({ holders, fields: { lostAfter: '1m' } })
    const away = holders === null ? service.machines.slice(1, 4) : service.holders()
    assert.ok(tasksOn(away) > 0)
    for (const machine of away) machine.powerOff()
    service.run(10 * second)
    const before = service.instances()
    service.deploy('b', 0, { order: 'stop-all-first', parallel: 10 }, 30)
    assert.equal(service.instances(), before)
    service.run(60 * second)
    assert.equal([service.count('a'), service.count('b')], [0, 10])
  })

updates('a manual update with stop-all-first does not wait for hosts that are away', () => {
  const service = new Service({ holders: null, fields: { lostAfter: '1h' } })
  service.machines
    .slice(1)
    .find((machine) => tasksOn([machine]) > 0)
    .powerOff()
  service.deploy('b', 0, { order: 'stop-all-first', parallel: 20, manual: true }, 10)
  service.ask({ type: 'scale-job', job: 'web', count: 12, ifMatch: null })
  assert.is(service.count('b'), 2)
})

updates('a paused update gives an emptied slot the stable version while another slot waits', () => {
  const task = { resources: { cpu: 3000, memory: 64 }, stopDelay: '10s' }
  const service = new Service({ holders: null, fields: { count: 11 }, task })
  service.deploy('b', never, { order: 'stop-first', minHealthy: 5 }, 2)
  service.ask({ type: 'pause-job', job: 'web', paused: true, ifMatch: null })
  service.run(40 * second)
  assert.equal([service.count('a'), service.count('b')], [10, 0])
})

for (const holders of [null, 2])
  updates(`duplicates beside a trial stop after a network partition, holders ${holders}`, () => {
    const service = new Service({ holders })
    service.deploy('b', never, { parallel: 1 }, 5)
    const all = [...service.machines.keys()]
    const few = new Set(all.filter((i) => service.instances([service.machines[i]]).includes('0a')))
    const many = new Set(all.filter((i) => !few.has(i)))
    const barriers = [new Barrier(few, many), new Barrier(many, few)]
    for (const barrier of barriers) service.network.raise(barrier)
    service.run(60 * second)
    assert.equal(service.instances().slice(0, 2), ['0a', '0a'])
    for (const barrier of barriers) service.network.lower(barrier)
    service.run(10 * second)
    assert.is(service.count('a'), 10)
    assert.ok(service.instances().includes('0b'))
  })

updates.run()
