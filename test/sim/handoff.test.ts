/** A planned stop waits for the task's handoff command. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { divergences } from '../../sim/checker/convergence.ts'
import { HandoffChecker } from '../../sim/checker/handoffs.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'

const handoff = suite('sim/handoff')
const second = 1_000_000
const volumes = [{ name: 'data', size: 100 }]
const constraints = [{ attribute: 'node.name', operator: 'unique' }]

class Cluster extends Simulator {
  violations = []
  /** Each run of the command and each stop, without repetitions. */
  log = []

  constructor(command, fields = {}) {
    super({ seed: 1, members: 5, encode: true })
    const note = (allocation, what) => {
      const line = `${allocation.split('.')[1]} ${what}`
      if (this.log.at(-1) !== line) this.log.push(line)
    }
    const onStopAsked = (_, { allocation }) => note(allocation, 'stop')
    this.taskWatchers.push(new HandoffChecker(this, this.violations), { onStopAsked })
    for (const { runtime } of this.machines) {
      runtime.failedPpm = 0
      const run = runtime.runHandoff.bind(runtime)
      runtime.runHandoff = (effect) => {
        note(effect.allocation, effect.args.join(' '))
        run(effect)
      }
    }
    this.task = { name: 'main', process: { command: ['x'] }, handoff: command }
    startWarm(this)
    assert.ok(this.submit(fields, 60).ok)
    assert.equal(this.slots(), fields.type === 'system' ? [0, 0, 0, 0, 0] : [0, 1, 2])
  }

  ask(command, seconds = 1) {
    const replies = []
    this.up()[0].request({ copies: null, ifMatch: null, ...command }, (it) => replies.push(it))
    this.run(seconds * second)
    return replies[0]
  }

  submit(fields, seconds) {
    const spec = { id: 'db', count: 3, volumes, constraints, tasks: [this.task], ...fields }
    return this.ask({ type: 'submit-job', spec, mode: 'upsert' }, seconds)
  }

  scale(count, seconds) {
    return this.ask({ type: 'scale-job', job: 'db', count }, seconds)
  }

  slots() {
    return this.machines.flatMap(({ runtime }) => runtime.running().map(({ slot }) => slot)).sort()
  }

  hostOf(slot) {
    return this.machines.find(({ runtime }) => runtime.running().some((it) => it.slot === slot))
  }

  bodyOf(slot) {
    const all = this.up()[0].core.view().allocations({ job: 'db' })
    return all.findLast(({ body }) => body.slot === slot).body
  }

  assertLog(expected) {
    assert.equal(this.log, expected)
    assert.equal([...this.violations, ...divergences(this)], [])
  }
}

for (const singleton of [false, true])
  handoff(`a scale-down removes the highest instance first (singleton: ${singleton})`, () => {
    const cluster = new Cluster(['wait', '60000'], { singleton })
    cluster.scale(1, 55)
    assert.equal(cluster.slots(), [0, 1, 2])
    assert.ok(cluster.bodyOf(2).healthy)
    assert.is(cluster.bodyOf(1).handoff.message, 'waiting for instance 2')
    cluster.run(90 * second)
    cluster.assertLog(['2 remove 1', '2 stop', '1 remove 1', '1 stop'])
  })

handoff('an update asks one instance after the other', () => {
  const cluster = new Cluster(['wait', '20000'])
  cluster.submit({ tasks: [{ ...cluster.task, revision: '2' }] }, 15)
  assert.equal(cluster.log, ['0 restart'])
  cluster.run(120 * second)
  cluster.assertLog([0, 1, 2].flatMap((slot) => [`${slot} restart`, `${slot} stop`]))
})

handoff('an update that is taken back stops nothing', () => {
  const cluster = new Cluster(['wait', '8000'])
  cluster.submit({ tasks: [{ ...cluster.task, revision: '2' }] }, 7)
  cluster.submit({}, 40)
  cluster.assertLog(['0 restart'])
  assert.is(cluster.bodyOf(0).handoff, undefined)
})

handoff('a refusal keeps the instance, and the old count cancels the removal', () => {
  const cluster = new Cluster(['refuse'])
  cluster.scale(2, 30)
  assert.is(cluster.bodyOf(2).handoff.state, 'refused')
  cluster.scale(3, 10)
  cluster.assertLog(['2 remove 2', '2 cancel'])
  assert.is(cluster.bodyOf(2).handoff, undefined)
})

