/** Limits and shares of folders in whole clusters, also while they are cut in two. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PlanView } from '../../../../protocol/contract/plan.ts'
import type { Reply } from '../../../../protocol/contract/request.ts'
import {
  ask,
  batch,
  counts,
  finish,
  job,
  preempted,
  running,
  second,
  setQuota,
  start,
  stopMs,
  submit,
  turnOn,
  watch,
} from './scarce.ts'

const quotas = suite('protocol/placement/contention/quotas')

quotas('jobs that come to all agents at once never take a folder over its limit', () => {
  for (const seed of [1, 2, 3]) {
    const agents = start('abcd', seed)
    setQuota(agents, 'shop', { limit: { cpu: 5000 } })
    setQuota(agents, 'shop/eu', { limit: { instances: 2 } })
    for (const [i, member] of [...'abcdabcd'].entries())
      agents.submit(member, batch(`shop/${i % 2 ? 'eu/' : ''}j${i}`, 3))
    const look = () => {
      const [all, inner] = counts(agents, 'shop/', 'shop/eu/')
      assert.ok(all! <= 5 && inner! <= 2, `seed ${seed}: ${all} and ${inner}`)
    }
    for (let round = 0; round < 3; round++) {
      watch(agents, 3 * second, look)
      assert.equal(counts(agents, 'shop/'), [5])
      for (const { id, member } of running(agents, 'shop/').slice(0, 2)) agents.exit(member, id, 0)
    }
  }
})

quotas('only what a node lacks counts as borrowed: idle memory keeps nobody from its CPU', () => {
  const agents = start('a')
  setQuota(agents, 'shop', { share: { cpu: 3000, memory: 1 } })
  setQuota(agents, 'data', { share: { cpu: 1000 } })
  submit(agents, batch('data/train', 4))
  submit(agents, batch('shop/report', 4), 3 * stopMs)
  assert.equal(counts(agents, 'shop/', 'data/'), [3, 1])
})

quotas('a service borrows only as far as its promise lets it give back', () => {
  const agents = start('a')
  setQuota(agents, 'data', { share: { cpu: 1000 } })
  submit(agents, job('data/web', 4))
  assert.equal(counts(agents, 'data/'), [1])
  assert.match(agents.core('a').view().why('data/web')!.note!, /could not give back: lower/)
  submit(agents, job('data/web', 4, { update: { minHealthy: 1 } }), stopMs)
  assert.equal(counts(agents, 'data/'), [4])
  submit(agents, job('shop/web', 4), 3 * stopMs)
  assert.equal(counts(agents, 'data/', 'shop/'), [1, 3])
})

quotas('with a default, a folder without a quota borrows, too', () => {
  const agents = start('a')
  setQuota(agents, 'shop', { share: { cpu: 3000 } })
  submit(agents, batch('new/train', 4))
  submit(agents, batch('shop/report', 3), 2 * stopMs)
  assert.equal(counts(agents, 'shop/', 'new/'), [0, 4])
  assert.not(setQuota(agents, 'default', { limit: { cpu: 1 } }).ok)
  setQuota(agents, 'default', { weight: 1 })
  agents.advance(2 * stopMs)
  assert.equal(counts(agents, 'shop/', 'new/'), [3, 1])
})

quotas('a task cannot get around a limit by asking for nothing, or for the first place', () => {
  const agents = start('a')
  setQuota(agents, 'shop', { limit: { cpu: 1000, memory: 512 } })
  const table: [resources: object, limits: object | undefined, refusal: RegExp | undefined][] = [
    [{ cpu: 0 }, undefined, /limits CPU, and the task main requests none/],
    [{ memory: 0 }, undefined, /limits memory, and the task main requests none/],
    [{ cpu: 10, latency: 'sensitive' }, undefined, /give it limits.cpu: 10/],
    [{ cpu: 10, latency: 'sensitive' }, { cpu: 10 }, undefined],
  ]
  for (const [resources, limits, refusal] of table) {
    const web = job('shop/web', 1)
    submit(agents, { ...web, tasks: [{ ...web.tasks[0], resources, limits }] })
    const { reply } = agents.replies.at(-1)!
    assert.is(reply.ok, refusal === undefined)
    if (refusal !== undefined) assert.match(JSON.stringify(reply), refusal)
  }
})

quotas('a limit holds while nodes take long to make room', () => {
  const agents = start()
  turnOn(agents)
  setQuota(agents, 'shop', { limit: { instances: 2 } })
  submit(agents, batch('low', 12, 10))
  for (const [i, member] of [...'abcabc'].entries()) agents.submit(member, job(`shop/j${i}`, 1))
  agents.advance(3 * stopMs)
  assert.equal(counts(agents, 'shop/', 'low'), [2, 10])
})

quotas(
  'plan and why name the limit; a higher one lets the job go on, and a lower one stops nothing',
  () => {
    const agents = start()
    setQuota(agents, 'shop', { limit: { cpu: 2000 } })
    const reason = 'quota: shop would be over its limit of cpu 2000'
    const view = () => agents.core('b').view()
    const plan = view().plan(job('shop/web', 3), null) as PlanView
    assert.equal(
      plan.slots.map(({ waitsFor }) => waitsFor),
      [undefined, undefined, reason],
    )
    submit(agents, job('shop/web', 3))
    assert.equal(
      [view().why('shop/web')!.note, view().quotas().quotas[0]!.used.cpu],
      [reason, 2000],
    )
    setQuota(agents, 'shop', { limit: { cpu: 3000 } })
    assert.equal(counts(agents, 'shop/'), [3])
    setQuota(agents, 'shop', { limit: { cpu: 1000 } })
    agents.advance(2 * stopMs)
    assert.equal(counts(agents, 'shop/'), [3])
  },
)

quotas(
  'a folder at its limit rolls out and survives a loss, and no waiting job takes the place',
  () => {
    const agents = start()
    setQuota(agents, 'shop', { limit: { cpu: 2000 } })
    const update = { order: 'stop-first', minHealthyTime: '1s' }
    submit(agents, job('shop/web', 2, { update }))
    submit(agents, batch('shop/other', 1))
    submit(agents, job('shop/web', 2, { update }, 999), 3 * stopMs)
    assert.is(agents.core('a').view().job('shop/web')!.proven, 2)
    agents.powerOff(running(agents, 'shop/web')[0]!.member)
    agents.advance(10 * second)
    assert.equal(counts(agents, 'shop/web', 'shop/other'), [2, 0])
  },
)

quotas('an instance is not stopped for a version that the limit has no room for', () => {
  const agents = start('a')
  setQuota(agents, 'shop', { limit: { cpu: 2000 } })
  const update = { order: 'stop-first' }
  submit(agents, job('shop/web', 2, { update }), 15 * second)
  agents.submit('a', job('shop/web', 2, { update }, 1500))
  watch(agents, 2 * stopMs, () => assert.equal(counts(agents, 'shop/'), [2]))
  assert.match(agents.core('a').view().why('shop/web')!.note!, /^quota: shop/)
})

quotas('a larger instance that has ended does not count for a slot that runs a smaller one', () => {
  const agents = start('a')
  setQuota(agents, 'shop', { limit: { cpu: 2000 } })
  submit(agents, job('shop/web', 1, {}, 500), 15 * second)
  const [small] = running(agents, 'shop/web')
  submit(agents, job('shop/web', 1, {}, 1500))
  assert.equal(counts(agents, 'shop/web'), [2])
  submit(agents, job('shop/web', 1, {}, 500), 2 * stopMs)
  assert.equal(running(agents, 'shop/web'), [small])
  submit(agents, job('shop/other', 1, {}, 1500))
  assert.equal(counts(agents, 'shop/other'), [1])
})

quotas('a slot does not get back a larger place that another job has taken', () => {
  const agents = start('a')
  setQuota(agents, 'shop', { limit: { cpu: 2000 } })
  const fields = { restart: { attempts: 0 }, update: { keepsTrying: true } }
  const web = (cpu: number) => job('shop/web', 1, fields, cpu)
  submit(agents, web(500), 15 * second)
  submit(agents, web(1500))
  submit(agents, web(500), 2 * stopMs)
  submit(agents, job('shop/other', 1, {}, 1500))
  submit(agents, web(1500))
  assert.equal(counts(agents, 'shop/web', 'shop/other'), [1, 1])
  const [small] = running(agents, 'shop/web')
  agents.exit(small!.member, small!.id, 1)
  const used = () => agents.core('a').view().quotas().quotas[0]!.used.cpu
  watch(agents, 2 * stopMs, () => assert.is(used(), 2000))
  assert.equal(counts(agents, 'shop/web', 'shop/other'), [0, 1])
})

quotas('empty slots that have outgrown their places do not keep each other waiting', () => {
  const agents = start('abc')
  setQuota(agents, 'shop', { limit: { cpu: 3000 } })
  submit(agents, job('shop/web', 3))
  submit(agents, job('shop/web', 3, {}, 1400))
  submit(agents, job('shop/other', 1))
  for (const member of 'abc') agents.tell(member, { type: 'leave-requested', keepTasks: false })
  agents.advance(3 * stopMs)
  assert.equal(counts(agents, 'shop/'), [0])
  for (const member of 'abc') agents.start(member)
  watch(agents, 3 * stopMs, () => assert.ok(counts(agents, 'shop/')[0]! <= 2))
  assert.equal(counts(agents, 'shop/web', 'shop/other'), [2, 0])
})

/** Otherwise a slot keeps the size of its proven version during a roll-out. */
function giveUpPlaces(agents, id: string): void {
  ask(agents, { type: 'scale-job', job: id, count: 0, ifMatch: null, copies: null })
  agents.advance(2 * stopMs)
}

