import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Clock } from '../../../node/base/clock.ts'
import { Fifo } from '../../../node/base/fifo.ts'
import { agentLimits } from '../../../node/base/limits.ts'
import { Driver } from '../../../node/cluster/driver.ts'
import { EventQueue } from '../../../node/cluster/event-queue.ts'
import { InvariantError } from '../../../protocol/base/invariant.ts'
import type { Effect } from '../../../protocol/contract/effect.ts'
import type { Event } from '../../../protocol/contract/event.ts'
import type { Command } from '../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { Core } from '../../../protocol/core.ts'
import { until } from '../../../scripts/cluster/wait.ts'

const driving = suite('driver')

const command: Command = { type: 'stop-allocation', allocation: 'a' }

function remote(from: string): Event {
  return { type: 'message-refused', from, reason: 'malformed', detail: '' }
}

function probe(from: string): Event {
  return { type: 'message-received', from, message: { type: 'claim', updates: [] } }
}

/** A core that does what the test says at each event. */
function coreOf(onEvent: (event: Event, now: number) => Effect[] | undefined): Core & {
  deadlineAt: number | undefined
} {
  return {
    deadlineAt: undefined,
    step: (event, now) => onEvent(event, now) ?? [],
    stepInto: () => undefined,
    deadline() {
      return this.deadlineAt
    },
    view: () => ({}) as ClusterView,
  }
}

interface Rig {
  driver: Driver
  performed: Effect[][]
  bugs: unknown[]
}

function rig(clock = { now: () => 1000 }): Rig {
  const performed: Effect[][] = []
  const bugs: unknown[] = []
  const driver = new Driver({
    clock,
    perform: (effects) => performed.push([...effects]),
    onBug: (error) => bugs.push(error),
  })
  return { driver, performed, bugs }
}

driving(
  'what is owed and the failure detector come first, then messages and requests in turn',
  async () => {
    const seen: string[] = []
    const { driver } = rig()
    for (const from of ['m1', 'm2', 'm3']) driver.receive(remote(from), 10)
    void driver.request(command)
    void driver.request(command)
    driver.receive(probe('m4'), 10)
    driver.tell({ type: 'persisted', id: 1 })
    driver.tell({ type: 'persisted', id: 2 })
    driver.start(
      coreOf((event) => {
        seen.push('from' in event ? event.from : 'id' in event ? `${event.id}` : event.type)
        return undefined
      }),
    )
    await until(() => seen.length === 9, 'the driver has done its work', 5000, 5)
    const requests = 'request-received'
    assert.equal(seen, ['m4', '1', '2', 'tick', 'm1', requests, 'm2', requests, 'm3'])
  },
)

driving('the messages of writes overtake a backlog, but not an earlier probe', () => {
  const queue = new EventQueue(100)
  const receipt = (from: string): Event => ({
    type: 'message-received',
    from,
    message: { type: 'replicated', id: 1 },
  })
  const backlog = ['m1', 'm2', 'm3'].map(remote)
  const events = [...backlog, probe('p1'), receipt('w1'), probe('p2'), receipt('w2'), receipt('w3')]
  for (const [at, event] of events.entries()) queue.push(event, at)
  assert.is(events.map(() => queue.shift()!.event.from).join(' '), 'p1 w1 p2 w2 m1 w3 m2 m3')
})

driving('an answer waits behind a backlog, but not until its timeout', () => {
  const types = ['place', 'permit', 'consent', 'begin'].map((name) => `${name}-response`)
  const answers = types.map((type) => ({ type }))
  for (const message of [...answers, { type: 'forward', confirms: 1 }]) {
    const queue = new EventQueue(100)
    const answer = { type: 'message-received', from: 'host', message }
    const events = [remote('m1'), answer, { type: 'tick' }]
    const orderOf = (gapMs) => {
      for (const [i, event] of events.entries()) queue.push(event, i * gapMs)
      return events.map(() => queue.shift()!.event.from ?? 'tick')
    }
    assert.equal(orderOf(10), ['tick', 'm1', 'host'], message.type)
    assert.equal(orderOf(5000), ['host', 'tick', 'm1'], message.type)
  }
})

driving('the core is told when an event arrived, not when its turn came', async () => {
  let now = 1000
  const { driver } = rig({ now: () => now })
  const seen: number[] = []
  driver.tell({ type: 'persisted', id: 1 })
  now = 5000
  driver.start(
    coreOf((_event, at) => {
      seen.push(at)
      return undefined
    }),
  )
  await until(() => seen.length === 2, 'the driver has done its work', 5000, 5)
  assert.equal(seen, [1000, 5000])
})

