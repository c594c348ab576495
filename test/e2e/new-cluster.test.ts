/** Agents with --join elect voters only if all their join addresses lead to new nodes. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { freePorts } from '../../scripts/cluster/ports.ts'
import { said } from '../../scripts/testbed/client/command-line.ts'

const newCluster = suite('e2e/new-cluster')
const patienceMs = 120_000
const path = '/v1/variables/leader?quorum=true'
let cluster: LocalCluster

newCluster.before.each(() => {
  cluster = new LocalCluster({ agents: 0 })
})

newCluster.after.each(() => cluster.stop())

const accepts = (agent: LocalAgent, value: string) =>
  until(
    async () => (await agent.request('PUT', path, { value })).ok,
    `${agent.name} accepts a quorum write`,
    patienceMs,
  )

async function assertNoQuorum(agent: LocalAgent): Promise<void> {
  assert.match(await said(agent, 'status'), 'waits for a join address')
  const response = await agent.request('GET', path)
  assert.is(response.status, 503)
  assert.match(await response.text(), /no-quorum.*join addresses|join addresses.*no-quorum/)
}

newCluster('new agents that reach only each other serve no quorum read', async () => {
  const old = await cluster.add()
  await cluster.whole()
  await accepts(old, 'old')
  await old.kill()
  const first = await cluster.add()
  const second = await cluster.addWith({ join: [first.peer] })
  await cluster.whole()
  await assertNoQuorum(second)

  old.start()
  await cluster.whole()
  await until(async () => (await second.request('GET', path)).ok, 'a quorum read', patienceMs)
  assert.is((await second.get<{ value: string }>(path)).value, 'old')
})

newCluster('agents with one list of join addresses start a cluster when all are up', async () => {
  const ports = await freePorts(3)
  // The name may also have an IPv6 address, on which no agent listens.
  const join = ports.map((port) => `localhost:${port}`)
  const add = (index: number) => cluster.addWith({ join, peerPort: ports[index]! })
  const first = await add(0)
  const lost = await add(1)
  await cluster.whole()
  await assertNoQuorum(first)
  // A reinstalled machine answers at the same address with another identity.
  await lost.kill()
  await add(1)
  await add(2)
  await cluster.whole()
  await said(first, `nodes forget ${lost.name} --yes`)
  for (const agent of cluster.running) await accepts(agent, agent.name)
})

newCluster.run()
