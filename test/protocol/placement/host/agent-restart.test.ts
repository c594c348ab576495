import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ObservedTask } from '../../../../protocol/contract/event.ts'
import { minHealthyMs } from '../../../../protocol/records/job/update.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { Machine, node, spec, task } from '../../worlds/machine.ts'

const restart = suite('the restart of an agent')
const id = 'web.0.00000000'

/** A machine with one allocation that runs, and the agent after it that finds `observed`. */
function lifeAfter(
  job: { [field: string]: unknown },
  observed: readonly ObservedTask[],
  act: (machine: Machine) => void = (machine) => void machine.run(),
): { machine: Machine; effects: string[] } {
  const before = new Machine()
  before.putJob(spec(job))
  before.start()
  act(before)
  const machine = new Machine({ records: before.records, now: before.now + 5000 })
  return { machine, effects: machine.start(observed) }
}

function found(overrides: Partial<ObservedTask> = {}): ObservedTask {
  const ports = {}
  return {
    allocation: id,
    task: 'server',
    running: true,
    pid: 100,
    containerId: null,
    ports,
    exitCode: null,
    ...overrides,
  }
}

restart('what runs is adopted: no second start, no write, and it stays healthy', () => {
  const { machine, effects } = lifeAfter({}, [found()])
  assert.equal(effects, [])
  assert.equal(machine.writes, [])
  const { state, healthy, tasks } = machine.body(id)
  assert.equal([state, healthy, tasks[0]!.pid], ['running', true, 100])
  assert.is(machine.committedCpu(), 100)
})

restart('its checks are watched again and count as passing until they fail', () => {
  const job = { tasks: [task({ checks: [{ type: 'command', command: ['true'] }] })] }
  const { machine, effects } = lifeAfter(job, [found()], (before) => {
    before.run()
    before.checked(id, true)
  })
  assert.equal(effects, [`watch-checks ${id} server`])
  assert.ok(machine.body(id).healthy)
  machine.checked(id, false)
  assert.not(machine.body(id).healthy)
  machine.idOf(`stop-task ${id} server`)
})

restart('only the checks that are known to have passed lose their grace', () => {
  const purposes = [{ for: 'liveness' }, {}, { for: 'readiness' }, { for: 'service' }]
  const checks = purposes.map((each) => ({ type: 'command', command: ['true'], ...each }))
  const passedAfter = (passing: readonly number[]) => {
    const { machine } = lifeAfter({ tasks: [task({ checks })] }, [found()], (before) => {
      before.run()
      for (const check of passing) before.checked(id, true, check)
    })
    return machine.lastEffects.find((each) => each.type === 'watch-checks')!.passed
  }
  assert.equal(passedAfter([1, 2, 3]), [1, 2, 3])
  assert.equal(passedAfter([1, 2]), [1, 2])
  assert.equal(passedAfter([]), undefined)
})

restart('its ports are kept', () => {
  const job = { tasks: [task({ ports: [{ name: 'http' }] })] }
  const { machine, effects } = lifeAfter(job, [found({ ports: { http: 20_007 } })], (before) => {
    before.place()
    before.reserved(`reserve-ports ${id} http=?`, { http: 20_007 })
    before.started(id)
  })
  assert.equal(effects, [])
  assert.equal(machine.body(id).ports, { http: 20_007 })
})

restart('a start whose answer was lost is found', () => {
  const { machine, effects } = lifeAfter({}, [found({ pid: 77 })], (before) => void before.place())
  assert.equal(effects, [`notify ${id} running healthy`])
  assert.is(machine.body(id).tasks[0]!.pid, 77)
})

restart(
  'an afterStart command whose result was lost runs again, and its task keeps running',
  () => {
    const tasks = [task({ afterStart: ['warm-up'] })]
    assert.equal(lifeAfter({ tasks }, [found()]).effects, [])
    for (const type of ['service', 'batch']) {
      const { machine, effects } = lifeAfter(
        { type, tasks },
        [found()],
        (before) => void before.place(),
      )
      assert.equal(effects, [`start-task ${id} server`], type)
      assert.not(machine.body(id).healthy, type)
      const { tries } = machine.body(id)
      machine.failed(effects[0]!, { code: 'not-durable', definite: true })
      assert.equal(machine.toDeadline().effects, effects, type)
      assert.is(machine.lastEffects.find((each) => each.type === 'start-task')!.adopted.pid, 100)
      machine.started(id)
      assert.ok(machine.body(id).healthy, type)
      assert.equal([machine.body(id).tasks[0]!.restarts, machine.body(id).tries], [0, tries])
    }
  },
)

