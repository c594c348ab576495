/** Nodes notice a death at slightly different times, and still have to agree on when a version is retried. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Barrier } from '../../sim/network/network.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'

const test = suite('sim/quarantine-delay')
const second = 1_000_000

const spec = {
  id: 'app',
  count: 2,
  tasks: [{ name: 'main', process: { command: ['sleep', 'infinity'] } }],
  update: { minHealthyTime: '10m' },
}

function submit(cluster, spec) {
  const command = { type: 'submit-job', spec, mode: 'upsert', copies: null, ifMatch: null }
  cluster.machines[0].request(command, ({ ok }) => assert.ok(ok))
}

function startJob(seed) {
  const cluster = new Simulator({ seed, members: 7 })
  startWarm(cluster)
  for (const { runtime } of cluster.machines) runtime.failedPpm = 0
  cluster.run(2 * second)
  submit(cluster, spec)
  cluster.run(3 * second)
  const hosts = cluster.machines.filter(({ runtime }) => runtime.running().length > 0)
  const others = cluster.machines.filter((machine) => !hosts.includes(machine))
  return { cluster, hosts, others }
}

test('the delay does not count from an earlier network partition', () => {
  for (const seed of [1, 2, 3]) {
    const { cluster, hosts, others } = startJob(seed)
    const [few, many] = [hosts, others].map((side) => new Set(side.map(({ index }) => index)))
    const barriers = [new Barrier(few, many), new Barrier(many, few)]
    for (const barrier of barriers) cluster.network.raise(barrier)
    cluster.run(30 * second)
    for (const barrier of barriers) cluster.network.lower(barrier)
    cluster.run(150 * second)
    const lostAt = others[0].core.view().time()
    for (const host of hosts) host.powerOff()
    cluster.run(20 * second)
    for (const { core, name } of others) {
      const delayMs = core.view().job('app').quarantine.retryAt - lostAt
      assert.ok(delayMs >= 120_000, `seed ${seed}: ${name} retries after ${delayMs} ms`)
    }
  }
})

test('a later failure is not part of the outage, also for agents that have restarted since', () => {
  for (const seed of [1, 2, 3]) {
    const { cluster, hosts, others } = startJob(seed)
    for (const host of hosts) host.powerOff()
    cluster.run(40 * second)
    for (const machine of others) machine.killAgent()
    for (const machine of others) machine.start(others)
    cluster.run(2 * second)
    others.pop().powerOff()
    cluster.run(20 * second)
    for (const { core, name } of others)
      assert.ok(core.view().job('app').quarantine, `seed ${seed}: ${name} keeps the quarantine`)
  }
})

test('an update survives a rack outage, also if the other agents restart afterwards', () => {
  for (const [seed, pause] of [
    [1, 0],
    [2, 0],
    [1, 3],
    [2, 3],
  ]) {
    const cluster = new Simulator({ seed, members: 15 })
    startWarm(cluster)
    for (const { runtime } of cluster.machines) runtime.failedPpm = 0
    const tasks = [{ ...spec.tasks[0], env: { VERSION: '2' } }]
    const update = { ...spec.update, healthyDeadline: '1h', progressDeadline: '2h', parallel: 2 }
    for (const each of [{ update: { minHealthyTime: '1s' } }, { tasks, update }]) {
      cluster.run(2 * second)
      submit(cluster, { ...spec, ...each })
      cluster.run(15 * second)
    }
    const hosts = cluster.machines.filter(({ runtime }) => runtime.running().length > 0)
    const others = cluster.machines.filter((machine) => !hosts.includes(machine))
    for (const machine of [...hosts, ...others.splice(-2)]) machine.powerOff()
    cluster.run(40 * second)
    for (const together of pause === 0 ? [others] : others.map((machine) => [machine])) {
      for (const machine of together) machine.killAgent()
      for (const machine of together) machine.start(others)
      cluster.run(pause * second)
    }
    cluster.run(40 * second)
    for (const { core, name } of others) {
      const { quarantine, deployment } = core.view().job('app')
      assert.equal([quarantine, deployment.state], [undefined, 'running'], `seed ${seed}: ${name}`)
    }
  }
})

test.run()