for (const fault of ['killAgent', 'powerOff'])
  for (const [count, last] of [
    [2, '2 stop'],
    [3, '2 cancel'],
  ])
    handoff(`after ${fault}, a removal ends with "${last}"`, () => {
      const cluster = new Cluster(['wait', '20000'])
      const host = cluster.hostOf(2)
      cluster.scale(2, 3)
      host[fault]()
      cluster.scale(count, 30)
      host.start(cluster.up())
      cluster.run(60 * second)
      cluster.assertLog(['2 remove 2', last])
    })

handoff('a user can always stop an instance, or all of them', () => {
  const cluster = new Cluster(['refuse'])
  cluster.scale(2, 3)
  cluster.ask({ type: 'stop-allocation', allocation: cluster.bodyOf(2).id }, 5)
  assert.equal(cluster.slots(), [0, 1])
  cluster.scale(0, 5)
  assert.equal(cluster.slots(), [])
})

handoff('a user can get an update past a broken handoff', () => {
  const cluster = new Cluster(['wait', '9999999'])
  const { version } = cluster.submit({ tasks: [{ ...cluster.task, handoff: ['true'] }] }, 7)
  cluster.ask({ type: 'stop-allocation', allocation: cluster.bodyOf(0).id }, 5)
  assert.is(cluster.bodyOf(0).version, version)
  assert.equal(cluster.violations, [])
})

handoff('a task that crashes during its removal is restarted', () => {
  const cluster = new Cluster(['wait', '20000'], { restart: { attempts: 0 } })
  const [host, { id: allocation }] = [cluster.hostOf(2), cluster.bodyOf(2)]
  cluster.scale(2, 3)
  host.runtime.remove(allocation)
  const reason = { code: 'exited', message: 'exited with 1' }
  host.receive({ type: 'task-exited', allocation, task: 'main', exitCode: 1, reason })
  cluster.run(60 * second)
  cluster.assertLog(['2 remove 2', '2 stop'])
})

const ends = {
  working: (host) => host.powerOff(),
  interrupted: (host) => host.receive({ type: 'leave-requested', keepTasks: false }),
}
for (const [state, end] of Object.entries(ends))
  handoff(`a removal that is ${state} when its node goes stays open, and the next is asked`, () => {
    const cluster = new Cluster(['wait', '50000'])
    cluster.scale(1, 3)
    const [host, { volumes }] = [cluster.hostOf(2), cluster.bodyOf(2)]
    end(host)
    cluster.run(90 * second)
    const { handoff: open, healthy } = cluster.up()[0].core.view().job('db')
    assert.equal([open.slot, open.state, healthy, cluster.slots()], [2, 'interrupted', 1, [0]])
    const deletion = {
      type: 'delete-volume',
      member: host.id,
      volume: volumes.data,
      isForced: true,
    }
    assert.ok(cluster.ask(deletion, 5).ok)
    assert.is(cluster.up()[0].core.view().job('db').handoff, undefined)
  })

for (const singleton of [false, true])
  handoff(`a removal resumes when the agent that left is back (singleton: ${singleton})`, () => {
    const cluster = new Cluster(['wait', '50000'], { singleton })
    const host = cluster.hostOf(2)
    cluster.scale(2, 3)
    ends.interrupted(host)
    cluster.run(60 * second)
    assert.equal(cluster.slots(), [0, 1])
    host.start(cluster.up())
    cluster.run(200 * second)
    cluster.assertLog(['2 remove 2', '2 stop', '2 remove 2', '2 stop'])
    assert.is(host.core.view().job('db').handoff, undefined)
  })

handoff('a new instance cancels the removal that the last one began', () => {
  const cluster = new Cluster(['wait', '50000'])
  const host = cluster.hostOf(2)
  cluster.scale(2, 3)
  ends.interrupted(host)
  cluster.run(60 * second)
  cluster.scale(3)
  host.start(cluster.up())
  cluster.run(200 * second)
  cluster.assertLog(['2 remove 2', '2 stop', '2 cancel'])
  assert.is(cluster.bodyOf(2).handoff, undefined)
})

handoff('a job that was stopped starts with all instances that have not been removed', () => {
  const cluster = new Cluster(['true'])
  cluster.scale(0, 10)
  assert.match(cluster.scale(1).problem.detail, 'the data of 3 instances')
  assert.ok(cluster.scale(3, 30).ok)
  cluster.scale(2, 30)
  cluster.ask({ type: 'delete-job', job: 'db' }, 10)
  assert.match(cluster.submit({ count: 1 }).problem.detail, 'the data of 2 instances')
  assert.ok(cluster.submit({ count: 2 }, 30).ok)
  assert.equal(cluster.slots(), [0, 1])
})

