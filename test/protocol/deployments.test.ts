import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { bad, good, minute, Service, second } from './worlds/service.ts'

const deployments = suite('protocol deployments')

deployments(
  'a good version replaces the one before, and no slot is without a healthy instance',
  () => {
    const service = new Service()
    service.submit(good('2'))
    service.advance(second)
    assert.is(service.state, 'running')
    service.advance(2 * minute)
    assert.is(service.state, 'successful')
    assert.equal(service.running, ['2', '2', '2', '2', '2'])
    assert.is(service.fewest, 5)
  },
)

deployments('a version that fails is reverted by itself, and says why', () => {
  const service = new Service()
  service.submit(bad)
  service.advance(3 * minute)
  assert.is(service.state, 'reverted')
  assert.match(service.job.deployment!.reason!, /instance 0 failed 2 times: main: exited with 7/)
  assert.equal(service.running, ['1', '1', '1', '1', '1'])
  assert.is(service.fewest, 5)
  const { version, spec, activeSpec } = service.job
  const plan = service.agents.core('d').view().plan(activeSpec, null)
  assert.ok('slots' in plan)
  assert.equal([plan.takenBack, plan.from!.spec], [version, activeSpec], 'compared with what runs')
  assert.not.equal(spec, activeSpec)
  service.submit(bad)
  service.advance(second)
  assert.is(service.state, 'running', 'whoever submits it again wants it to be tried again')
})

deployments(
  'a version for which the old instance had to stop is reverted after one failure',
  () => {
    const withoutRoom = { update: { minHealthy: 3 }, resources: { memory: 5000 } }
    const alone = { update: { order: 'stop-first' }, resources: {} }
    for (const { update, resources } of [alone, withoutRoom]) {
      const service = new Service(update, 4)
      service.submit({ ...good('2'), resources }, update, 4)
      service.advance(minute)
      assert.is(service.state, 'successful')
      service.submit({ ...bad, resources }, update, 4)
      service.advance(40 * second)
      assert.is(service.state, 'reverted')
      assert.is(service.job.deployment!.reason, 'instance 0 failed: main: exited with 7')
      assert.equal(service.running, ['2', '2', '2', '2'])
    }
  },
)

deployments('without autoRevert a version that fails stays, and nothing more is done', () => {
  const service = new Service()
  service.submit(bad, { autoRevert: false })
  service.advance(3 * minute)
  const starts = service.agents.starts.length
  service.advance(5 * minute)
  assert.is(service.state, 'failed')
  assert.is(service.agents.starts.length, starts)
  assert.equal(service.running, ['1', '1', '1', '1', '1'])
})

deployments('a paused roll-out stands still until it is resumed', () => {
  const service = new Service()
  const pause = { type: 'pause-job', job: 'web', ifMatch: null, copies: null } as const
  service.submit(good('2'))
  service.advance(15 * second)
  service.agents.ask('b', { ...pause, paused: true })
  service.advance(30 * minute)
  assert.is(service.state, 'paused')
  const { length } = service.running.filter((version) => version === '2')
  assert.ok(length >= 1 && length < 5, `${length} of the new version`)
  const plan = service.agents.core('d').view().plan(service.job.spec, null)
  assert.ok('slots' in plan)
  const waits = new Set(plan.slots.map(({ waitsFor }) => waitsFor))
  const paused = 'the rollout is paused; `starling resume web` continues it'
  assert.equal(
    [...waits].sort(),
    [paused, undefined],
    'whoever submits it again hears why it waits',
  )
  assert.not(plan.endsPause)
  const other = service.agents
    .core('d')
    .view()
    .plan({ ...service.job.spec, priority: 9 }, null)
  assert.ok('slots' in other && other.endsPause)
  service.agents.ask('c', { ...pause, paused: false })
  service.advance(2 * minute)
  assert.is(service.state, 'successful')
})

deployments('a paused restart does not hold up a drain', () => {
  const service = new Service()
  const { agents } = service
  const about = { job: 'web', ifMatch: null, copies: null }
  const isOld = (allocation: string) =>
    !agents.starts.slice(5).some((each) => each.allocation === allocation)
  const running = () =>
    agents
      .core('a')
      .view()
      .allocations({ job: 'web' })
      .filter(({ state }) => state === 'running')
  service.fewest = 5
  agents.ask('a', { type: 'restart-job', ...about })
  service.advance(second)
  agents.ask('a', { type: 'pause-job', ...about, paused: true })
  service.advance(minute)
  const { member } = running().find(({ body }) => isOld(body.id))!
  agents.ask('a', { type: 'drain-node', member, draining: true, copies: null })
  service.advance(2 * minute)
  assert.not.ok(running().some((each) => each.member === member))
  assert.ok(running().some(({ body }) => isOld(body.id)))
  assert.equal([service.state, service.fewest], ['paused', 5])
})

