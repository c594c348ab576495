/** A feature raises a condition on a real agent, and every reader on two agents reports the same. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../scripts/cluster/cluster.ts'

const conditions = suite('e2e/node-conditions')
const code = 'pool-hook-failing'
let cluster: LocalCluster

conditions.after(() => cluster?.stop())

conditions('readyz, nodes, the doctor, the metrics and the log agree', async () => {
  cluster = await LocalCluster.start({ agents: 1 })
  const [other] = cluster.agents
  const file = join(cluster.directory, 'pools.json')
  const pools = [{ name: 'small', cpu: 1000, memory: 1024, min: 1, max: 1 }]
  writeFileSync(file, JSON.stringify({ hook: ['false'], addAfter: '1s', pools }))
  const agent = await cluster.add(['--pools', file])
  await cluster.whole()
  const conditionAt = async (asked, path) =>
    (await asked.get(path)).conditions?.find((each) => each.code === code)
  const node = `/v1/nodes/${agent.name}`
  await until(async () => !!(await conditionAt(other, node)), 'the condition', 60_000)

  const condition = await conditionAt(other, node)
  assert.is(condition.severity, 'warning')
  for (const path of ['/readyz', '/v1/cluster', node]) {
    assert.equal(await conditionAt(agent, path), condition, path)
    assert.ok((await agent.get(path)).troubles.includes(condition.message), path)
  }
  const { findings } = await other.get('/v1/doctor')
  const found = findings.filter(({ cause }) => cause === code)
  assert.equal(
    found.map(({ node, severity, todo }) => [node, severity, todo]),
    [[agent.name, 'warning', condition.remedy]],
  )
  const metrics = await (await agent.request('GET', '/metrics')).text()
  assert.match(metrics, `starling_node_condition{node="${agent.name}",code="${code}"} 1`)
  assert.match(metrics, /^starling_pool_hook_failures_total [1-9]/m)
  const logged = agent.log().split('\n')
  assert.is(logged.filter((line) => line.includes(code)).length, 1)
})

conditions.run()
