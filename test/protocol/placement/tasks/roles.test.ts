/** Tasks before, beside and after the main ones, from the first start to the end of the instance. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ObservedTask } from '../../../../protocol/contract/event.ts'
import { stageOf } from '../../../../protocol/records/allocation.ts'
import { slotResources } from '../../../../protocol/records/job/job.ts'
import { Machine, spec, task } from '../../worlds/machine.ts'

const roles = suite('protocol/placement/tasks: roles')
const id = 'web.0.00000000'
const again = 'web.0.00000001'
const database = { volumes: [{ name: 'data', size: 10 }] }

interface Parts {
  readonly [field: string]: unknown
}

function begin(tasks: readonly [string, string?][], parts: Parts = {}): Machine {
  const machine = new Machine()
  const all = tasks.map(([name, role]) => task({ name, role }))
  machine.putJob(spec({ tasks: all, restart: { attempts: 1, delay: '1s' }, ...parts }))
  machine.start()
  place(machine)
  return machine
}

function place(machine: Machine, allocation = id): void {
  const { reason } = machine.place({ allocation })
  assert.is(reason, null)
}

function stop(machine: Machine): string[] {
  const request = { type: 'stop-request', allocation: id, reason: 'drain' } as const
  return machine.step((out) => machine.host.onStopRequest(request, machine.now, out))
}

/** What was asked of tasks and has no answer yet. */
function asked(machine: Machine): string[] {
  return [...machine.unanswered.values()].flatMap((effect) => {
    if (effect.type === 'start-task') return `start ${effect.task.name}`
    return effect.type === 'stop-task' ? `stop ${effect.task}` : []
  })
}

roles('a main task that may finish is left alone, unless it is the last one', () => {
  const tasks = ['a', 'b', 'c'].map((name) => task({ name, mayFinish: true }))
  const machine = begin([], { tasks })
  for (const name of ['a', 'b', 'c']) machine.started(id, name)
  machine.exited(id, 0, 'a')
  machine.exited(id, 0, 'b')
  machine.after(5000)
  assert.equal(asked(machine), [])
  machine.exited(id, 0, 'c')
  machine.after(5000)
  assert.equal(asked(machine), ['start c'])
})

roles('a sidecar that starts first takes its turn, and holds up nobody when it fails later', () => {
  const proxy = task({ name: 'proxy', role: 'sidecar', startsFirst: true })
  const [fetch, migrate] = ['fetch', 'migrate'].map((name) => task({ name, role: 'init' }))
  const machine = begin([], { tasks: [task({ name: 'server' }), fetch, proxy, migrate] })
  assert.equal(asked(machine), ['start fetch'])
  machine.started(id, 'fetch')
  machine.exited(id, 0, 'fetch')
  assert.equal(asked(machine), ['start proxy'])
  machine.started(id, 'proxy')
  assert.equal(asked(machine), ['start migrate'])
  machine.started(id, 'migrate')
  machine.exited(id, 1, 'proxy')
  machine.exited(id, 0, 'migrate')
  assert.equal(asked(machine), ['start server'])
})

roles('what comes first runs in the order of the list, and each has to succeed', () => {
  const machine = begin([['server'], ['fetch', 'init'], ['migrate', 'init'], ['ship', 'sidecar']])
  assert.equal(asked(machine), ['start fetch'])
  machine.started(id, 'fetch')
  assert.is(machine.body(id).state, 'starting')
  assert.is(stageOf(machine.body(id)), 'init: fetch runs')
  machine.exited(id, 0, 'fetch')
  assert.equal(asked(machine), ['start migrate'])
  machine.started(id, 'migrate')
  machine.exited(id, 1, 'migrate')
  assert.equal(asked(machine), [])
  machine.toDeadline()
  assert.equal(asked(machine), ['start migrate'])
  machine.started(id, 'migrate')
  machine.exited(id, 0, 'migrate')
  assert.equal(asked(machine), ['start server', 'start ship'])
  machine.started(id, 'server')
  machine.started(id, 'ship')
  assert.ok(machine.body(id).healthy)
  assert.is(stageOf(machine.body(id)), undefined)
  machine.exited(id, 1, 'server')
  machine.toDeadline()
  assert.equal(asked(machine), ['start server'], 'a restart does not repeat the others')
})

roles('an instance whose init task goes on failing gives up', () => {
  const machine = begin([['server'], ['migrate', 'init']])
  machine.started(id, 'migrate')
  machine.exited(id, 1, 'migrate')
  machine.toDeadline()
  machine.started(id, 'migrate')
  machine.exited(id, 1, 'migrate')
  assert.is(machine.body(id).state, 'failed')
  assert.is(machine.body(id).reason, 'migrate: exited with 1')
})

const found = { running: true, pid: 1, containerId: null, exitCode: null, ports: {} }

