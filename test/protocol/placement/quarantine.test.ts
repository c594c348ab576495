/** Versions that take their machines down, and innocent ones that were only there when machines failed. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { JobView } from '../../../protocol/contract/view.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const quarantine = suite('protocol/placement/quarantine')
const second = 1000
const minute = 60 * second
const stepMs = 100

const tasksOf = (...command: string[]) => [{ name: 'main', process: { command } }]
const poison = tasksOf('poison')
const good = tasksOf('sleep', '1000')

/** A task with the command `poison` cuts the power of its machine 2 s after its start. */
class Cluster {
  readonly agents: Agents
  readonly outages: string[] = []
  rebootMs = 45 * second
  isHarmful = true
  /** The disk of a rebooted machine is full this long after its boot. */
  fullAfterMs: number | undefined
  readonly #rebootAt = new Map<string, number>()
  #seen = 0

  constructor(size: number, seed = 1, config = {}) {
    this.agents = new Agents({ seed, config })
    for (const member of 'abcdefgh'.slice(0, size)) this.agents.start(member)
    this.agents.advance(5 * second)
  }

  get view() {
    return this.agents.core(this.agents.network.running()[0]!).view()
  }

  get job(): JobView {
    return this.view.job('app')!
  }

  get hosts(): string[] {
    return [...new Set(this.agents.tasks().map((task) => task.split('@')[1]!))]
  }

  submit(spec: object): void {
    this.agents.submit(this.view.self, { id: 'app', ...spec })
  }

