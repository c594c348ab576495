import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../../../protocol/base/schema.ts'
import { jobSchema } from '../../../../protocol/records/job/job.ts'
import { Machine, spec, task } from '../../worlds/machine.ts'

const idle = task({ resources: { cpu: 0, memory: 0 } })
const room = (reservation: object, more = {}) =>
  spec({ id: 'room', count: 1, tasks: [idle], reservation, ...more })
const user = (id: string, cpu: number, own = {}, more = {}) =>
  spec({
    ...{ id, count: 1, reserved: [{ job: 'room', cpu }], ...more },
    tasks: [task({ resources: { cpu, memory: 0 }, ...own })],
  })

/** The node has 1000 millicores. */
function withRoom(reservation: object, more = {}) {
  const machine = new Machine()
  machine.start()
  machine.putJob(room(reservation, more))
  const place = (job: ReturnType<typeof spec>) => {
    machine.putJob(job)
    return machine.place({ job: job.id }).reason
  }
  return { machine, place, holder: machine.run({ job: 'room' }) }
}

test('reserved room is kept from other jobs, is counted once, and is not given twice', () => {
  const { machine, place } = withRoom({ cpu: 800 })
  assert.match(place(spec({ tasks: [task({ resources: { cpu: 300 } })] }))!, /cpu/)
  assert.is(place(user('a', 500)), null)
  assert.is(machine.committedCpu(), 800)
  assert.is(place(user('b', 400)), 'reservation: room has too little cpu left')
  assert.is(place(user('c', 300)), null)
  const elsewhere = user('d', 100, {}, { reserved: [{ job: 'other', cpu: 100 }] })
  assert.is(place(elsewhere), 'reservation: other has none here')
})

test('a reservation shrinks in place, but not below what is in use, and does not grow', () => {
  const { machine, holder } = withRoom({ cpu: 800 })
  machine.putJob(user('a', 500))
  const a = machine.run({ job: 'a' })
  machine.putJob(room({ cpu: 200 }), 2)
  assert.is(machine.committedCpu(), 500)
  machine.deleteJob('a')
  machine.stopped(a)
  assert.is(machine.committedCpu(), 200)
  machine.putJob(room({ cpu: 900 }), 3)
  assert.is(machine.committedCpu(), 200)
  assert.is(machine.body(holder).state, 'running')
})

test('who has lost its reservation is stopped, and its room counts until it has ended', () => {
  const { machine, holder } = withRoom({ cpu: 800 })
  machine.putJob(user('a', 500))
  const a = machine.run({ job: 'a' })
  machine.deleteJob('room')
  machine.stopped(holder)
  assert.is(machine.body(a).reason, 'the reservation of room has ended')
  assert.is(machine.committedCpu(), 500)
  machine.stopped(a)
  assert.is(machine.committedCpu(), 0)
})

test('a reserved port goes only to one job that names the reservation', () => {
  const { place } = withRoom({ cpu: 100, ports: [31000] })
  const ports = [{ name: 'http', host: 31000 }]
  assert.match(place(spec({ tasks: [task({ ports })] }))!, /31000/)
  assert.is(place(user('a', 10, { ports })), null)
  assert.match(place(user('b', 10, { ports }))!, /31000/)
})

test('the volume of a reservation is lent to one instance at a time', () => {
  const { machine, place, holder } = withRoom({}, { volumes: [{ name: 'data', size: 10 }] })
  const volumes = [{ name: 'data', size: 0, from: 'room' }]
  assert.is(place(user('a', 0, {}, { volumes })), null)
  const start = machine.lastEffects.find((each) => each.type === 'start-task')
  assert.is(start?.volumes?.[0]?.id, machine.body(holder).volumes!.data)
  assert.match(place(user('b', 0, {}, { volumes }))!, /still uses data/)
})

test('a volume takes its size from a reservation without being counted twice', () => {
  const { machine, place } = withRoom({ disk: 900 })
  const volumes = [{ name: 'data', size: 600, isReserved: true }]
  const more = { volumes, reserved: [{ job: 'room', disk: 600 }] }
  assert.is(place(user('a', 0, {}, more)), null)
  assert.is(machine.host.availability(machine.now).committed.disk, 900)
  assert.is(place(user('b', 0, {}, more)), 'reservation: room has too little disk left')
})

test('in any order of events, tasks never get more than the node or the reservation has', async () => {
  const acts = fc.constantFrom('user', 'plain', 'resize', 'delete', 'delete room', 'stopped')
  const steps = fc.array(fc.tuple(acts, fc.integer({ min: 1, max: 8 })), {
    minLength: 8,
    maxLength: 24,
  })
  const holds = (all: [string, number][]) => {
    const { machine } = withRoom({ cpu: 600 })
    const running = new Map<string, { act: string; cpu: number }>()
    for (const [i, [act, n]] of all.entries()) {
      const [id, cpu] = [`j${i}`, 100 * n]
      if (act === 'resize') machine.putJob(room({ cpu }), i + 2)
      else if (act.startsWith('delete')) machine.deleteJob(act === 'delete' ? `j${n}` : 'room')
      else if (act === 'stopped') {
        const stop = [...machine.unanswered.values()].find((each) => each.type === 'stop-task')
        if (stop) machine.stopped(stop.allocation)
        if (stop) running.delete(stop.allocation)
      } else {
        machine.putJob(user(id, cpu, {}, act === 'plain' ? { reserved: [] } : {}))
        const { allocation } = machine.place({ job: id })
        if (allocation) machine.started(allocation)
        if (allocation) running.set(allocation, { act, cpu })
      }
      const sum = (of: string) =>
        [...running.values()].reduce((all, each) => all + (each.act === of ? each.cpu : 0), 0)
      assert.ok(sum('user') <= 600 && sum('user') + sum('plain') <= machine.committedCpu())
      assert.ok(machine.committedCpu() <= 1000)
    }
  }
  await fc.assert(fc.property(steps, holds), { numRuns: 60, seed: 1 })
})

test('a job cannot take more from a reservation than its tasks ask for', () => {
  const checked = check(jobSchema, { id: 'a', tasks: [idle], reserved: [{ job: 'room', cpu: 1 }] })
  assert.equal(!checked.ok && checked.issues, [
    { path: 'reserved', message: 'must not be more than the tasks request' },
  ])
})

test.run()