deployments('new slots of a paused roll-out get the version that has proved itself', () => {
  const service = new Service()
  service.submit(good('2'))
  service.advance(second)
  service.agents.ask('b', {
    type: 'pause-job',
    job: 'web',
    ifMatch: null,
    copies: null,
    paused: true,
  })
  service.advance(minute)
  const before = service.running.filter((version) => version === '2').length
  service.scale(8)
  service.advance(minute)
  assert.is(service.job.healthy, 8)
  assert.is(service.running.filter((version) => version === '2').length, before)
})

deployments('a version that gets no further within the progress deadline has failed', () => {
  const service = new Service()
  const large = { ...good('2'), resources: { cpu: 4001 } }
  service.submit(large, { progressDeadline: '1m' })
  service.advance(50 * second)
  assert.is(service.state, 'running')
  service.advance(30 * second)
  assert.is(service.state, 'reverted')
  assert.match(service.job.deployment!.reason!, /within 1m/)
})

deployments('a restart replaces all instances, one after the other, and nothing else', () => {
  const service = new Service()
  const ids = () =>
    service.agents
      .core('a')
      .view()
      .allocations({ job: 'web' })
      .flatMap(({ state, body }) => (state === 'running' ? [body.id] : []))
  const before = ids()
  service.agents.ask('b', { type: 'restart-job', job: 'web', ifMatch: null, copies: null })
  service.advance(20 * second)
  service.submit(good('1'), { parallel: 2 })
  service.advance(2 * minute)
  assert.is(service.state, 'successful')
  assert.is(ids().length, 5)
  assert.equal(
    ids().filter((id) => before.includes(id)),
    [],
  )
  assert.is(service.fewest, 5)
})

deployments('a roll-back ends a restart that goes no further, and later one leads past it', () => {
  const service = new Service()
  const restart = { type: 'restart-job', job: 'web', ifMatch: null, copies: null } as const
  service.submit(good('2'))
  service.advance(2 * minute)
  const startedBefore = service.agents.starts.length
  service.agents.ask('b', restart)
  service.advance(15 * second)
  assert.is(service.state, 'running')
  const begun = service.agents.starts.length
  service.rollBack()
  service.advance(2 * minute)
  assert.is(service.state, 'successful')
  assert.ok(begun > startedBefore && service.agents.starts.length === begun, 'nothing more starts')

  service.agents.ask('b', restart)
  service.advance(3 * minute)
  assert.is(service.state, 'successful')
  service.rollBack()
  service.advance(2 * minute)
  assert.equal(service.running, ['1', '1', '1', '1', '1'])
})

deployments('the first version is through once all its instances are healthy', () => {
  const service = new Service({}, 1)
  const spec = {
    id: 'db',
    count: 5,
    tasks: [{ name: 'main', ...good('1'), resources: { cpu: 3000 } }],
  }
  service.agents.submit('a', spec)
  service.advance(minute)
  const state = () => service.agents.core('b').view().job('db')!.deployment!.state
  assert.is(state(), 'running', 'one of five fits nowhere')
  service.agents.ask('b', { type: 'scale-job', job: 'db', count: 4, ifMatch: null, copies: null })
  service.advance(minute)
  assert.is(state(), 'successful')
})

deployments('a roll-out without room for one more instance says so while it waits', () => {
  const large = (version: string) => ({ ...good(version), resources: { cpu: 3000 } })
  const service = new Service({}, 1)
  service.submit(large('1'), {}, 4)
  service.advance(2 * minute)
  assert.is(service.job.healthy, 4)
  service.submit(large('2'), {}, 4)
  service.advance(minute)
  for (const member of ['a', 'b', 'c', 'd']) {
    const note = service.agents.core(member).view().why('web')?.note ?? ''
    assert.match(note, /^the rollout is blocked: instance 0 .*cpu: needs 3000, 1000 free/)
  }
})

deployments.run()