restart('after a reboot nothing runs: it is started again in place, at the same ports', () => {
  const job = { tasks: [task({ ports: [{ name: 'http' }] })] }
  const { machine, effects } = lifeAfter(job, [], (before) => {
    before.place()
    before.reserved(`reserve-ports ${id} http=?`, { http: 20_007 })
    before.started(id)
  })
  assert.equal(effects, [
    `release-ports ${id}`,
    `reserve-ports ${id} http=20007`,
    `notify ${id} running`,
  ])
  machine.reserved(`reserve-ports ${id} http=20007`, { http: 20_007 })
  assert.equal(machine.toDeadline().effects, [`start-task ${id} server`])
  machine.started(id)
  const { restarts, state } = machine.body(id).tasks[0]!
  assert.equal({ restarts, state }, { restarts: 1, state: 'running' })
})

restart('what ended meanwhile has ended with its code', () => {
  const { machine } = lifeAfter({ type: 'batch' }, [found({ running: false, exitCode: 0 })])
  assert.is(machine.body(id).state, 'complete')
  const other = lifeAfter({ restart: { attempts: 0 } }, [found({ running: false, exitCode: 3 })])
  const { state, reason } = other.machine.body(id)
  assert.is(state, 'failed')
  assert.is(reason, 'server: exited with 3 while the agent was away')
})

restart('what was only admitted goes on', () => {
  const job = { tasks: [task({ ports: [{ name: 'http' }] })] }
  const { effects } = lifeAfter(job, [], (before) => void before.place())
  assert.equal(effects, [`reserve-ports ${id} http=?`])
})

restart('a stop goes on', () => {
  const { machine, effects } = lifeAfter({}, [found()], (before) => {
    before.run()
    before.put('job/web/count', { count: 0 })
    before.settle()
  })
  assert.equal(effects, [`stop-task ${id} server`])
  machine.stopped(id)
  assert.is(machine.body(id).state, 'complete')
})

restart('a failure that was being stopped ends as one', () => {
  const job = { restart: { attempts: 0 }, tasks: [task(), task({ name: 'sidecar' })] }
  const { machine } = lifeAfter(job, [found({ task: 'sidecar' })], (before) => {
    before.run()
    before.exited(id, 1)
  })
  machine.stopped(id, 'sidecar')
  assert.is(machine.body(id).state, 'failed')
})

restart('what no record explains is stopped and removed, and nothing is taken before', () => {
  const machine = new Machine()
  machine.putJob(spec())
  const orphan = found({ allocation: 'old.0.12345678' })
  assert.equal(machine.start([orphan, found({ allocation: 'x.0.12345678', running: false })]), [
    'stop-task old.0.12345678 server',
    'remove-allocation x.0.12345678',
  ])
  assert.is(machine.place().reason, 'the agent is still recovering its tasks')
  machine.failed('stop-task old.0.12345678 server')
  assert.equal(machine.toDeadline().effects, ['stop-task old.0.12345678 server'])
  assert.equal(machine.stopped('old.0.12345678'), ['remove-allocation old.0.12345678'])
  assert.is(machine.place().reason, null)
})

restart('what ended on paper but runs is stopped; its logs stay as long as its record', () => {
  const { effects, machine } = lifeAfter({ restart: { attempts: 0 } }, [found()], (before) => {
    before.run()
    before.exited(id, 1)
  })
  assert.equal(effects, [`stop-task ${id} server`])
  assert.equal(machine.stopped(id), [])
})

restart('an edit while the agent was away does not lose what it runs', () => {
  const before = new Machine()
  before.putJob(spec())
  before.start()
  before.run()
  const machine = new Machine({ records: before.records, now: before.now })
  machine.putJob(spec({ tasks: [task({ env: { NEW: '1' } })] }), 2)
  machine.start([found()])
  assert.is(machine.body(id).state, 'running')
  machine.exited(id, 1)
  assert.is(machine.body(id).state, 'failed', 'how to start its version is not known any more')
})

