import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Machine, spec } from '../../worlds/machine.ts'

const conditions = suite('conditions of tasks')
const id = 'web.0.00000000'

function running(overrides: { [field: string]: unknown } = {}): Machine {
  const machine = new Machine()
  machine.putJob(spec(overrides))
  machine.start()
  machine.run()
  return machine
}

function examine(machine: Machine, codes: string[], restarts = 0): string[] {
  const found = codes.map((code) => ({ code, message: `it has ${code}` }))
  return machine.event({
    type: 'task-examined',
    allocation: id,
    task: 'server',
    restarts,
    conditions: found,
  })
}

conditions('a task at an address that is gone is restarted at once, at no restart attempt', () => {
  const machine = running({ restart: { attempts: 0 } })
  for (const restarts of [0, 1, 2]) {
    assert.ok(examine(machine, ['address-gone'], restarts).includes(`stop-task ${id} server`))
    assert.not(machine.body(id).healthy)
    assert.ok(machine.stopped(id).includes(`start-task ${id} server`))
    machine.started(id)
    assert.ok(machine.body(id).healthy)
    assert.is(machine.body(id).tasks[0]!.conditions, undefined)
  }
})

conditions('what was found of an earlier run changes nothing', () => {
  const machine = running()
  machine.exited(id, 1)
  machine.toDeadline()
  machine.started(id)
  assert.equal(examine(machine, ['address-gone'], 0), [])
  assert.ok(machine.body(id).healthy)
})

conditions('a batch keeps its work, and is not healthy', () => {
  const machine = running({ type: 'batch' })
  assert.not(examine(machine, ['address-gone']).includes(`stop-task ${id} server`))
  assert.not(machine.body(id).healthy)
})

conditions(
  'a paused task is not healthy until it goes on, and one that has lost a child is',
  () => {
    const machine = running()
    examine(machine, ['paused', 'oom-kill'])
    assert.not(machine.body(id).healthy)
    examine(machine, ['oom-kill'])
    assert.ok(machine.body(id).healthy)
    assert.is(machine.body(id).tasks[0]!.conditions![0]!.code, 'oom-kill')
  },
)

conditions.run()