quotas('a lost slot gets the new version if the proven one no longer fits the limit', () => {
  const agents = start('abc')
  setQuota(agents, 'shop', { limit: { cpu: 1500 } })
  submit(agents, job('shop/web', 1))
  agents.advance(15_000)
  giveUpPlaces(agents, 'shop/web')
  submit(agents, job('shop/web', 1, { update: { minHealthyTime: '5m', order: 'stop-first' } }, 400))
  agents.advance(2 * stopMs)
  submit(agents, job('shop/other', 1))
  assert.equal(counts(agents, 'shop/web', 'shop/other'), [1, 1])
  const host = agents
    .tasks()
    .find((task) => task.includes('web'))!
    .split('@')[1]!
  agents.tell(host, { type: 'leave-requested', keepTasks: false })
  agents.advance(4 * stopMs)
  assert.equal(counts(agents, 'shop/web', 'shop/other'), [1, 1])
})

quotas('why names the limit that keeps the proven version out of a lost slot', () => {
  const agents = start('ab')
  setQuota(agents, 'shop', { limit: { cpu: 2000 } })
  submit(agents, job('shop/web', 1, {}, 1000), 15 * second)
  giveUpPlaces(agents, 'shop/web')
  const update = { minHealthyTime: '5m', order: 'stop-first', autoRevert: false }
  submit(agents, job('shop/web', 1, { update }, 400), 2 * stopMs)
  submit(agents, job('shop/other', 1, {}, 1500))
  assert.equal(counts(agents, 'shop/web', 'shop/other'), [1, 1])
  for (let crashes = 0; crashes < 10; crashes++) {
    for (const { id, member } of running(agents, 'shop/web')) agents.exit(member, id, 1)
    agents.advance(5 * second)
  }
  assert.is(agents.core('a').view().job('shop/web')!.deployment!.state, 'failed')
  assert.equal(counts(agents, 'shop/web'), [0])
  const [slot] = agents.core('a').view().why('shop/web')!.slots
  assert.is(slot!.reason, 'quota: shop would be over its limit of cpu 2000')
})