restart('a disk that was lost: what others remember of it has failed', () => {
  const before = new Machine()
  before.putJob(spec())
  before.start()
  before.run()
  const machine = new Machine()
  machine.putJob(spec())
  machine.start([found()])
  assert.equal(machine.putAllocation('m1', before.body(id)), [], 'its task may still run')
  assert.ok(machine.stopped(id).includes(`notify ${id} failed (the node lost its record)`))
  assert.is(machine.committedCpu(), 0)
})

restart('an old disk on which it had ended: what others saw running since has failed', () => {
  const before = new Machine()
  before.putJob(spec({ restart: { attempts: 0 } }))
  before.start()
  before.run()
  const running = before.body(id)
  before.exited(id, 1)
  const machine = new Machine({ records: before.records, now: before.now })
  machine.start([])
  machine.putAllocation('m1', running)
  assert.equal([machine.body(id).state, machine.body(id).cause?.code], ['failed', 'record-lost'])
})

const withVolume = spec({ volumes: [{ name: 'data', size: 10 }] })
const volumeKey = kinds.volume.key('m1', '00000000.data')

function runningWithVolume(): Machine {
  const machine = new Machine()
  machine.putJob(withVolume)
  machine.start()
  machine.run()
  assert.is(machine.records.get(volumeKey).body.allocation, id)
  return machine
}

restart('a volume is freed if the node has no record of the allocation that holds it', () => {
  const { records, now } = runningWithVolume()
  records.delete(kinds.allocation.key('m1', id))
  const machine = new Machine({ records, now })
  machine.start()
  assert.is(records.get(volumeKey).body.allocation, null)
  assert.is(machine.place({ allocation: 'web.0.11111111' }).reason, null)
})

restart('such a volume stays in use until its task has stopped', () => {
  const { records, now } = runningWithVolume()
  records.delete(kinds.allocation.key('m1', id))
  const machine = new Machine({ records, now })
  machine.start([], ['docker'])
  assert.is(records.get(volumeKey).body.allocation, id, 'the engine has not answered')
  machine.observe([found()])
  assert.is(records.get(volumeKey).body.allocation, id, 'the task is being stopped')
  machine.stopped(id)
  assert.is(records.get(volumeKey).body.allocation, null)
})

restart('a lost write that others bring back does not leave a volume in use', () => {
  const { records, now } = runningWithVolume()
  const lost = records.get(volumeKey)
  records.delete(kinds.allocation.key('m1', id))
  records.set(volumeKey, {
    ...lost,
    body: { ...lost.body, allocation: null, isUsed: false, isPrepared: false },
  })
  const machine = new Machine({ records, now })
  machine.start()
  machine.put(volumeKey, { ...lost.body, isUsed: true, isPrepared: true }, 'm1')
  machine.settle()
  const { allocation, isUsed, isPrepared } = records.get(volumeKey).body
  assert.equal([allocation, isUsed, isPrepared], [null, true, true])
})

restart('an old journal: a batch that others know as complete is not done again', () => {
  const before = new Machine()
  before.putJob(spec({ type: 'batch' }))
  before.start()
  before.run()
  const backup = new Map(before.records)
  before.exited(id, 0)
  const restored = () => {
    const machine = new Machine({ records: new Map(backup), now: before.now + 5000 })
    machine.states.set('m2', 'alive')
    machine.start()
    assert.equal(machine.writes, [])
    return machine
  }
  const told = restored()
  assert.equal([...told.putAllocation('m1', before.body(id)), ...told.after(60_000)], [])
  assert.equal([told.writes, told.body(id).state, told.committedCpu()], [[], 'complete', 0])
  const untold = restored()
  untold.after(60_000)
  assert.equal(untold.toDeadline().effects, [`start-task ${id} server`])
})