  advance(ms: number): void {
    const { agents } = this
    for (let passed = 0; passed < ms; passed += stepMs) {
      agents.advance(stepMs)
      for (const { at: member, allocation, command } of agents.starts.slice(this.#seen))
        if (command === 'poison' && this.isHarmful)
          agents.network.afterInLife(member, 2 * second, () => this.#strike(member, allocation))
      this.#seen = agents.starts.length
      for (const [member, at] of this.#rebootAt)
        if (at <= agents.now && this.#rebootAt.delete(member)) this.#reboot(member)
    }
  }

  #reboot(member: string): void {
    const { agents, fullAfterMs } = this
    agents.start(member)
    if (fullAfterMs !== undefined)
      agents.network.afterInLife(member, fullAfterMs, () => agents.fillDisk(member, true))
  }

  #strike(member: string, allocation: string): void {
    if (!this.agents.tasks((id) => id).includes(`${allocation}@${member}`)) return
    this.agents.powerOff(member)
    this.outages.push(member)
    this.#rebootAt.set(member, this.agents.now + this.rebootMs)
  }
}

const releases = {
  'one at a time': {},
  'with a canary': { update: { canary: 1 } },
  'with two canaries': { update: { canary: 2, parallel: 2 } },
  'two at a time': { update: { parallel: 2 } },
  'old one first': { update: { order: 'stop-first' } },
  'with a long lostAfter': { lostAfter: '5m' },
}

for (const [name, fields] of Object.entries(releases))
  for (const size of [3, 5])
    quarantine(`a release is reverted after two machines at most: ${name}, ${size} nodes`, () => {
      const cluster = new Cluster(size)
      cluster.submit({ count: 3, tasks: good, ...fields })
      cluster.advance(15 * second)
      cluster.submit({ count: 3, tasks: poison, ...fields })
      cluster.advance(3 * minute)
      assert.ok(cluster.outages.length <= 2, cluster.outages.join())
      assert.is(cluster.job.deployment!.state, 'reverted')
      assert.match(cluster.job.deployment!.reason!, /went down/)
      assert.equal(cluster.agents.running('app'), Array(3).fill('sleep 1000'))
    })

quarantine('a restart with a clock that is behind does not end a quarantine', () => {
  const cluster = new Cluster(3)
  cluster.rebootMs = 60 * minute
  cluster.submit({ count: 1, tasks: poison })
  cluster.advance(30 * second)
  assert.is(cluster.outages.length, 2)
  const [last] = cluster.agents.network.running()
  cluster.agents.powerOff(last!)
  cluster.agents.start(last!, {}, -15 * minute)
  cluster.advance(90 * second)
  assert.is(cluster.outages.length, 2)
})

const newJobs = {
  service: {},
  singleton: { singleton: true },
  'service with a volume': { volumes: [{ name: 'data', size: 0 }] },
  batch: { type: 'batch', restart: { attempts: 9 } },
  schedule: { type: 'batch', schedule: { every: '10s' }, restart: { attempts: 0 } },
}

for (const [name, fields] of Object.entries(newJobs))
  quarantine(`a new ${name} is quarantined after two machines, also after their reboots`, () => {
    const cluster = new Cluster(5)
    cluster.submit({ tasks: poison, ...fields })
    cluster.advance(2.8 * minute)
    assert.is(cluster.outages.length, 2)
    for (const member of cluster.agents.members()) {
      const view = cluster.agents.core(member).view()
      assert.equal(view.job('app')!.quarantine!.members, [...new Set(cluster.outages)])
      assert.match(view.why('app')!.note!, /is quarantined: .* submit the job again/)
    }
  })

quarantine('a quarantine is still shown when the member table has dropped its nodes', () => {
  const cluster = new Cluster(5, 1, { memberRetentionMs: 30 * second })
  cluster.rebootMs = Infinity
  // Nodes with volumes keep their records.
  cluster.submit({ tasks: poison, count: 2, volumes: [{ name: 'data', size: 0 }] })
  cluster.advance(100 * second)
  assert.equal(
    cluster.outages.map((member) => cluster.view.memberState(member)),
    [undefined, undefined],
  )
  assert.equal(cluster.job.quarantine?.members.toSorted(), cluster.outages.toSorted())
})

quarantine('runs that people dispatch count together', () => {
  const cluster = new Cluster(5)
  cluster.submit({ type: 'batch', tasks: poison, parameters: {}, restart: { attempts: 0 } })
  for (let run = 0; run < 4; run++) {
    cluster.advance(10 * second)
    const dispatch = { job: 'app', token: `00000000000${run}`, given: {}, copies: null }
    cluster.agents.ask(cluster.view.self, { type: 'dispatch-job', ...dispatch })
  }
  cluster.advance(minute)
  assert.is(cluster.outages.length, 2)
})

quarantine('a single node is taken down twice, and then stays up', () => {
  const cluster = new Cluster(1)
  cluster.submit({ tasks: poison })
  cluster.advance(5 * minute)
  assert.equal(cluster.outages, ['a', 'a'])
  assert.match(cluster.job.quarantine!.reason, /a went down 2 times/)
})

for (const type of ['service', 'system'])
  quarantine(`a full disk does not hide the node failures of a new ${type} job`, () => {
    const cluster = new Cluster(1)
    cluster.fullAfterMs = 200
    cluster.submit({ type, tasks: poison })
    cluster.advance(3 * minute)
    assert.equal(cluster.outages, ['a'])
    const [waiting] = cluster.view.allocations({ job: 'app' })
    assert.is(waiting!.body.cause?.code, 'storage-failed')
    cluster.agents.fillDisk('a', false)
    cluster.advance(minute)
    assert.equal(cluster.outages, ['a', 'a'])
    assert.equal(cluster.job.quarantine!.members, ['a'])
  })

quarantine('an admitted instance does not begin until its node can record that', () => {
  const cluster = new Cluster(3)
  const { agents } = cluster
  cluster.submit({ tasks: poison, singleton: true })
  const isStored = (member: string) => agents.journalKeys(member).some((key) => /alloc/.test(key))
  while (!agents.members().some(isStored)) agents.advance(1)
  const host = agents.members().find(isStored)!
  agents.fillDisk(host, true)
  cluster.advance(30 * second)
  assert.equal(cluster.outages, [])
  agents.fillDisk(host, false)
  cluster.advance(2.8 * minute)
  assert.is(cluster.outages.length, 2)
})

for (const type of ['service', 'system'])
  quarantine(`a stable ${type} job is restarted on a full disk`, () => {
    const cluster = new Cluster(1)
    cluster.submit({ type, tasks: good })
    cluster.advance(15 * second)
    cluster.agents.powerOff('a')
    cluster.agents.start('a')
    cluster.advance(200)
    cluster.agents.fillDisk('a', true)
    assert.equal(cluster.agents.running('app'), [])
    cluster.advance(10 * second)
    assert.equal(cluster.agents.running('app'), ['sleep 1000'])
  })

quarantine('a new job with many slots takes its first nodes, and no others', () => {
  const cluster = new Cluster(8)
  cluster.submit({ count: 3, tasks: poison })
  cluster.advance(5 * minute)
  assert.ok(new Set(cluster.outages).size <= 4, cluster.outages.join())
  assert.is(cluster.outages.length, new Set(cluster.outages).size + 1, 'one node tries it again')
  assert.ok(cluster.job.quarantine)
})

quarantine('a system job stays in its old version on the other nodes', () => {
  const cluster = new Cluster(5)
  cluster.submit({ type: 'system', tasks: good })
  cluster.advance(15 * second)
  cluster.submit({ type: 'system', tasks: poison })
  cluster.advance(2.5 * minute)
  assert.is(cluster.outages.length, 2)
  assert.equal(cluster.agents.running('app'), Array(3).fill('sleep 1000'))
  cluster.isHarmful = false
  // The second node began after the first was lost. Two rounds of losses delay the retry by 10 minutes.
  cluster.advance(7 * minute)
  assert.equal(cluster.agents.running('app'), Array(3).fill('sleep 1000'))
  cluster.advance(4 * minute)
  assert.equal(cluster.agents.running('app'), Array(5).fill('poison'))
})

quarantine('a new system job is tried again on one node only after the reboots', () => {
  const cluster = new Cluster(3)
  cluster.submit({ type: 'system', tasks: poison })
  cluster.advance(30 * second)
  assert.equal(cluster.outages.toSorted(), ['a', 'b', 'c'])
  cluster.advance(5 * minute)
  assert.is(cluster.outages.length, 4)
})

quarantine('it outlives a restart of all, and is tried again on a node that it took down', () => {
  const cluster = new Cluster(5)
  cluster.submit({ tasks: poison })
  cluster.advance(minute)
  for (const member of cluster.agents.members()) cluster.agents.powerOff(member)
  for (const member of cluster.agents.members()) cluster.agents.start(member)
  cluster.advance(9 * minute)
  assert.is(cluster.outages.length, 2)
  cluster.advance(3 * minute)
  assert.is(cluster.outages.length, 3)
  assert.is(new Set(cluster.outages).size, 2)
  assert.ok(cluster.job.quarantine!.retryAt! > cluster.view.time() + 45 * minute)
})

quarantine('submitting the same job again releases it', () => {
  const cluster = new Cluster(3)
  cluster.submit({ tasks: poison })
  cluster.advance(minute)
  cluster.isHarmful = false
  cluster.submit({ tasks: poison })
  cluster.advance(second)
  assert.is(cluster.job.quarantine, undefined)
  assert.is(cluster.job.healthy, 1)
})

quarantine('an innocent job whose nodes are all gone for good runs again after the delay', () => {
  const cluster = new Cluster(5)
  cluster.submit({ count: 2, tasks: good })
  cluster.advance(2 * second)
  for (const member of cluster.hosts) cluster.agents.powerOff(member)
  cluster.advance(20 * second)
  assert.ok(cluster.job.quarantine)
  cluster.advance(2 * minute)
  assert.is(cluster.job.healthy, 2)
  assert.is(cluster.job.quarantine, undefined)
})

quarantine('a restart of the other nodes does not begin the delay again', () => {
  const cluster = new Cluster(5)
  cluster.submit({ count: 2, tasks: good })
  cluster.advance(2 * second)
  const { hosts } = cluster
  const others = cluster.agents.members().filter((member) => !hosts.includes(member))
  for (const member of hosts) cluster.agents.powerOff(member)
  cluster.advance(90 * second)
  const { retryAt } = cluster.job.quarantine
  for (const member of others) {
    cluster.agents.powerOff(member)
    cluster.agents.start(member)
    cluster.advance(5 * second)
  }
  assert.is(cluster.job.healthy, 0)
  cluster.advance(retryAt - cluster.view.time() + 10 * second)
  assert.is(cluster.job.healthy, 1, 'one instance is retried')
})

for (const lost of [0, 1])
  quarantine(
    `slot ${lost} waits for its volume, and does not keep the retry from the other`,
    () => {
      const cluster = new Cluster(5)
      cluster.submit({ count: 2, tasks: good, volumes: [{ name: 'data', size: 0 }] })
      cluster.advance(2 * second)
      const hosts = cluster.agents.tasks().map((task) => task.split('@')[1]!)
      assert.is(new Set(hosts).size, 2)
      for (const member of hosts) cluster.agents.powerOff(member)
      cluster.advance(20 * second)
      assert.ok(cluster.job.quarantine)
      const back = 1 - lost
      cluster.agents.start(hosts[back]!)
      cluster.advance(3 * minute)
      assert.equal(cluster.agents.tasks(), [`app.${back}@${hosts[back]}`])
    },
  )

quarantine('the late reboot of the first lost node does not end a quarantine', () => {
  const cluster = new Cluster(5)
  const { agents } = cluster
  const large = { cpu: 100_000 }
  const tasks = [{ ...poison[0], resources: { cpu: 60_000 } }]
  cluster.rebootMs = 10 * minute
  agents.start('x', large)
  cluster.submit({ count: 2, lostAfter: '5m', tasks })
  cluster.advance(10 * second)
  agents.powerOff('e')
  agents.start('y', large)
  cluster.advance(15 * second)
  assert.equal(cluster.outages, ['x', 'y'])
  cluster.isHarmful = false
  agents.start('x', large)
  cluster.advance(5 * second)
  assert.ok(cluster.job.quarantine)
})

quarantine(
  'nodes that did not see the losses count the same rounds, also after a restart of all',
  () => {
    const cluster = new Cluster(5)
    const { agents } = cluster
    const large = { cpu: 100_000 }
    const tasks = [{ ...poison[0], resources: { cpu: 60_000 } }]
    const assertTwoRounds = (): void => {
      for (const member of agents.members()) {
        const view = agents.core(member).view()
        assert.ok(view.job('app')!.quarantine!.retryAt! > view.time() + 9 * minute, member)
      }
    }
    cluster.rebootMs = 10 * minute
    agents.start('x', large)
    cluster.submit({ count: 2, lostAfter: '5m', tasks })
    cluster.advance(10 * second)
    agents.start('y', large)
    cluster.advance(15 * second)
    assert.equal(cluster.outages, ['x', 'y'])
    for (const member of 'xy') agents.start(member, large)
    cluster.advance(5 * second)
    assertTwoRounds()
    for (const member of agents.members()) agents.powerOff(member)
    for (const member of 'abcde') agents.start(member)
    for (const member of 'xy') agents.start(member, large)
    cluster.advance(15 * second)
    assertTwoRounds()
    cluster.advance(3 * minute)
    assert.equal(cluster.outages, ['x', 'y'])
  },
)

quarantine('a rack outage that also takes a node without the job holds nothing up', () => {
  const cluster = new Cluster(7)
  cluster.submit({ count: 2, tasks: good })
  cluster.advance(2 * second)
  const bystander = cluster.agents.members().find((each) => !cluster.hosts.includes(each))!
  for (const member of [...cluster.hosts, bystander]) cluster.agents.powerOff(member)
  cluster.advance(15 * second)
  assert.is(cluster.job.healthy, 2)
})

for (const [size, withinMs] of [
  [5, 9 * second],
  [3, 25 * second],
] as const)
  quarantine(`a new job of three runs again after a power cut of all ${size} nodes`, () => {
    const cluster = new Cluster(size)
    cluster.submit({ count: 3, tasks: good })
    cluster.advance(2 * second)
    for (const member of cluster.agents.members()) cluster.agents.powerOff(member)
    cluster.advance(30 * second)
    for (const member of cluster.agents.members()) cluster.agents.start(member)
    cluster.advance(withinMs)
    assert.is(cluster.job.healthy, 3)
    assert.is(cluster.job.quarantine, undefined)
  })

quarantine('a power cut of all nodes does not revert a release', () => {
  const cluster = new Cluster(5)
  cluster.submit({ count: 3, tasks: good, update: { parallel: 2 } })
  cluster.advance(15 * second)
  cluster.submit({ count: 3, tasks: tasksOf('sleep', '2'), update: { parallel: 2 } })
  cluster.advance(2 * second)
  for (const member of cluster.agents.members()) cluster.agents.powerOff(member)
  for (const member of cluster.agents.members()) cluster.agents.start(member)
  cluster.advance(2 * minute)
  assert.is(cluster.job.deployment!.state, 'successful')
})

quarantine('an instance that proves itself ends the quarantine after a rack outage', () => {
  const cluster = new Cluster(5)
  cluster.submit({ count: 3, tasks: good })
  cluster.advance(2 * second)
  for (const member of cluster.hosts.slice(1)) cluster.agents.powerOff(member)
  cluster.advance(15 * second)
  assert.is(cluster.job.healthy, 3)
})

quarantine('a version that has proved itself fails over at once, however often', () => {
  const cluster = new Cluster(5)
  cluster.submit({ tasks: good })
  cluster.advance(15 * second)
  for (let lost = 0; lost < 3; lost++) {
    cluster.agents.kill(cluster.hosts[0]!)
    cluster.agents.powerOff(cluster.hosts[0]!)
    cluster.advance(6 * second)
    assert.equal(cluster.agents.running('app'), ['sleep 1000'])
  }
})

quarantine('the minority side of a network partition does not revert a release', () => {
  const cluster = new Cluster(5)
  const update = { parallel: 4, minHealthyTime: '30s' }
  cluster.submit({ count: 4, tasks: good, update })
  cluster.advance(35 * second)
  cluster.submit({ count: 4, tasks: tasksOf('sleep', '2'), update })
  cluster.advance(2 * second)
  cluster.agents.network.silence('a')
  cluster.advance(minute)
  cluster.agents.network.healAll()
  cluster.advance(2 * minute)
  assert.is(cluster.job.deployment!.state, 'successful')
})

quarantine('a restarted node does not keep a quarantine that the steward has excused', () => {
  const cluster = new Cluster(8)
  const { agents } = cluster
  cluster.submit({ count: 2, tasks: good })
  cluster.advance(30 * second)
  const update = {
    parallel: 2,
    order: 'stop-first',
    minHealthyTime: '8m',
    healthyDeadline: '1h',
    progressDeadline: '1h',
  }
  cluster.submit({ count: 2, tasks: tasksOf('sleep', '2000'), update })
  cluster.advance(5 * second)
  const { hosts, view } = cluster
  const steward = view.stewardOf('app')
  const [bystander, late] = [...'abcdefgh'].filter((it) => it !== steward && !hosts.includes(it))
  for (const member of [...hosts, bystander]) agents.powerOff(member)
  cluster.advance(20 * second)
  for (const member of [...hosts, bystander]) agents.start(member)
  cluster.advance(40 * second)
  agents.kill(late)
  agents.start(late)
  cluster.advance(3 * minute)
  assert.is(cluster.job.deployment.state, 'running')
  assert.is(agents.core(late).view().job('app').quarantine, undefined)
})

quarantine.run()