handoff('a volume move outlasts a long handoff and a restart of its agent', () => {
  const cluster = new Cluster(['wait', '400000'])
  const [host, { volumes }] = [cluster.hostOf(2), cluster.bodyOf(2)]
  const target = cluster.machines.find(({ runtime }) => runtime.running().length === 0)
  assert.ok(
    cluster.ask({ type: 'move-volume', member: host.id, volume: volumes.data, to: target.id }, 60)
      .ok,
  )
  host.killAgent()
  cluster.run(20 * second)
  host.start(cluster.up())
  cluster.run(500 * second)
  assert.is(cluster.hostOf(2).id, target.id)
})

const system = { type: 'system', count: 1, constraints: [] }
const turns = (count) => Array(count).fill(['0 restart', '0 stop']).flat()

handoff('the update of a system job asks one node after the other', () => {
  const cluster = new Cluster(['wait', '20000'], system)
  cluster.submit({ ...system, tasks: [{ ...cluster.task, revision: '2' }] }, 15)
  assert.equal(cluster.log, ['0 restart'])
  assert.is(cluster.up()[0].core.view().job('db').handoff.state, 'working')
  cluster.run(300 * second)
  assert.equal([cluster.log, cluster.violations], [turns(5), []])
})

handoff('nodes that are drained together hand off a system job in turns', () => {
  const cluster = new Cluster(['true'], system)
  for (const { id } of cluster.machines.slice(1))
    cluster.ask({ type: 'drain-node', member: id, draining: true, deadlineMs: null }, 0)
  cluster.run(60 * second)
  assert.equal([cluster.log, cluster.slots()], [turns(4), [0]])
})

handoff('a drain waits until the replaced instance of a system job is healthy', () => {
  const cluster = new Cluster(['true'], system)
  const init = { name: 'init', role: 'init', process: { command: ['sleep', '60'] } }
  cluster.submit({ ...system, tasks: [init, cluster.task] }, 10)
  const { id } = cluster.machines.find(({ runtime }) => runtime.running()[0].task === 'main')
  cluster.ask({ type: 'drain-node', member: id, draining: true, deadlineMs: null }, 30)
  assert.equal(cluster.log, turns(1))
  cluster.run(60 * second)
  assert.equal(cluster.log.slice(0, 4), turns(2))
})

handoff('the deadline of a drain ends the wait of a system job', () => {
  const cluster = new Cluster(['wait', '9999999'], system)
  cluster.ask(
    { type: 'drain-node', member: cluster.machines[1].id, draining: true, deadlineMs: 30_000 },
    25,
  )
  assert.equal(cluster.log, ['0 restart'])
  cluster.run(10 * second)
  assert.equal(cluster.log, turns(1))
})

handoff('an instance that has data and does not run cannot be scaled away', () => {
  const cluster = new Cluster(['true'])
  cluster.hostOf(2).powerOff()
  cluster.run(20 * second)
  assert.match(cluster.scale(2).problem.detail, 'instance 2')
  assert.match(cluster.submit({ count: 2 }).problem.detail, 'instance 2')
  assert.ok(cluster.scale(9, 20).ok)
  assert.ok(cluster.scale(3).ok)
})

handoff('the update that adds a handoff has to end before a scale-down', () => {
  const cluster = new Cluster(undefined)
  const tasks = [{ ...cluster.task, handoff: ['true'] }]
  assert.match(cluster.submit({ tasks, count: 2 }).problem.detail, 'no handoff yet')
  cluster.submit({ tasks })
  assert.match(cluster.scale(2, 60).problem.detail, 'no handoff yet')
  assert.ok(cluster.scale(2).ok)
})

handoff('a handoff that could not be enforced is refused', () => {
  const cluster = new Cluster(['true'])
  const { task } = cluster
  const wrong = [
    { volumes: [] },
    { update: { parallel: 2 } },
    { autoscale: { min: 1, max: 3, cpu: 50 } },
    { type: 'batch' },
    { tasks: [task, { ...task, name: 'other' }] },
  ]
  for (const fields of wrong) assert.match(cluster.submit(fields).problem.issues[0].path, 'handoff')
})

handoff('a scale-down does not overtake one that is interrupted', () => {
  const cluster = new Cluster(['wait', '60000'])
  assert.ok(cluster.scale(2, 5).ok)
  cluster.hostOf(2).powerOff()
  cluster.run(20 * second)
  assert.match(cluster.scale(1).problem?.detail ?? 'accepted', 'instance 2 has data')
  assert.ok(cluster.scale(3).ok)
})

handoff.run()
