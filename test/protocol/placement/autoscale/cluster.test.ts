/** Autoscaling in whole clusters. The test plays the agents that measure. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { JobLoad } from '../../../../protocol/placement/state/message.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

const scaling = suite('protocol/placement/autoscale/cluster')
const second = 1000
const usual = { min: 1, max: 10, requests: 100, cooldown: '10s' }

function web(autoscale: object | undefined, more: object = {}, seconds = '1000') {
  const task = { name: 'main', process: { command: ['sleep', seconds] }, ports: [{ name: 'http' }] }
  const services = [{ name: 'web', port: 'http' }]
  return {
    id: 'web',
    autoscale,
    tasks: [task],
    services,
    update: { minHealthyTime: '1s' },
    ...more,
  }
}

function cluster(job: { [field: string]: unknown }, startMs?: number) {
  const agents = new Agents(startMs === undefined ? {} : { startMs })
  for (const member of ['a', 'b', 'c']) agents.start(member)
  agents.advance(5 * second)
  agents.submit('a', job)
  agents.advance(2 * second)
  const steward = agents.core('a').view().stewardOf('web')!
  const [other, third] = agents.members().filter((each) => each !== steward) as [string, string]
  const view = (member = other) => agents.core(member).view()
  /** Returns each count that the job has had meanwhile. */
  const load = (seconds: number, given: Omit<JobLoad, 'job'> | undefined, at = other) => {
    const counts = [view(at).job('web')!.count]
    for (let i = 0; i < seconds; i++) {
      if (given && i % 2 === 0)
        agents.tell(at, { type: 'load-measured', loads: [{ job: 'web', ...given }] })
      agents.advance(second)
      const { count } = view(at).job('web')!
      if (count !== counts.at(-1)) counts.push(count)
    }
    return counts
  }
  return { agents, steward, other, third, view, load }
}

const rate = (requests: number) => ({ requests: 1000 * requests })

scaling('the count follows the load, and no key that people write is touched', () => {
  const { agents, view, load } = cluster(web(usual, { count: 2 }))
  const { revision } = view().job('web')!
  assert.equal(load(8, rate(750)), [2, 8])
  assert.is(agents.running('web').length, 8)
  assert.match(view().autoscale('web')!.last!.reason, '750 requests per second')
  assert.equal(load(30, rate(5000)), [8, 10])
  assert.equal(load(8, rate(10)), [10], 'the cooldown is not over')
  assert.equal(load(8, rate(10)), [10, 1])
  assert.is(agents.running('web').length, 1)
  assert.is(view().job('web')!.revision, revision)
  assert.is(view().record(kinds.count.key('web')), undefined)
})

scaling('a load that wavers, and a short peak, write nothing', () => {
  const { view, load } = cluster(web(usual))
  load(20, rate(500))
  const digest = view().digest()
  for (const requests of [540, 460, 900, 500, 100, 100, 545, 455]) load(2, rate(requests))
  assert.is(view().digest(), digest)
})

scaling('count is only the first value, and stays as it is when autoscale ends', () => {
  const { agents, view, load } = cluster(web(undefined))
  agents.ask('a', { type: 'scale-job', job: 'web', count: 2, ifMatch: null, copies: null })
  agents.submit('a', web(usual))
  agents.advance(second)
  assert.equal(load(8, rate(600)), [2, 6])
  agents.submit('a', web(usual, { count: 3, labels: { edited: 'yes' } }))
  agents.ask('a', { type: 'scale-job', job: 'web', count: 4, ifMatch: null, copies: null })
  assert.equal(load(4, rate(600)), [6])
  assert.match(JSON.stringify(agents.replies), 'starling autoscale web')
  agents.submit('a', web({ ...usual, max: 5 }))
  assert.equal(load(4, rate(600)).at(-1), 5)
  agents.submit('a', web(undefined))
  assert.equal(load(30, undefined), [5])
  agents.submit('a', web(usual, { count: 2 }))
  agents.advance(second)
  assert.is(view().job('web')!.count, 2, 'what was found earlier is over')
})

scaling('a job wakes up with the version that is promoted, and when autoscale ends', () => {
  const policy = { ...usual, min: 0, cooldown: '2s' }
  const canary = { update: { minHealthyTime: '1s', canary: 1 } }
  const { agents, view, load } = cluster(web(policy, canary))
  load(6, rate(50))
  agents.submit('a', web(policy, canary, '2000'))
  load(6, rate(50))
  assert.is(load(30, undefined).at(-1), 0)
  load(10, rate(50))
  assert.is(agents.running('web').length, 2, 'the canary is not alone')
  assert.is(load(30, undefined).at(-1), 0)
  agents.submit('a', web(undefined))
  agents.advance(second)
  assert.is(view().job('web')!.count, 1)
})

