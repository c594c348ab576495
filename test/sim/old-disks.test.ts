/** A node starts from an earlier copy of its disk, or returns after its instances were replaced. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../protocol/base/random.ts'
import type { Machine } from '../../sim/machine/machine.ts'
import { strike } from '../../sim/nemesis/strike.ts'
import { boot } from '../../sim/scenario/run.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'

const test = suite('sim/old-disks')
const tasks = [{ name: 'main', process: { command: ['sleep', 'infinity'] } }]
const volumes = [{ name: 'data', size: 100, copies: 1 }]

/** Three nodes, and the job `db` with one instance on `host`. */
class Cluster {
  readonly simulator = new Simulator({ seed: 1, members: 3 })
  readonly host: Machine
  readonly other: Machine

  constructor(fields: object) {
    const { machines } = this.simulator
    boot(this.simulator, [])
    for (const { runtime } of machines) runtime.failedPpm = 0
    this.other = machines[0]!
    this.ask({ type: 'submit-job', spec: { id: 'db', tasks, ...fields }, mode: 'upsert' })
    this.host = machines.find(({ runtime }) => runtime.running().length > 0)!
    this.other = machines.find((each) => each !== this.host)!
  }

  pass(seconds: number): void {
    this.simulator.run(seconds * 1_000_000)
  }

  ask(command: object): boolean {
    let isAccepted = false
    this.other.request({ copies: null, ifMatch: null, ...command }, ({ ok }) => {
      isAccepted = ok
    })
    this.pass(20)
    return isAccepted
  }

  /** Strikes the host, and returns the function that ends the fault. */
  strike(fault: string): () => void {
    const { simulator, host } = this
    const others = simulator.machines
    return strike(
      { fault },
      { simulator, random: new Random(1), targets: [host], others, tally: { effect: 0 } },
    )
  }

  /** With `isAlone`, the host runs its instance and reboots once more before it reaches the others. */
  bringBack(start: () => void, isAlone: boolean): void {
    const heal = isAlone ? this.strike('cut') : undefined
    start()
    if (heal !== undefined) {
      this.pass(60)
      this.strike('power-off')()
      this.pass(60)
      assert.is(this.host.runtime.running().length, 1, 'a lone node starts its instance')
      heal()
    }
    this.pass(60)
  }

  volumes() {
    return this.other.core.view().volumes()
  }

  running(): string[] {
    const all = this.simulator.machines.flatMap(({ runtime }) => runtime.running())
    return all.map(({ allocation }) => allocation)
  }
}

function afterRollback(isAlone: boolean, meanwhile: (cluster: Cluster, about: object) => void) {
  const cluster = new Cluster({ volumes })
  const [{ id, member }] = cluster.volumes()
  const about = { member, volume: id }
  const rollBack = cluster.strike('roll-back-disk')
  meanwhile(cluster, about)
  const before = { running: cluster.running(), archives: cluster.volumes()[0]!.archives }
  const { started } = cluster.host.runtime.counts
  cluster.bringBack(rollBack, isAlone)
  if (!isAlone) assert.is(cluster.host.runtime.counts.started, started, 'no task saw the old data')
  return { cluster, about, before, old: () => cluster.volumes().find((each) => each.id === id)! }
}

