/** Nodes in the browser: taking one out of use and back, and seeing one die. */
import * as assert from 'uvu/assert'
import { until } from '../../../scripts/cluster/cluster.ts'
import {
  isRolledOut,
  isRunning,
  sleeper,
  untilAgreed,
} from '../../../scripts/testbed/client/shapes.ts'
import { cluster, complaints, consoleSuite, hasTitle, open, page, press, says } from './bed.ts'

const test = consoleSuite('nodes', async () => {
  await cluster.agents[0]!.request('POST', '/v1/jobs', sleeper('web', 3))
  await until(() => isRunning(cluster.agents[0]!, 'web', 3), 'the job runs', 30_000)
})

test('a node is drained and taken back, and its labels are changed and changed back', async () => {
  const { name } = cluster.agents[1]!
  await open(`nodes/${name}`)
  await says('Healthy.')
  await page.getByLabel('Drain options').selectOption('10m')
  await press('Drain')
  await says(/Drained|Draining/)
  await press('Uncordon')
  await says('Healthy.')

  await page.getByLabel('New label').fill('disk=ssd')
  await press('Add')
  await page.getByText('disk=ssd', { exact: true }).waitFor()
  await press('Undo')
  await page.getByText('disk=ssd', { exact: true }).waitFor({ state: 'detached' })
  assert.equal(complaints, [])
})

test('a quota is set, shows what is used of it, and is deleted', async () => {
  await open('capacity')
  await page.getByLabel('Folder').fill('lab')
  await page.getByLabel('Limit').fill('cpu=2')
  await press('Set quota')
  await page.getByText('limit.cpu: 2 means 2/1000 of a core.').waitFor()
  await press('Delete the quota of lab')
  await press('Delete this quota?')
  await page.getByText('No quotas.').waitFor()
  await page.getByLabel('Limit').fill('cpu=2000, instances=3')
  await press('Set quota')
  await page.getByText('Limit: 2 cores, 3 instances.').waitFor()
  await press('Delete the quota of lab')
  await press('Delete this quota?')
  await page.getByText('No quotas.').waitFor()
  assert.equal(complaints, [])
})

test('a node that was drained gets its instance back by a rebalance', async () => {
  const [agent, drained] = [cluster.agents[0]!, cluster.agents[1]!]
  const drain = (draining: boolean) =>
    agent.request('POST', `/v1/nodes/${drained.name}/drain`, { draining })
  const has = () => drained.taskAllocations().some((id) => id.startsWith('even.'))
  await drain(true)
  await untilAgreed(cluster.agents)
  await agent.request(
    'POST',
    '/v1/jobs',
    sleeper('even', 3, {}, { update: { minHealthyTime: '0s' } }),
  )
  await until(() => isRunning(agent, 'even', 3), 'the job runs', 30_000)
  await drain(false)
  await until(() => isRolledOut(agent, 'even'), 'the job is rolled out', 30_000)
  await untilAgreed(cluster.agents)
  await open('capacity')
  await press('Show plan')
  await page.getByText('for spread').first().waitFor()
  await press('Apply plan')
  await until(has, 'an instance has moved', 30_000)
  await page.getByText(/The rebalance is \w+: \d/).waitFor()
  await press('Enable auto-rebalance')
  await press('Disable auto-rebalance')
  await page.getByText('Automatic rebalancing is off').waitFor()
  await agent.request('DELETE', '/v1/jobs/even')
  assert.equal(complaints, [])
})

test('the map shows where a job runs, and opens a node by keyboard', async () => {
  await open('nodes?job=web')
  await page.getByText(/^3 instances on \d nodes?$/).waitFor()
  await page.getByRole('application').focus()
  const told = page.getByRole('status').filter({ hasText: 'of memory reserved' })
  const first = (await told.textContent())!.split(':')[0]!
  await page.keyboard.press('ArrowRight')
  await until(
    async () => !(await told.textContent())!.startsWith(`${first}:`),
    'the next is told',
    5000,
  )
  const [next] = (await told.textContent())!.split(':')
  await page.keyboard.press('Enter')
  await hasTitle(next!)
  await says('Healthy.')
  assert.equal(complaints, [])
})

test('a node that dies is shown as down, without anybody reloading the page', async () => {
  const { name } = cluster.agents[2]!
  await open('nodes')
  await says('3 nodes, all healthy.')
  await page.locator('.watchers li').nth(1).waitFor()
  await cluster.agents[2]!.kill()
  await says('3 nodes, 1 down.')
  await page.locator('tr', { hasText: name }).getByText('down').waitFor()
  assert.equal(complaints, [])
})

test.run()