driving('effects are performed after each step, in order', async () => {
  const { driver, performed } = rig()
  const stop: Effect = { type: 'stop-agent', afterMs: 0 }
  driver.start(coreOf((event) => (event.type === 'tick' ? [stop, stop] : [stop])))
  driver.tell({ type: 'persisted', id: 1 })
  await until(() => performed.length === 2, 'the driver has done its work', 5000, 5)
  assert.equal(performed, [[stop, stop], [stop]])
  assert.is(driver.counters.steps, 2)
  assert.is(driver.counters.effects, 3)
})

driving('a request is answered by its reply, once', async () => {
  const { driver } = rig()
  const asked: number[] = []
  driver.start(
    coreOf((event) => {
      if (event.type === 'request-received') asked.push(event.request)
      return undefined
    }),
  )
  const answer = driver.request(command)
  await until(() => asked.length === 1, 'the driver has done its work', 5000, 5)
  const reply = { ok: true, created: true, id: 'x', version: null, copies: 2 } as const
  driver.reply(asked[0]!, reply)
  driver.reply(asked[0]!, { ...reply, id: 'y' })
  assert.equal(await answer, reply)
  assert.is(driver.pendingRequests, 0)
})

driving('requests that are under way when it stops are told so, and later ones too', async () => {
  const { driver } = rig()
  const answer = driver.request(command)
  driver.stop()
  for (const reply of [await answer, await driver.request(command)])
    assert.is(reply.ok ? '' : reply.problem.code, 'leaving')
})

driving('a bug in the core stops it for good, and is told once', async () => {
  const { driver, bugs, performed } = rig()
  driver.start(
    coreOf(() => {
      throw new InvariantError('broken')
    }),
  )
  driver.tell({ type: 'tick' })
  await until(() => bugs.length > 0, 'the driver has done its work', 5000, 5)
  driver.tell({ type: 'tick' })
  await new Promise((resolve) => setImmediate(resolve))
  assert.is(bugs.length, 1)
  assert.equal(performed, [])
})

driving('a deadline is met by a tick, and a moved one by one tick', async () => {
  const { driver } = rig({ now: () => Date.now() })
  const ticks: number[] = []
  const core = coreOf((event, now) => {
    if (event.type === 'tick') ticks.push(now)
    core.deadlineAt = event.type === 'persisted' ? Date.now() + 30 : undefined
    return undefined
  })
  driver.start(core)
  await until(() => ticks.length === 1, 'the driver has done its work', 5000, 5)
  driver.tell({ type: 'persisted', id: 1 })
  const dueAt = Date.now() + 29
  await until(() => ticks.length === 2, 'the driver has done its work', 5000, 5)
  assert.ok(ticks[1]! >= dueAt)
  assert.is(core.deadline(), undefined)
})

driving('what is due already waits for no timer', async () => {
  const { driver } = rig()
  const core = coreOf((event, now) => {
    core.deadlineAt = event.type === 'persisted' ? now : undefined
    return undefined
  })
  driver.start(core)
  await new Promise((resolve) => setImmediate(resolve))
  driver.tell({ type: 'persisted', id: 1 })
  await new Promise((resolve) => setImmediate(resolve))
  assert.is(driver.counters.steps, 2)
  assert.is(driver.queued, 1)
  driver.stop()
})

/**
 * Starts a driver whose timer is due in 10 ms, and blocks the process as soon as that timer is set. The core's clock
 * stands still, so a slow machine cannot make the deadline pass before the block begins.
 */
function blockedDriver(meanwhile: (driver: Driver) => void): { driver: Driver; events: Event[] } {
  const { driver } = rig()
  const events: Event[] = []
  const block = () => {
    const blockedUntil = performance.now() + 120
    while (performance.now() < blockedUntil);
    meanwhile(driver)
  }
  const core = coreOf((event, now) => {
    const isFirst = events.push(event) === 1
    core.deadlineAt = isFirst ? now + 10 : undefined
    if (isFirst) queueMicrotask(block)
    return undefined
  })
  driver.start(core)
  return { driver, events }
}

driving('a loop that was blocked says so before it steps what has come meanwhile', async () => {
  const { driver, events } = blockedDriver((blocked) => blocked.receive(probe('m1'), 10))
  await until(
    () => events.some((event) => event.type === 'message-received'),
    'the driver has done its work',
    5000,
    5,
  )
  assert.is(events[1].type, 'loop-delayed')
  driver.stop()
})

driving('a timer that fires late says how slow the process is', async () => {
  const { driver, events } = blockedDriver(() => undefined)
  await until(() => events.length > 1, 'the driver has done its work', 5000, 5)
  assert.is(events[1].type, 'loop-delayed')
  assert.ok(events[1].delayMs >= 100, `${events[1].delayMs}`)
  driver.stop()
})