for (const isAlone of [false, true]) {
  const how = isAlone ? 'after a time alone' : 'among its peers'

  test(`${how}: an old volume waits, and can be recovered from the newer snapshot`, () => {
    const { cluster, about, before, old } = afterRollback(isAlone, (each) => each.pass(45))
    assert.equal(
      [cluster.running(), old().isRolledBack, old().archives],
      [[], true, before.archives],
    )
    assert.not(cluster.ask({ type: 'move-volume', ...about, to: cluster.other.id }))
    const sources = []
    cluster.simulator.taskWatchers.push({
      onBegun: (_, task) => sources.push(task.volumes[0].beginsWith),
    })
    assert.ok(cluster.ask({ type: 'delete-volume', ...about, isForced: true, goesOn: true }))
    assert.equal([sources, old().state], [[before.archives], 'left-behind'])
  })

  test(`${how}: a rollback keeps a snapshot that the others have only just seen`, () => {
    const { before, old } = afterRollback(isAlone, (each) => {
      each.pass(45)
      const [{ copiedAt }] = each.volumes()
      while (each.volumes()[0].copiedAt === copiedAt) each.pass(0.01)
    })
    assert.equal([old().isRolledBack, old().archives], [true, before.archives])
  })

  test(`${how}: accepted old data is used, also after a reboot`, () => {
    const { cluster, about, old } = afterRollback(isAlone, (each) => each.pass(45))
    assert.ok(cluster.ask({ type: 'accept-volume', ...about }))
    cluster.bringBack(cluster.strike('power-off'), false)
    assert.equal([cluster.running(), old().isRolledBack], [[old().allocation], undefined])
    assert.not(cluster.ask({ type: 'accept-volume', ...about }))
  })

  test(`${how}: a volume that has moved since is left behind`, () => {
    const { cluster, before, old } = afterRollback(isAlone, (each, about) =>
      assert.ok(each.ask({ type: 'move-volume', ...about, to: each.other.id })),
    )
    assert.equal([cluster.running(), old().state], [before.running, 'left-behind'])
  })

  test(`${how}: a volume that was deleted since is left behind`, () => {
    const { cluster, before, old } = afterRollback(isAlone, (each, about) => {
      each.ask({ type: 'scale-job', job: 'db', count: 0 })
      assert.ok(each.ask({ type: 'delete-volume', ...about, isForced: false }))
      each.ask({ type: 'cordon-node', member: each.host.id, cordoned: true })
      each.ask({ type: 'scale-job', job: 'db', count: 1 })
    })
    assert.equal([cluster.running(), old().state], [before.running, 'left-behind'])
  })

  for (const onHeal of ['keep-original', 'best-score'])
    test(`${how}: an instance that died does not displace its replacement, with ${onHeal}`, () => {
      const cluster = new Cluster({ onHeal })
      const powerOn = cluster.strike('power-off')
      cluster.pass(300)
      const replacement = cluster.running()
      cluster.bringBack(powerOn, isAlone)
      assert.equal([cluster.running(), replacement.length], [replacement, 1])
    })
}

for (const seconds of [0, 100])
  test(`a replacement whose agent restarts ${seconds} s before the return does not trust old records`, () => {
    const cluster = new Cluster({})
    const powerOn = cluster.strike('power-off')
    cluster.pass(60)
    const replacement = cluster.running()
    const others = cluster.simulator.up()
    for (const machine of others) machine.killAgent()
    const heal = cluster.strike('cut')
    powerOn()
    cluster.pass(60)
    for (const machine of others) machine.start(cluster.simulator.machines)
    cluster.pass(seconds)
    cluster.bringBack(heal, false)
    assert.equal(cluster.running(), replacement)
  })

for (const isRolledBack of [true, false])
  test(`a pending batch starts once if its node ${isRolledBack ? 'is rolled back' : 'reboots'}`, () => {
    const cluster = new Cluster({})
    const { host, other } = cluster
    const constraints = [{ attribute: 'node.id', operator: '=', value: host.id }]
    const spec = { id: 'once', type: 'batch', tasks, constraints, restart: { attempts: 0 } }
    let starts = 0
    cluster.simulator.taskWatchers.push({ onBegun: (_, { job }) => job === 'once' && starts++ })
    const command = { type: 'submit-job', spec, mode: 'upsert', copies: null, ifMatch: null }
    other.request(command, () => {})
    const states = () =>
      other.core
        .view()
        .allocations({ job: 'once' })
        .map(({ body }) => body.state)
    while (states().length === 0) cluster.pass(0.01)
    assert.equal(states(), ['pending'])
    const start = cluster.strike(isRolledBack ? 'roll-back-disk' : 'power-off')
    if (isRolledBack) cluster.pass(10)
    const heal = cluster.strike('cut')
    start()
    cluster.pass(10)
    heal()
    cluster.pass(300)
    assert.is(starts, 1)
    assert.is(states().includes('running'), !isRolledBack)
  })

