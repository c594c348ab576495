import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isServing } from '../../../../protocol/records/allocation.ts'
import { Machine, spec, task } from '../../worlds/machine.ts'

const id = 'web.0.00000000'

function machineWith(overrides: { [field: string]: unknown } = {}): Machine {
  const machine = new Machine()
  machine.putJob(spec(overrides))
  machine.start()
  return machine
}

const health = suite('health')
const checked = {
  tasks: [task({ checks: [{ type: 'command', command: ['true'], grace: '20s' }] })],
}

health('a check may fail during its grace, not after it', () => {
  const machine = machineWith(checked)
  machine.run()
  machine.now += 5000
  assert.equal(machine.checked(id, false), [])
  const { afterMs, effects } = machine.toDeadline()
  assert.is(afterMs, 15_000)
  assert.equal(effects, [`unwatch-checks ${id} server`, `stop-task ${id} server`])
  machine.stopped(id)
  assert.is(machine.body(id).tasks[0]!.reason, 'health check failed (command)')
  assert.is(machine.body(id).tasks[0]!.state, 'backing-off')
})

health('one that passes within the grace is healthy', () => {
  const machine = machineWith(checked)
  machine.run()
  machine.checked(id, false)
  machine.checked(id, true)
  machine.after(60_000)
  assert.ok(machine.body(id).healthy)
})

health('once it has passed, a failing check restarts the task at once', () => {
  const machine = machineWith(checked)
  machine.run()
  machine.checked(id, true)
  assert.equal(machine.checked(id, false), [
    `unwatch-checks ${id} server`,
    `stop-task ${id} server`,
    `notify ${id} running`,
  ])
  machine.stopped(id)
  machine.toDeadline()
  assert.equal(machine.started(id), [`watch-checks ${id} server`])
  assert.not(machine.body(id).healthy)
})

health('a task that has ended by itself is checked anew, and healthy again', () => {
  const machine = machineWith(checked)
  machine.run()
  machine.checked(id, true)
  machine.exited(id, 1)
  assert.not(machine.body(id).healthy)
  machine.toDeadline()
  assert.equal(machine.started(id), [`watch-checks ${id} server`])
  machine.checked(id, true)
  assert.ok(machine.body(id).healthy)
})

health('a service that is never healthy has failed by its deadline', () => {
  const machine = machineWith({ ...checked, update: { healthyDeadline: '30s' } })
  machine.run()
  const { afterMs } = machine.toDeadline()
  assert.is(afterMs, 30_000)
  machine.stopped(id)
  assert.is(machine.body(id).state, 'failed')
  assert.is(machine.body(id).reason, 'not healthy in time')
})

health('one that was healthy is given all its restarts', () => {
  const machine = machineWith({ ...checked, update: { healthyDeadline: '30s' } })
  machine.run()
  machine.checked(id, true)
  machine.after(60_000)
  assert.is(machine.body(id).state, 'running')
})

const forEach = ['startup', 'readiness', 'liveness'].map((purpose) => ({
  ...{ type: 'command', command: ['true'], grace: '20s' },
  for: purpose,
}))
const [startup, readiness, liveness] = [0, 1, 2]

health('a check decides what it is for', () => {
  const machine = machineWith({ tasks: [task({ checks: forEach })] })
  machine.run()
  machine.checked(id, true, startup)
  assert.not(machine.body(id).healthy)
  machine.checked(id, true, readiness)
  machine.after(10_000)
  assert.ok(machine.body(id).healthy, 'the one for liveness does not matter for requests')
  assert.equal(machine.checked(id, false, readiness, '503 busy'), [`notify ${id} running`])
  machine.after(600_000)
  const { healthy, state, tasks } = machine.body(id)
  assert.equal([healthy, state, tasks[0]!.state], [false, 'running', 'running'])
  assert.is(tasks[0]!.failingCheck, 'readiness check failed (command): 503 busy')
  machine.checked(id, true, readiness)
  assert.ok(machine.body(id).healthy)
  assert.not('failingCheck' in machine.body(id).tasks[0]!)
  machine.checked(id, false, liveness, 'stuck')
  machine.stopped(id)
  const [ended] = machine.body(id).tasks
  assert.equal(
    [ended!.state, ended!.reason, ended!.failingCheck],
    ['backing-off', 'liveness check failed (command): stuck', undefined],
  )
})

health('what a check answers within its grace is written once, and restarts nothing', () => {
  const machine = machineWith({ ...checked, update: { healthyDeadline: '60s' } })
  machine.run()
  machine.writes.length = 0
  for (let i = 0; i < 3; i++) assert.equal(machine.checked(id, null, 0, 'refused'), [])
  assert.is(machine.writes.length, 1)
  assert.is(machine.body(id).tasks[0]!.failingCheck, 'health check failed (command): refused')
  assert.is(machine.toDeadline().afterMs, 60_000)
  machine.stopped(id)
  const reason = 'not healthy in time (server: health check failed (command): refused)'
  assert.is(machine.body(id).reason, reason)
})

health('of several checks it is said which one fails', () => {
  const check = { type: 'command', command: ['true'] }
  const machine = machineWith({ tasks: [task({ checks: [check, { ...check, grace: '1s' }] })] })
  machine.run()
  machine.checked(id, null, 1, 'refused')
  assert.is(
    machine.body(id).tasks[0]!.failingCheck,
    'health check failed (command, checks[1]): refused',
  )
})

health('the check for the start-up is over when the checks are watched again', () => {
  const machine = machineWith({ tasks: [task({ checks: forEach })] })
  const isUp = () => machine.lastEffects.some((effect) => 'isUp' in effect)
  machine.run()
  assert.not(isUp())
  machine.checked(id, true, startup)
  machine.canPersist = false
  machine.host.availability(machine.now)
  machine.after(1000)
  machine.canPersist = true
  machine.after(1000)
  assert.ok(isUp())
})

health('a check for a service only says whether others are led here', () => {
  const check = { type: 'command', command: ['true'], grace: '1s' }
  const checks = [check, { ...check, for: 'service' }]
  const machine = machineWith({
    tasks: [task({ ports: [{ name: 'http' }], checks })],
    services: [{ name: 'site', port: 'http' }],
  })
  const state = () => {
    const { healthy, isStandby } = machine.body(id)
    return [healthy, isStandby, Number(isServing(machine.body(id)))]
  }
  machine.step((out) => machine.host.onPlaceRequest(machine.request(), machine.now, out))
  machine.reserved(`reserve-ports ${id} http=?`, { http: 20_001 })
  machine.started(id)
  machine.checked(id, true, 0)
  machine.checked(id, false, 1, 'a replica')
  assert.equal(state(), [true, true, 0])
  assert.is(machine.body(id).tasks[0]!.failingCheck, undefined)
  machine.after(60_000)
  machine.checked(id, true, 1)
  assert.equal(state(), [true, false, 1])
  assert.equal(machine.checked(id, false, 1), [`notify ${id} running healthy`])
  assert.equal(state(), [true, true, 0], 'it is not restarted')
})

health.run()