quotas('quota that comes free goes by priority', () => {
  const agents = start('abcd')
  setQuota(agents, 'shop', { limit: { instances: 1 } })
  const priorities = [50, 10, 20, 30, 40, 60]
  for (const priority of priorities) submit(agents, batch(`shop/p${priority}`, 1, priority), second)
  for (const _ of priorities) finish(agents, 'shop/', 1)
  assert.equal(
    agents.starts.map(({ slot }) => Number(/\d\d/.exec(slot))),
    [50, 60, 40, 30, 20, 10],
  )
})

quotas(
  'each side of a cut can use what was left; afterwards nothing is stopped, and nothing added',
  () => {
    const agents = start('abcd')
    setQuota(agents, 'shop', { limit: { instances: 3 } })
    submit(agents, batch('shop/before', 1))
    agents.network.partition(['a', 'b'], ['c', 'd'])
    agents.advance(20 * second)
    agents.submit('a', batch('shop/left', 4))
    agents.submit('c', batch('shop/right', 4))
    agents.advance(5 * second)
    assert.equal(counts(agents, 'shop/left', 'shop/right'), [2, 2])
    agents.network.healAll()
    agents.advance(40 * second)
    assert.equal(counts(agents, 'shop/before', 'shop/left', 'shop/right'), [1, 2, 2])
    finish(agents, 'shop/left', 2)
    assert.equal(counts(agents, 'shop/'), [3])
  },
)