const lastTry = { type: 'batch', restart: { attempts: 0 } }
for (const [what, fields] of Object.entries({ 'an old volume': { volumes }, 'a batch': lastTry }))
  test(`${what} is not started when the clock of a rolled-back node is corrected`, () => {
    for (const lagUs of [0, 20_000, 200_000]) {
      const cluster = new Cluster({ count: 1 })
      const { host, other, simulator } = cluster
      const constraints = [{ attribute: 'node.id', operator: '=', value: host.id }]
      const spec = { id: 'once', tasks, constraints, ...fields }
      const command = { type: 'submit-job', spec, mode: 'upsert', copies: null, ifMatch: null }
      other.request(command, () => {})
      while (other.core.view().allocations({ job: 'once' }).length === 0) cluster.pass(0.01)
      if (fields.volumes) cluster.pass(20)
      const rollBack = cluster.strike('roll-back-disk')
      cluster.pass(90)
      let starts = 0
      simulator.taskWatchers.push({ onBegun: (_, { job }) => job === 'once' && starts++ })
      simulator.network.setLag(host.index, { min: lagUs, max: lagUs })
      host.clock.jump(-30 * 3_600_000_000)
      cluster.bringBack(rollBack, false)
      assert.is(starts, 0, `with a lag of ${lagUs} µs`)
    }
  })

test('a batch is not repeated if its rolled-back node stalls right after the start', () => {
  for (const stallsAfter of [0.001, 0.01, 0.05, 0.1, 0.2]) {
    const cluster = new Cluster({})
    const { host, other, simulator } = cluster
    const constraints = [{ attribute: 'node.id', operator: '=', value: host.id }]
    const spec = { id: 'once', tasks, constraints, ...lastTry }
    let starts = 0
    simulator.taskWatchers.push({ onBegun: (_, { job }) => job === 'once' && starts++ })
    const command = { type: 'submit-job', spec, mode: 'upsert', copies: null, ifMatch: null }
    other.request(command, () => {})
    while (other.core.view().allocations({ job: 'once' }).length === 0) cluster.pass(0.01)
    const rollBack = cluster.strike('roll-back-disk')
    cluster.pass(90)
    simulator.network.setLag(host.index, { min: 20_000, max: 20_000 })
    rollBack()
    cluster.pass(stallsAfter)
    simulator.skip(7_200_000_000)
    cluster.pass(60)
    assert.is(starts, 1, `after ${stallsAfter} s`)
  }
})

test('a rebooted node waits for news of its instance, also if its clock is corrected', () => {
  for (const jumpUs of [0, -30 * 3_600_000_000]) {
    const { host, simulator } = new Cluster({ lostAfter: '1h' })
    let startedUs: number | undefined
    simulator.taskWatchers.push({ onBegun: () => (startedUs ??= simulator.nowUs) })
    host.powerOff()
    host.clock.jump(jumpUs)
    host.start(simulator.up())
    const bootedUs = simulator.nowUs
    assert.ok(simulator.runUntil(() => startedUs !== undefined, 60_000_000))
    assert.ok(startedUs - bootedUs >= 4_900_000, `${startedUs - bootedUs} µs after ${jumpUs}`)
  }
})

test('a slow node waits for the records of its peers, and revives nothing', () => {
  const cluster = new Cluster({})
  const { host, simulator } = cluster
  const powerOn = cluster.strike('power-off')
  cluster.pass(300)
  const { started } = host.runtime.counts
  simulator.network.setLag(host.index, { min: 2_500_000, max: 2_500_000 })
  cluster.bringBack(powerOn, false)
  assert.is(host.runtime.counts.started, started)
})

test('an instance that ran through a network partition is still the original', () => {
  const cluster = new Cluster({})
  const original = cluster.running()
  const heal = cluster.strike('cut')
  cluster.pass(60)
  cluster.strike('kill-agent')()
  assert.is(cluster.running().length, 2)
  cluster.bringBack(heal, false)
  assert.equal(cluster.running(), original)
})

test('writes that a full disk has lost are no rollback, and checkpoints do not pile up', () => {
  const cluster = new Cluster({ volumes })
  for (let life = 0; life < 12; life++) {
    const free = cluster.strike('fill-disk')
    cluster.pass(35)
    const powerOn = cluster.strike('power-off')
    free()
    cluster.bringBack(powerOn, false)
    assert.not(cluster.volumes()[0]!.isRolledBack)
  }
  assert.is(cluster.other.core.view().keys('volume-checkpoint/').length, 3)
})

test('the volumes of a stopped system job are no old copies of each other', () => {
  const cluster = new Cluster({ type: 'system', volumes: [{ name: 'data', size: 100 }] })
  assert.ok(cluster.ask({ type: 'delete-job', job: 'db' }))
  assert.equal(
    cluster.volumes().map(({ state }) => state),
    ['free', 'free', 'free'],
  )
})

test.run()