scaling('a policy without a target is refused', () => {
  const { agents } = cluster(web(undefined))
  agents.submit('a', web({ min: 1, max: 8 }))
  agents.advance(second)
  assert.match(JSON.stringify(agents.replies.at(-1)), 'needs a target')
})

scaling('a new steward keeps the count, even while it hears nothing for a moment', () => {
  const { agents, steward, load } = cluster(web(usual))
  load(30, rate(600))
  agents.powerOff(steward)
  assert.equal([...load(6, undefined), ...load(30, rate(600))], [6, 6])
  assert.is(agents.running('web').length, 6)
})

scaling(
  'a member that falls silent may be too busy, so its load is not taken for ended at once',
  () => {
    const { load } = cluster(web({ ...usual, cooldown: '2s' }))
    load(10, rate(600))
    assert.equal([...load(12, undefined), ...load(10, undefined)], [6, 6, 1])
  },
)

scaling('the idle side of a partition does not stop the instances of the busy one', () => {
  const { agents, steward, other, third, view, load } = cluster(web(usual))
  load(10, rate(400))
  agents.network.partition([steward], [other, third])
  assert.is(load(40, rate(800)).at(-1), 8)
  assert.is(view(steward).job('web')!.count, 1)
  const [idle, busy] = [steward, other].map((each) => view(each).record(kinds.scale.key('web'))!)
  assert.ok(idle!.stamp > busy!.stamp, 'the idle side has written last')
  for (const each of [other, third]) agents.network.heal(steward, each)
  assert.equal(load(30, rate(800)), [8])
  assert.equal(load(20, rate(200)), [8, 2])
  assert.ok(agents.areEqual())
})

scaling('a job sleeps without any timer, and the first request wakes it at once', () => {
  const { agents, other, view, load } = cluster(web({ min: 0, max: 1, cooldown: '10s' }))
  assert.equal(load(30, { open: 1 }), [1], 'an open connection keeps it awake')
  assert.equal(load(20, {}), [1, 0])
  assert.equal(view().service('web')!.scaled, { web: 60_000 })
  agents.tell(other, { type: 'load-measured', loads: [{ job: 'web', requests: 400, open: 1 }] })
  agents.advance(300)
  assert.is(agents.running('web').length, 1)
})

scaling('a version that came while the job slept has its time when that is woken', () => {
  const sleepy = { min: 0, max: 1, cooldown: '5s' }
  const update = { minHealthyTime: '1s', progressDeadline: '20s' }
  const { agents, view, load } = cluster(web(sleepy))
  load(15, undefined)
  agents.submit('a', web(sleepy, { update }, '2000'))
  load(30, undefined)
  load(10, rate(1))
  assert.is(view().job('web')!.deployment!.state, 'successful')
  assert.equal(agents.running('web'), ['sleep 2000'])
})

scaling('a queue that cannot be read holds the count', () => {
  const queue = { service: 'redis', list: 'orders', target: 10 }
  const { steward, load } = cluster(web({ min: 0, max: 10, queue, cooldown: '5s' }))
  assert.equal(load(10, { queue: { value: 42_000 } }, steward), [1, 5])
  assert.equal(load(20, { queue: { trouble: 'it is away' } }, steward), [5])
  assert.equal(load(10, { queue: { value: 0 } }, steward), [5, 0])
})

scaling('a schedule raises the count in its time zone, and lets it go again', () => {
  const schedules = [{ cron: '0 8 * * *', for: '30s', timezone: 'Europe/Berlin', min: 4 }]
  const job = web({ min: 0, max: 5, cooldown: '5s', schedules })
  const { view, load } = cluster(job, Date.parse('2026-12-18T06:59:30Z'))
  assert.equal(load(20, undefined), [1, 0])
  assert.equal(load(25, undefined), [0, 4])
  assert.is(view().autoscale('web')!.scheduled, true)
  assert.equal(load(15, undefined), [4, 0])
})

const refusals: [object, RegExp][] = [
  [web({ min: 3, max: 2 }), /autoscale.max.*less than min/],
  [web(usual, { services: [] }), /autoscale.requests.*needs a service/],
  [web({ min: 0, max: 2, cpu: 50 }, { services: [] }), /nothing could wake/],
  [web(usual, { type: 'system' }), /only for a job with type: service/],
  [web(usual, { fixedCount: 'ask us' }), /ask us/],
  [web({ ...usual, maxReplicas: 4 }), /write max/],
  [web({ ...usual, queue: { target: 1, url: 'http://a', list: 'b' } }), /must begin with redis/],
  [web({ ...usual, schedules: [{ cron: 'daily', for: '1h', min: 2 }] }), /schedules\[0\].cron/],
]

scaling('what cannot work is refused with its field', () => {
  const agents = new Agents()
  agents.start('a')
  agents.advance(second)
  for (const [job, why] of refusals)
    assert.match(JSON.stringify(agents.core('a').view().plan(job, null)), why)
})

scaling.run()