/** What the next agent does, one after the other, for an instance whose tasks have all begun. */
function startsAfter(tasks: readonly ObservedTask[]): string[] {
  const machine = begin([['server'], ['format', 'prepare'], ['migrate', 'init']], database)
  const run = (each: Machine, name: string) => {
    each.started(id, name)
    if (name !== 'server') each.exited(id, 0, name)
  }
  for (const name of ['format', 'migrate', 'server']) run(machine, name)
  const next = new Machine({ records: machine.records, now: machine.now })
  next.start(tasks)
  const starts: string[] = []
  for (let i = 0; i < 3; i++) {
    if (asked(next).length === 0 && next.host.deadline() !== undefined) next.toDeadline()
    for (const name of asked(next).map((each) => each.replace('start ', ''))) {
      run(next, name)
      starts.push(name)
    }
  }
  assert.ok(next.body(id).healthy)
  return starts
}

roles('an instance of which nothing runs any more when its agent comes back begins anew', () => {
  assert.equal(startsAfter([]), ['migrate', 'server'])
  assert.equal(startsAfter([{ allocation: id, task: 'server', ...found }]), [])
})

roles('a stop ends the main tasks, then the sidecars, and then the last tasks run', () => {
  const machine = begin([['clean', 'last'], ['ship', 'sidecar'], ['server']])
  machine.started(id, 'ship')
  machine.started(id, 'server')
  assert.ok(machine.body(id).healthy)
  stop(machine)
  assert.equal(asked(machine), ['stop server'])
  machine.stopped(id, 'server')
  assert.equal(asked(machine), ['stop ship'])
  machine.stopped(id, 'ship')
  assert.equal(asked(machine), ['start clean'])
  machine.started(id, 'clean')
  assert.is(stageOf(machine.body(id)), 'last: clean runs')
  assert.is(machine.committedCpu(), 200)
  assert.equal(machine.exited(id, 1, 'clean'), [
    `notify ${id} complete (drain; clean: exited with 1)`,
  ])
  assert.is(machine.body(id).tasks[0]!.reason, 'exited with 1')
})

roles('a last task that takes too long is killed, and one of an idle instance never runs', () => {
  const machine = begin([['server'], ['clean', 'last']])
  machine.started(id)
  stop(machine)
  machine.stopped(id)
  machine.started(id, 'clean')
  const { afterMs } = machine.toDeadline()
  assert.is(afterMs, 10_000)
  const [kill] = machine.lastEffects
  assert.is(kill?.type === 'stop-task' && kill.graceMs, 0)
  machine.stopped(id, 'clean', null)
  assert.is(machine.body(id).state, 'complete')
  assert.is(machine.body(id).tasks[1]!.reason, 'was killed after its stopGrace of 10s')
  const idle = begin([['server'], ['clean', 'last']])
  idle.failed(`start-task ${id} server`)
  stop(idle)
  assert.is(idle.body(id).state, 'complete')
})

roles('the time of a last task includes its start, and an event says that it did not run', () => {
  for (const isStopFirst of [false, true]) {
    const machine = begin([['server'], ['clean', 'last']])
    machine.started(id)
    stop(machine)
    machine.stopped(id)
    assert.equal(machine.toDeadline(), { afterMs: 10_000, effects: [`stop-task ${id} clean`] })
    const answers = [
      () => machine.failed(`start-task ${id} clean`),
      () => machine.stopped(id, 'clean', null),
    ]
    assert.equal(
      (isStopFirst ? answers.reverse() : answers).flatMap((answer) => answer()),
      [`notify ${id} complete (drain; clean: could not start within its stopGrace of 10s)`],
    )
  }
})

const once = { type: 'batch', restart: { attempts: 0 } }

/** What the next agent starts, if it finds that these tasks have ended with 0. */
function askedAfter(machine: Machine, done: readonly string[]): string[] {
  const next = new Machine({ records: machine.records, now: machine.now })
  next.start(done.map((task) => ({ ...found, allocation: id, task, running: false, exitCode: 0 })))
  return asked(next)
}

roles('the next agent does not repeat the init task of a batch that may not be repeated', () => {
  const machine = begin([['fetch', 'init'], ['work']], once)
  machine.started(id, 'fetch')
  assert.equal(askedAfter(machine, ['fetch']), ['start work'])
})

roles('the next agent starts a last task that was asked for, unless it has begun', () => {
  const after = (done: readonly string[]) => {
    const machine = begin([['work'], ['report', 'last']], once)
    machine.started(id, 'work')
    machine.exited(id, 0, 'work')
    return askedAfter(machine, done)
  }
  assert.equal(after(['work']), ['start report'])
  assert.equal(after(['work', 'report']), [])
})

roles('a batch ends with its main tasks, whatever the others do', () => {
  const tasks = [['work'], ['ship', 'sidecar'], ['report', 'last']] as [string, string?][]
  const machine = begin(tasks, { type: 'batch', restart: { attempts: 0, delay: '1s' } })
  machine.started(id, 'work')
  machine.started(id, 'ship')
  for (const exitCode of [1, 0, 1]) {
    machine.exited(id, exitCode, 'ship')
    machine.toDeadline()
    machine.started(id, 'ship')
  }
  assert.is(machine.body(id).tries, 1, 'a sidecar is no part of the work')
  machine.exited(id, 0, 'work')
  assert.equal(asked(machine), ['stop ship'])
  machine.stopped(id, 'ship', 137)
  machine.started(id, 'report')
  machine.exited(id, 3, 'report')
  const { state, reason } = machine.body(id)
  assert.equal({ state, reason }, { state: 'complete', reason: null })
})

