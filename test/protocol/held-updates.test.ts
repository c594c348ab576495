/** `update.manual` and `update.partition` keep instances on their version. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { good, minute, Service } from './worlds/service.ts'

const held = suite('held updates')

function runningOf(service: Service, job = 'web') {
  const all = service.agents.core('a').view().allocations({ job })
  return all.filter(({ state }) => state === 'running').sort((a, b) => a.body.slot - b.body.slot)
}

/** The version of each instance, in the order of their slots. */
function versionsOf(service: Service, job = 'web'): string {
  const commands = new Map(service.agents.starts.map((each) => [each.allocation, each.command]))
  return runningOf(service, job)
    .map(({ body }) => commands.get(body.id)!.at(-1))
    .join('')
}

function stop(service: Service, allocation: string): void {
  service.agents.ask('a', { type: 'stop-allocation', allocation, isKill: false })
  service.advance(minute)
}

function drain(service: Service, member: string): void {
  service.agents.ask('a', { type: 'drain-node', member, draining: true, copies: null })
  service.advance(minute)
}

held(
  'with `manual`, an instance gets the newest version only when it is stopped or has to move',
  () => {
    const manual = { manual: true, progressDeadline: '30s' }
    const service = new Service(manual, 3)
    service.submit(good('2'), manual, 3)
    service.advance(minute)
    assert.equal([versionsOf(service), service.state], ['111', 'paused'])
    assert.is(service.job.deployment!.cause!.code, 'rollout-waiting')
    const plan = service.agents.core('a').view().plan(service.job.spec, null)
    assert.equal('slots' in plan && plan.slots.map(({ action }) => action), [
      'keep',
      'keep',
      'keep',
    ])
    stop(service, runningOf(service)[1]!.body.id)
    service.submit(good('3'), manual, 3)
    service.advance(minute)
    assert.is(versionsOf(service), '121')
    const { member } = runningOf(service)[1]!
    const moved = runningOf(service).map((each, i) => (each.member === member ? '3' : '121'[i]))
    drain(service, member)
    assert.is(versionsOf(service), moved.join(''))
    service.agents.ask('a', { type: 'restart-job', job: 'web', ifMatch: null, copies: null })
    service.advance(2 * minute)
    assert.equal([versionsOf(service), service.state], ['333', 'successful'])
  },
)

held(
  'with `partition`, the lower instances keep the last healthy version, also when replaced',
  () => {
    const service = new Service({}, 4)
    service.submit(good('2'), { partition: 2, progressDeadline: '30s' }, 4)
    service.advance(2 * minute)
    assert.equal([versionsOf(service), service.state, service.fewest], ['1122', 'paused', 4])
    const started = service.agents.starts.length
    for (const slot of [0, 3]) stop(service, runningOf(service)[slot]!.body.id)
    assert.equal([versionsOf(service), service.agents.starts.length - started], ['1122', 2])
    const { member } = runningOf(service)[1]!
    drain(service, member)
    assert.is(versionsOf(service), '1122')
    assert.not.ok(runningOf(service).some((each) => each.member === member))
    service.submit(good('3'), { partition: 3 }, 4)
    service.advance(minute)
    assert.is(versionsOf(service), '1123')
    service.submit(good('3'), {}, 4)
    service.advance(2 * minute)
    assert.equal([versionsOf(service), service.state], ['3333', 'successful'])
  },
)

held('a drain starts nothing beside a held instance of a singleton version', () => {
  const service = new Service({}, 1)
  const tasks = [{ name: 'main', ...good('2') }]
  service.agents.submit('a', { id: 'web', count: 1, singleton: true, tasks })
  service.advance(2 * minute)
  service.submit(good('3'), { partition: 1 }, 1)
  service.advance(minute)
  const ids = () =>
    service.agents
      .core('a')
      .view()
      .allocations({ job: 'web' })
      .map(({ body }) => body.id)
  const before = ids()
  const { member } = runningOf(service)[0]!
  drain(service, member)
  assert.equal([versionsOf(service), ids()], ['2', before])
  service.submit(good('3'), {}, 1)
  service.advance(2 * minute)
  assert.is(versionsOf(service), '3')
  assert.is.not(runningOf(service)[0]!.member, member)
})

held('a system job with `manual` changes only where its instance is stopped', () => {
  const service = new Service({}, 1)
  for (const version of ['1', '2']) {
    const tasks = [{ name: 'main', ...good(version) }]
    service.agents.submit('a', { id: 'logs', type: 'system', update: { manual: true }, tasks })
    service.advance(minute)
  }
  assert.is(versionsOf(service, 'logs'), '1111')
  stop(service, runningOf(service, 'logs')[0]!.body.id)
  assert.equal([...versionsOf(service, 'logs')].sort(), ['1', '1', '1', '2'])
})

held('a restart replaces each instance below the partition once, with its own version', () => {
  const service = new Service({}, 4)
  service.submit(good('2'), { partition: 2 }, 4)
  service.advance(2 * minute)
  const before = runningOf(service).map(({ body }) => body.id)
  const started = service.agents.starts.length
  service.agents.ask('a', { type: 'restart-job', job: 'web', ifMatch: null, copies: null })
  service.advance(3 * minute)
  assert.equal([versionsOf(service), service.agents.starts.length - started], ['1122', 4])
  assert.not.ok(runningOf(service).some(({ body }) => before.includes(body.id)))
})

held('a restarted agent still knows a version that has left the history', () => {
  const manual = { manual: true }
  const service = new Service(manual, 1)
  service.submit(good('2'), manual, 1)
  stop(service, runningOf(service)[0]!.body.id)
  const [{ member, body }] = runningOf(service)
  for (let version = 3; version < 15; version++) {
    service.submit(good(String(version)), manual, 1)
    service.advance(1000)
  }
  service.agents.kill(member)
  service.agents.start(member)
  service.advance(minute)
  const started = service.agents.starts.length
  service.agents.exit(member, body.id, 1)
  service.advance(minute)
  const restarts = service.agents.starts.slice(started).map(({ allocation }) => allocation)
  assert.equal([restarts, versionsOf(service)], [[body.id], '2'])
  const pinned = () => service.agents.journalKeys(member).filter((key) => key.startsWith('pinned'))
  assert.is(pinned().length, 1)
  stop(service, body.id)
  assert.equal(pinned(), [])
})

held.run()