driving('a process that freezes within a step says so, too', async () => {
  const { driver } = rig({ now: () => Math.floor(performance.now()) })
  const events: Event[] = []
  const core = coreOf((event, now) => {
    const isFirst = events.push(event) === 1
    core.deadlineAt = isFirst ? now + 10 : undefined
    if (isFirst) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1100)
    return undefined
  })
  driver.start(core)
  await until(() => events.length > 1, 'the driver has done its work', 5000, 5)
  assert.is(events[1].type, 'loop-delayed')
  assert.ok(events[1].delayMs >= 1000, `${events[1].delayMs}`)
  driver.stop()
})

driving('a machine that wakes from suspend says so before it steps what has waited', async () => {
  let wallMs = 0
  const { driver } = rig(new Clock({ wallMs: () => wallMs, steadyMs: () => 0 }))
  const events: Event[] = []
  driver.start(coreOf((event) => void events.push(event)))
  await until(() => events.length === 1, 'the driver has done its work', 5000, 5)
  driver.tell({ type: 'persisted', id: 1 })
  wallMs += 60_000
  await until(() => events.length > 1, 'the driver has done its work', 5000, 5)
  assert.equal(events[1], { type: 'clock-set', aheadMs: 60_000 })
  driver.stop()
})

driving('other work gets its turn while events come without end', async () => {
  const { driver } = rig()
  let steps = 0
  driver.start(
    coreOf(() => {
      steps++
      driver.tell({ type: 'tick' })
      return undefined
    }),
  )
  await until(() => steps > 0, 'the driver has begun', 5000, 5)
  await new Promise((resolve) => setTimeout(resolve, 30))
  assert.ok(steps > 1)
  driver.stop()
})

driving('over its bound messages go first, then requests are refused', async () => {
  const { driver } = rig()
  for (let i = 0; i < agentLimits.queuedEvents + 5; i++) driver.receive(remote(`m${i % 10}`), 10)
  assert.is(driver.queued, agentLimits.queuedEvents)
  assert.is(driver.dropped, 5)
  void driver.request(command)
  assert.is(driver.queued, agentLimits.queuedEvents)
  assert.is(driver.dropped, 6)
  driver.tell({ type: 'tick' })
  assert.is(driver.queued, agentLimits.queuedEvents + 1)
})

driving('one sender fills only its own part of the queue, and has it back as it is read', () => {
  const queue = new EventQueue(agentLimits.queuedEvents)
  const remote = (from: string): Event => ({
    type: 'message-refused',
    from,
    reason: 'malformed',
    detail: '',
  })
  const fill = (from: string) => {
    let taken = 0
    while (queue.push(remote(from), 0, 2 ** 20)) taken++
    return taken
  }
  assert.equal(['a', 'b', 'c', 'd'].map(fill), [16, 16, 16, 0])
  assert.ok(queue.push(probe('d'), 0))
  while (queue.shift() !== undefined);
  assert.is(fill('a'), 16)
})

driving('a queue full of requests refuses the next, and nothing that is owed', () => {
  const queue = new EventQueue(3)
  const request: Event = { type: 'request-received', request: 1, command }
  assert.equal(
    [1, 2, 3, 4].map((at) => queue.push(request, at)),
    [true, true, true, false],
  )
  assert.is(queue.push(remote('m'), 5), false)
  assert.is(queue.push({ type: 'tick' }, 6), true)
  assert.is(queue.length, 4)
})

driving('a queue gives back what it was given, in order, however long', () => {
  const queue = new Fifo<number>()
  const out: number[] = []
  for (let i = 0; i < 10_000; i++) {
    queue.push(i)
    if (i % 3 !== 0) out.push(queue.shift()!)
  }
  const rest = [...queue]
  while (queue.length > 0) out.push(queue.shift()!)
  assert.equal(out.slice(-rest.length), rest)
  assert.equal(
    out,
    Array.from({ length: 10_000 }, (_, i) => i),
  )
  assert.is(queue.shift(), undefined)
})

driving('a paused core hears nothing, and then goes on in the present', async () => {
  let now = 1000
  const seen: string[] = []
  const { driver } = rig({ now: () => now })
  driver.start(coreOf((event, at) => void seen.push(`${event.type} ${at}`)))
  driver.pause()
  driver.receive(probe('m'), 10)
  driver.tell({ type: 'persisted', id: 1 })
  const reply = await driver.request(command)
  assert.is(!reply.ok && reply.problem.code, 'storage-failed')
  await new Promise(setImmediate)
  assert.equal(seen, [])
  now = 60_000
  driver.resume()
  await until(() => seen.length === 3, 'the driver has done its work', 5000, 5)
  assert.equal(seen, ['tick 60000', 'persisted 60000', 'tick 60000'])
})

driving.run()