roles('a batch that has failed stays so while the last task runs, also with another agent', () => {
  const tasks = [['work'], ['report', 'last']] as [string, string?][]
  const machine = begin(tasks, { type: 'batch', restart: { attempts: 0 } })
  machine.started(id, 'work')
  machine.exited(id, 4, 'work')
  machine.started(id, 'report')
  const next = new Machine({ records: machine.records, now: machine.now })
  next.start([{ allocation: id, task: 'report', ...found }])
  next.exited(id, 0, 'report')
  const { state, reason, tasks: ended } = next.body(id)
  assert.equal({ state, reason }, { state: 'failed', reason: 'work: exited with 4' })
  assert.equal(
    ended.map(({ exitCode }) => exitCode),
    [4, 0],
  )
})

roles('a volume is prepared once, and never after another task was asked to start on it', () => {
  const machine = begin([['format', 'prepare'], ['server']], database)
  machine.started(id, 'format')
  stop(machine)
  machine.stopped(id, 'format')
  place(machine, again)
  assert.equal(asked(machine), ['start format'], 'it was interrupted')
  machine.started(again, 'format')
  machine.exited(again, 0, 'format')
  assert.equal(asked(machine), ['start server'])
  machine.deleteJob('web')
  machine.stopped(again)
  machine.started(again)
  machine.stopped(again)
  const tasks = [task({ name: 'other', role: 'prepare' }), task()]
  machine.putJob(spec({ ...database, tasks }), 2)
  place(machine, 'web.0.00000002')
  assert.equal(asked(machine), ['start server'])
})

roles(
  'a volume on which a task may have run before is not prepared, though it was never healthy',
  () => {
    const machine = begin([['server']], database)
    machine.deleteJob('web')
    machine.stopped(id)
    machine.failed(`start-task ${id} server`, { definite: false })
    machine.stopped(id)
    const tasks = [task({ name: 'format', role: 'prepare' }), task()]
    machine.putJob(spec({ ...database, tasks }), 2)
    place(machine, again)
    assert.equal(asked(machine), ['start server'])
  },
)

roles('a new volume stays if its task has exited, although the start was cancelled', () => {
  const machine = begin([['server']], database)
  stop(machine)
  machine.exited(id, 137)
  machine.failed(`start-task ${id} server`, { definite: true })
  machine.stopped(id)
  assert.is(machine.body(id).state, 'complete')
  assert.is(machine.host.allocations.volumes.all().length, 1)
})

roles('a new volume stays only if a task may have written something that would be missed', () => {
  const tasks: [string, string?][] = [['format', 'prepare'], ['server']]
  const kept = (act: (machine: Machine) => void) => {
    const machine = begin(tasks, { ...database, restart: { attempts: 0 } })
    act(machine)
    assert.is(machine.body(id).state, 'failed')
    const isRemoved = machine.lastEffects.some(({ type }) => type === 'remove-volume')
    const isKept = [...machine.host.allocations.volumes.all()].length > 0
    assert.is(isKept, !isRemoved)
    return isKept
  }
  const start = `start-task ${id} format`
  assert.not(kept((machine) => machine.failed(start, { detail: 'the disk is full' })))
  const isUnknown = (machine: Machine) => {
    machine.failed(start, { definite: false })
    machine.stopped(id, 'format')
  }
  assert.not(kept(isUnknown), 'it runs again anyway')
  const prepared = (machine: Machine) => {
    machine.started(id, 'format')
    machine.exited(id, 0, 'format')
  }
  assert.ok(
    kept((machine) => {
      prepared(machine)
      machine.failed(`start-task ${id} server`)
    }),
  )
})

roles('volumes that are not kept go with the end of their instance', () => {
  const volumes = ['memory', 'none'].map((keep) => ({ name: keep, size: 10, keep }))
  const machine = begin([['server']], { volumes })
  machine.started(id)
  stop(machine)
  machine.stopped(id)
  const removed = machine.lastEffects.filter(({ type }) => type === 'remove-volume')
  assert.equal(
    removed,
    volumes.map(({ name }) => ({ type: 'remove-volume', volume: `${id}.${name}` })),
  )
})

roles('a slot takes the room of what runs at the same time, and the disk of all', () => {
  const size = (cpu: number, memory: number) => ({ cpu, memory, disk: 10 })
  const tasks = [
    task({ name: 'a', role: 'init', resources: size(50, 900) }),
    task({ name: 'b', resources: size(100, 200) }),
    task({ name: 'c', role: 'sidecar', resources: size(100, 100) }),
    task({ name: 'd', role: 'last', resources: size(10, 10) }),
  ]
  assert.equal(slotResources(spec({ tasks })), { cpu: 200, memory: 900, disk: 40, gpu: 0 })
})

roles.run()
