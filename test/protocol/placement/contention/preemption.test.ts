/** Priorities in whole clusters: who waits, who is stopped, and what is never touched. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PlanView } from '../../../../protocol/contract/plan.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'
import {
  ask,
  batch,
  counts,
  finish,
  job,
  preempted,
  running,
  second,
  start,
  stopMs,
  submit,
  turnOn,
  watch,
} from './scarce.ts'

const preemption = suite('protocol/placement/contention/preemption')
const urgent = { priority: 90 }

preemption(
  'nothing is stopped until it is turned on, and then within a second beyond the stop',
  () => {
    const agents = start()
    submit(agents, batch('low', 12, 10))
    submit(agents, job('web', 2, urgent), 2 * stopMs)
    assert.equal(counts(agents, 'low', 'web'), [12, 0])
    turnOn(agents)
    for (const member of 'abc')
      assert.match(
        agents.core(member).view().why('web')!.note!,
        /are being stopped on . to free capacity/,
      )
    agents.advance(stopMs)
    assert.equal(counts(agents, 'low', 'web'), [10, 2])
    assert.is(preempted(agents).length, 2)
  },
)

preemption(
  'the plan names those that go: the lowest priority, then the fewest, then the youngest',
  () => {
    const agents = start()
    turnOn(agents)
    submit(agents, batch('middle', 1, 40, 4000))
    submit(agents, batch('old', 1, 10, 2000))
    submit(agents, batch('young', 1, 10, 2000))
    submit(agents, batch('small', 4, 10))
    for (const [i, victims] of [['young'], ['old'], ['small', 'small']].entries()) {
      const spec = job(`web${i}`, 1, urgent, 2000)
      const [slot] = (agents.core('b').view().plan(spec, null) as PlanView).slots
      assert.equal(
        slot!.preempts!.map((each) => each.job),
        victims,
      )
      const before = preempted(agents)
      submit(agents, spec, stopMs + second)
      const named = slot!.preempts!.map(({ allocation }) => allocation)
      assert.equal(preempted(agents), [...before, ...named].sort())
      assert.is(running(agents, spec.id)[0]?.member, slot!.to)
    }
  },
)

preemption('a slot does not wait for its victims when room comes free elsewhere', () => {
  const agents = start()
  submit(agents, batch('low', 1, 10, 4000))
  submit(agents, batch('middle', 2, 40, 4000))
  turnOn(agents)
  submit(agents, batch('urgent', 1, 90, 4000), second)
  const [victim] = running(agents, 'low')
  finish(agents, 'middle', 1)
  assert.equal([counts(agents, 'urgent'), running(agents, 'low')], [[1], [victim]])
  agents.advance(2 * stopMs)
  assert.equal(counts(agents, 'urgent', 'low', 'middle'), [1, 1, 1])
  assert.is(agents.core('a').view().allocations({ job: 'urgent' }).length, 1)
})

preemption('a victim keeps its room for minutes at most, and not at all if it is killed', () => {
  const agents = start('a')
  const slow = batch('low', 2, 10, 2000)
  submit(agents, { ...slow, tasks: [{ ...slow.tasks[0], stopDelay: '10m' }] })
  turnOn(agents)
  submit(agents, batch('urgent', 2, 90, 2000))
  ask(agents, { type: 'stop-allocation', allocation: preempted(agents)[0]!, isKill: true })
  assert.equal(counts(agents, 'low', 'urgent'), [1, 1])
  agents.advance(300 * second)
  assert.equal(counts(agents, 'low', 'urgent'), [0, 2])
})

preemption('the room that is being made for a job goes to a more urgent one', () => {
  for (const members of ['a', 'abc']) {
    const agents = start(members)
    const onA = { constraints: [{ attribute: 'node.name', operator: '=', value: 'a' }] }
    turnOn(agents)
    submit(agents, { ...batch('low', 1, 10, 2000), ...onA })
    submit(agents, job('middle', 1, { priority: 60, ...onA }, 3000))
    submit(agents, job('high', 1, { ...urgent, ...onA }, 1600), 2 * stopMs)
    assert.equal(counts(agents, 'high', 'middle'), [1, 0], members)
  }
})

preemption('no room is kept for a job that is deleted, and no plan stops its own job', () => {
  const agents = start('a')
  turnOn(agents)
  submit(agents, batch('low', 1, 10, 2000))
  submit(agents, job('web', 1, urgent, 3900), second)
  ask(agents, { type: 'delete-job', job: 'web', ifMatch: null, copies: null })
  submit(agents, batch('next', 5, 20, 500), 6 * second)
  assert.equal(counts(agents, 'low', 'next'), [1, 4])
  const { slots } = agents
    .core('a')
    .view()
    .plan(batch('next', 9, 99, 500), null) as PlanView
  assert.not(slots.some(({ preempts }) => preempts?.some((each) => each.job === 'next')))
})

preemption('a whole GPU is made of the shares that lie on one', () => {
  const agents = new Agents()
  agents.start('a', { gpu: 2 })
  agents.advance(8 * second)
  turnOn(agents)
  const wanting = (spec: ReturnType<typeof job>, resources: object) => ({
    ...spec,
    tasks: [{ ...spec.tasks[0], resources }],
  })
  const low = job('low', 8, { priority: 10, update: { minHealthy: 4 } })
  submit(agents, wanting(low, { gpuShare: 250 }))
  // The youngest instances lie on both GPUs then.
  for (const slot of [0, 7]) {
    const allocation = running(agents, 'low').find(({ id }) => id.startsWith(`low.${slot}.`))!.id
    ask(agents, { type: 'stop-allocation', allocation })
    agents.advance(stopMs + second)
  }
  submit(agents, wanting(job('web', 1, urgent), { gpu: 1 }), 2 * stopMs)
  assert.equal(counts(agents, 'web', 'low'), [1, 4])
})

preemption('a system job gets its room on a new node, and keeps it if it cannot grow', () => {
  const agents = start('ab')
  submit(agents, job('logs', 1, { type: 'system' }))
  submit(agents, batch('low', 20, 10))
  agents.start('c')
  agents.advance(15 * second)
  assert.equal(counts(agents, 'logs', 'low'), [3, 9])
  submit(agents, job('logs', 1, { type: 'system' }, 1500), 3 * stopMs)
  assert.equal(counts(agents, 'logs', 'low'), [3, 9])
})

preemption('one large victim makes room for several slots, also of several jobs', () => {
  const agents = start()
  turnOn(agents)
  submit(agents, batch('low', 3, 10, 4000))
  submit(agents, job('web', 2, urgent), second)
  submit(agents, job('api', 2, urgent), stopMs + second)
  assert.equal(counts(agents, 'low', 'web', 'api'), [2, 2, 2])
})

preemption('many jobs at once never take a service below its minHealthy', () => {
  for (const seed of [1, 2, 3]) {
    const agents = start('abcd', seed)
    turnOn(agents)
    submit(agents, job('low', 16, { priority: 10, update: { minHealthy: 13 } }))
    for (const [i, member] of [...'abcdabcd'].entries())
      agents.submit(member, job(`web${i}`, 1, urgent))
    watch(agents, 3 * stopMs, () => assert.ok(running(agents, 'low').length >= 13, `seed ${seed}`))
    assert.equal([agents.tasks().length, ...counts(agents, 'low')], [16, 13])
  }
})

preemption('a claim does not wait for the victim of another claim that was refused', () => {
  for (const seed of [1, 2, 3, 4]) {
    const agents = start('abcd', seed)
    turnOn(agents)
    submit(agents, job('low', 4, { priority: 10, update: { minHealthy: 3 } }, 4000))
    for (const [i, member] of [...'abcdabcd'].entries())
      agents.submit(member, job(`web${i}`, 1, urgent))
    agents.advance(2 * stopMs)
    agents.start('e')
    agents.advance(2 * stopMs)
    assert.equal([agents.tasks().length, ...counts(agents, 'low')], [11, 3], `seed ${seed}`)
  }
})

preemption('a roll-out does not spend what a preemption has spent already', () => {
  const agents = start('a')
  turnOn(agents)
  const low = { priority: 10, update: { minHealthy: 3, order: 'stop-first' } }
  submit(agents, job('low', 4, low), 15 * second)
  submit(agents, job('web', 1, urgent), stopMs + second)
  agents.submit('a', job('low', 4, low, 999))
  watch(agents, 2 * stopMs, () => assert.equal(counts(agents, 'low', 'web'), [3, 1]))
})

preemption('these are never stopped, or stop nothing', () => {
  const cases = [
    [job('low', 4, { priority: 10 }), urgent],
    [{ ...batch('low', 4, 10), restart: { attempts: 0 } }, urgent],
    [{ ...batch('low', 4, 10), update: { minHealthy: '100%' } }, urgent],
    [job('low', 1, { type: 'system', priority: 10 }, 4000), urgent],
    [batch('low', 4, 90), urgent],
    [batch('low', 4, 10), { ...urgent, preempt: false }],
    [
      batch('low', 4, 10),
      { ...urgent, constraints: [{ attribute: 'label.no', operator: '=', value: 'x' }] },
    ],
  ] as const
  for (const [i, [low, more]] of cases.entries()) {
    const agents = start('a')
    turnOn(agents)
    submit(agents, low)
    submit(agents, job('web', 1, more), 6 * second)
    assert.equal(preempted(agents), [], JSON.stringify([low, more]))
    const { note = '', slots } = agents.core('a').view().why('web')!
    assert.equal([slots[0]!.state, note.includes('minHealthy')], ['waiting', i < 3])
  }
})

preemption('a batch uses up no attempt, however often it gives way', () => {
  const agents = start('a')
  turnOn(agents)
  submit(agents, { ...batch('low', 1, 10, 4000), restart: { attempts: 1, delay: '1m' } })
  for (const id of ['one', 'two', 'three']) {
    submit(agents, batch(id, 1, 90), stopMs + second)
    assert.equal(counts(agents, 'low', id), [0, 1])
    finish(agents, id, 1)
  }
  finish(agents, 'low', 1)
  assert.is(agents.core('a').view().job('low')!.state, 'complete')
})

preemption('the room of a victim goes to nobody else while another one is still stopping', () => {
  const agents = start('ab')
  turnOn(agents)
  submit(agents, batch('low', 20, 10))
  submit(agents, job('web', 1, urgent, 3000), second)
  const [first] = preempted(agents)
  agents.exit(agents.core('a').view().allocation(first!)!.member, first!, 143)
  agents.advance(stopMs)
  assert.equal([...counts(agents, 'low', 'web'), preempted(agents).length], [5, 1, 3])
})

preemption('a later claim on a node does not take what an earlier one waits for', () => {
  const agents = start('a')
  turnOn(agents)
  submit(agents, batch('low', 4, 10))
  submit(agents, job('large', 1, urgent, 2000), second)
  const [first] = preempted(agents)
  submit(agents, job('small', 1, urgent), second)
  agents.exit('a', first!, 143)
  agents.advance(stopMs - 1500)
  assert.equal(counts(agents, 'large', 'small'), [1, 0])
  agents.advance(second)
  assert.equal([...counts(agents, 'small'), preempted(agents).length], [1, 3])
})

preemption('no victim stops for a GPU that the share of an earlier claim could still take', () => {
  const agents = new Agents()
  agents.start('a', { gpu: 2 })
  agents.advance(8 * second)
  turnOn(agents)
  const ask = (id: string, priority: number, resources: object) => {
    const spec = batch(id, 1, priority)
    submit(agents, { ...spec, tasks: [{ ...spec.tasks[0], resources }] }, second)
  }
  ask('stays', 90, { gpuShare: 500 })
  ask('shared', 20, { gpuShare: 600 })
  ask('wide', 10, { cpu: 3500 })
  ask('part', 90, { gpuShare: 300, cpu: 1000 })
  ask('whole', 90, { gpu: 1 })
  agents.advance(2 * stopMs)
  assert.equal(counts(agents, 'part', 'whole', 'shared'), [1, 0, 1])
  assert.is(preempted(agents).length, 1)
})

preemption('the slot gets its room although its steward or its host dies meanwhile', () => {
  for (const dead of 'abc') {
    const agents = start()
    turnOn(agents)
    submit(agents, batch('low', 12, 10))
    submit(agents, job('web', 1, urgent), second)
    agents.powerOff(dead)
    agents.advance(3 * stopMs)
    assert.equal(counts(agents, 'low', 'web'), [7, 1], dead)
  }
})

preemption('a job that is deleted meanwhile gives the room back', () => {
  const agents = start('ab')
  turnOn(agents)
  submit(agents, batch('low', 8, 10))
  submit(agents, job('web', 2, urgent), second)
  ask(agents, { type: 'delete-job', job: 'web', ifMatch: null, copies: null })
  agents.advance(stopMs + 2 * second)
  assert.equal(counts(agents, 'low', 'web'), [8, 0])
})

preemption(
  'without preemption, room that comes free goes by priority, whoever the stewards are',
  () => {
    const agents = start('abcd')
    submit(agents, batch('first', 16))
    const waiting = [10, 20, 30, 40, 60, 70].map((priority) => batch(`p${priority}`, 1, priority))
    for (const spec of waiting) submit(agents, spec, 100)
    assert.ok(new Set(waiting.map(({ id }) => agents.core('a').view().stewardOf(id))).size > 1)
    agents.advance(second)
    for (const _ of waiting) finish(agents, 'first', 1)
    assert.equal(
      agents.starts.slice(16).map(({ slot }) => slot),
      waiting.map(({ id }) => `${id}.0`).reverse(),
    )
  },
)

preemption.run()