/** A container that an agent left, and the agent after it, for which the engine does not answer yet. */
function lifeWithoutEngine(): { machine: Machine; effects: string[]; container: ObservedTask } {
  const both = node({ runtimes: ['process', 'docker'] })
  const checks = [{ type: 'http', port: 'http' }]
  const container = {
    docker: { image: 'x' },
    process: undefined,
    ports: [{ name: 'http' }],
    checks,
  }
  const before = new Machine({ node: both })
  before.putJob(spec({ tasks: [task(container)] }))
  before.start()
  before.place()
  before.reserved(`reserve-ports ${id} http=?`, { http: 20_007 })
  before.started(id)
  before.checked(id, true)
  before.after(minHealthyMs(spec()))
  const machine = new Machine({ records: before.records, now: before.now + 5000, node: both })
  const effects = machine.start([], ['docker'])
  return { machine, effects, container: found({ ports: { http: 20_007 } }) }
}

restart('what an engine that does not answer yet may run is left alone until it does', () => {
  const { machine, effects, container } = lifeWithoutEngine()
  assert.equal(effects, [`watch-checks ${id} server`])
  assert.equal(machine.writes, [])
  assert.equal(machine.after(60_000), [])
  assert.is(machine.committedCpu(), 100)
  assert.equal(machine.observe([container]), [])
  assert.equal(machine.writes, [])
  const { state, healthy, tasks } = machine.body(id)
  assert.equal([state, healthy, tasks[0]!.restarts], ['running', true, 0])
  assert.equal(machine.observe([]), [], 'once is enough')
})

restart('what such an engine turns out not to run is started again, at the same ports', () => {
  const { machine } = lifeWithoutEngine()
  const effects = machine.observe([found({ running: false, exitCode: 137 })])
  assert.ok(effects.includes(`release-ports ${id}`), effects.join())
  machine.reserved(`reserve-ports ${id} http=20007`, { http: 20_007 })
  assert.equal(machine.toDeadline().effects, [`start-task ${id} server`])
  machine.started(id)
  assert.is(machine.body(id).tasks[0]!.restarts, 1)
})

restart('a check that fails meanwhile, or a stop, is carried out once the engine answers', () => {
  const failing = lifeWithoutEngine().machine
  failing.checked(id, false)
  failing.failed(`stop-task ${id} server`, { code: 'engine-unavailable' })
  failing.observe([found({ ports: { http: 20_007 } })])
  assert.equal(failing.toDeadline().effects, [`stop-task ${id} server`])
  failing.stopped(id)
  assert.equal(failing.toDeadline().effects, [`start-task ${id} server`])

  const unwanted = lifeWithoutEngine().machine
  unwanted.deleteJob('web')
  unwanted.failed(`stop-task ${id} server`, { code: 'engine-unavailable' })
  unwanted.observe([])
  assert.is(unwanted.body(id).state, 'complete')
})

restart('a strict slot does not count as stopped while its engine has not answered', () => {
  const { records, now } = lifeWithoutEngine().machine
  const machine = new Machine({ records, now, node: node({ runtimes: ['process', 'docker'] }) })
  machine.putAllocation('m1', { ...machine.body(id), isStrict: true })
  const next = new Machine({ records: machine.records, now })
  const effects = [...next.start([], ['docker']), ...next.deleteJob('web')]
  assert.not(effects.includes(`stop-task ${id} server`))
  assert.ok(next.observe([found()]).includes(`stop-task ${id} server`))
})

restart('what no record explains is also stopped when it is found late', () => {
  const { machine } = lifeWithoutEngine()
  const orphan = found({ allocation: 'old.0.12345678' })
  assert.equal(machine.observe([found(), orphan]), ['stop-task old.0.12345678 server'])
})

restart('kept tasks are left alone', () => {
  const machine = new Machine()
  machine.putJob(spec())
  machine.start()
  machine.run()
  assert.equal(
    machine.step((out) => machine.host.leave(true, machine.now, out)),
    [],
  )
  assert.ok(machine.host.isQuiet())
  machine.deleteJob('web')
  assert.is(machine.body(id).state, 'running')
})

restart('a node that leaves stops everything first', () => {
  const machine = new Machine()
  machine.putJob(spec())
  machine.start()
  machine.run()
  assert.equal(
    machine.step((out) => machine.host.leave(false, machine.now, out)),
    [`stop-task ${id} server`, `notify ${id} stopping (the node is leaving)`],
  )
  assert.not(machine.host.isQuiet())
  machine.stopped(id)
  assert.ok(machine.host.isQuiet())
})

restart.run()