quotas(
  'borrowed room goes back to whoever needs it, down to the share, whatever the priorities',
  () => {
    const agents = start()
    turnOn(agents)
    setQuota(agents, 'data', { share: { cpu: 4000 } })
    submit(agents, batch('data/train', 20, 100))
    assert.ok(agents.core('b').view().quotas().quotas[0]!.isBorrowing)
    submit(agents, batch('report', 20, 1), 4 * stopMs)
    assert.equal([...counts(agents, 'data/', 'report'), preempted(agents).length], [4, 8, 8])
  },
)

quotas('folders borrow in proportion to their weights, and then leave each other alone', () => {
  const agents = start()
  setQuota(agents, 'one', { weight: 1 })
  setQuota(agents, 'two', { weight: 2 })
  submit(agents, batch('one/work', 40))
  submit(agents, batch('two/work', 40), 4 * stopMs)
  assert.equal([...counts(agents, 'one/', 'two/'), agents.starts.length], [4, 8, 20])
  for (const folder of ['one/', 'two/', 'two/', 'one/']) finish(agents, folder, 1)
  assert.equal([...counts(agents, 'one/', 'two/'), agents.starts.length], [4, 8, 24])
})

quotas('a priority counts only as far as the folder may have it', () => {
  const agents = start('a')
  turnOn(agents)
  setQuota(agents, 'lab', { maxPriority: 30 })
  submit(agents, batch('low', 4, 30))
  submit(agents, job('lab/pushy', 1, { priority: 100 }), 6 * second)
  assert.equal(preempted(agents), [])
})

quotas('system jobs share a limit with other jobs, and keep their places in an update', () => {
  for (const seed of [1, 2, 3]) {
    const agents = start('abcd', seed)
    for (const member of 'abcd') {
      const node = { ...agents.core(member).view().node(member).body, hasNeighbours: true }
      agents.tell(member, { type: 'node-changed', node })
    }
    setQuota(agents, 'shop', { limit: { instances: 3 } })
    const stayWithin = (ms) => watch(agents, ms, () => assert.ok(counts(agents, 'shop/')[0] <= 3))
    agents.submit('b', job('shop/logs', 1, { type: 'system' }))
    stayWithin(10 * second)
    const before = running(agents, 'shop/logs')
    assert.is(before.length, 3)
    assert.is(agents.core('c').view().why('shop/logs').cause.code, 'quota-exceeded')
    agents.submit('c', job('shop/web', 2))
    agents.submit('b', job('shop/logs', 1, { type: 'system' }, 900))
    stayWithin(90 * second)
    assert.equal(counts(agents, 'shop/logs', 'shop/web'), [3, 0])
    assert.not(running(agents, 'shop/logs').some(({ id }) => before.some((old) => old.id === id)))
    setQuota(agents, 'shop', { limit: { instances: 6 } })
    agents.advance(30 * second)
    assert.equal(counts(agents, 'shop/logs', 'shop/web'), [4, 2])
  }
})

quotas('what cannot hold is refused', () => {
  const agents = start('a')
  const detailOf = (reply: Reply) => (reply.ok ? 'taken' : reply.problem.detail)
  const submitted = (spec: object) =>
    detailOf(ask(agents, { type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: null }))
  agents.tell('a', {
    type: 'node-changed',
    node: { ...agents.core('a').view().node('a')!.body!, hasNeighbours: false },
  })
  assert.is(submitted(job('ops/logs', 1, { type: 'system' })), 'taken')
  assert.match(detailOf(setQuota(agents, 'ops', { limit: { cpu: 1 } })), /system job ops\/logs/)
  assert.match(detailOf(setQuota(agents, 'shop', {})), /needs one of/)
  assert.match(detailOf(setQuota(agents, 'shop', { limit: { cores: 1 } })), /not valid/)
  assert.match(detailOf(setQuota(agents, 'Shop', { weight: 1 })), /no folder can be called/)
  assert.match(detailOf(setQuota(agents, 'shop', null)), /has no quota/)
  setQuota(agents, 'shop', { limit: { cpu: 500 } })
  assert.match(submitted(job('shop/eu/big', 1)), /more than the quota of shop allows \(cpu 500\)/)
  assert.match(
    submitted(job('shop/logs', 1, { type: 'system' }, 1)),
    /system job shop\/logs: upgrade a first/,
  )
  const { hasQuotas: _, ...older } = agents.core('a').view().node('a')!.body!
  agents.tell('a', { type: 'node-changed', node: older })
  assert.match(detailOf(setQuota(agents, 'lab', { weight: 1 })), /upgrade a first/)
})

quotas.run()
