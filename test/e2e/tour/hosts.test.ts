/** One short path through each feature that needs hosts of their own, and whose thorough tests are long. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { submit } from '../../../scripts/testbed/client/allocations.ts'
import { said, says } from '../../../scripts/testbed/client/command-line.ts'
import { isRunning, settles, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { whyNoNetBed } from '../../../scripts/testbed/netbed.ts'
import { TestBed } from '../../../scripts/testbed/test-bed.ts'
import { skipIf } from '../../skip.ts'

const tour = skipIf(whyNoNetBed(), suite('e2e/tour/hosts'))
const boundMs = 120_000
let bed: TestBed
let cluster: LocalCluster

tour.before(async () => {
  bed = new TestBed({ agents: 2 })
  cluster = bed.cluster
  await cluster.add()
  await cluster.add(['--listen', '0.0.0.0:4601'])
  await cluster.fill()
})

tour.after(async () => {
  await bed?.stop()
})

tour('each side of a network partition takes a job, and both have both afterwards', async () => {
  bed.network.part(1)
  for (const agent of cluster.agents) {
    await until(async () => (await agent.aliveCount()) === 1, `${agent.name} is alone`, boundMs)
    await submit(agent, sleeper(`of-${agent.name}`, 1))
  }
  for (const agent of cluster.agents)
    await until(() => isRunning(agent, `of-${agent.name}`, 1), 'its job runs', boundMs)
  bed.network.heal()
  await cluster.whole()
  await settles(cluster.agents, { 'of-n1': 1, 'of-n2': 1 }, boundMs)
})

tour('a node follows a new address of its machine', async () => {
  const script = `sysctl -qw net.ipv4.conf.eth0.promote_secondaries=1
    ip addr add 10.66.0.22/24 dev eth0; ip addr del 10.66.0.2/24 dev eth0`
  await bed.outputOn(1, ['sh', '-ec', script])
  const [first] = cluster.agents
  await says(first!, 'nodes', /^n2 +alive +10\.66\.0\.22 /m)
  assert.is(await said(first!, 'exec of-n2 -- echo reached'), 'reached\n')
})

tour.run()
