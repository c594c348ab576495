/** The page of a job, in a browser: what one decides there happens, its log follows, and a shell answers. */
import * as assert from 'uvu/assert'
import { until } from '../../../scripts/cluster/cluster.ts'
import { isRunning, runningOf } from '../../../scripts/testbed/client/shapes.ts'
import { cluster, complaints, consoleSuite, open, page, press, says } from './bed.ts'
import { barriersOf } from './page-checks.ts'

/** It writes a line that is no HTML, one of a megabyte, and then one after the other. */
const script = `echo '<img src=x onerror="document.title=1">'; head -c 1000000 /dev/zero | tr '\\0' x; echo
i=0; while sleep 0.2; do i=$((i + 1)); echo "line $i"; done`

function talker(env = {}) {
  const task = { name: 'main', process: { command: ['sh', '-c', script] }, env, stopGrace: '1s' }
  return { id: 'shop/talk', count: 1, tasks: [task], update: { minHealthyTime: '1s' } }
}

const path = '/v1/jobs/shop%2Ftalk'

const test = consoleSuite('job', async () => {
  await cluster.agents[0]!.request('POST', '/v1/jobs', talker())
  await until(() => isRunning(cluster.agents[0]!, 'shop/talk', 1), 'the job runs', 30_000)
})

test('its log follows, shows what is written as text, and finds a line', async () => {
  await page.goto(`${cluster.agents[0]!.api}/#/jobs/shop/talk?panel=log`)
  const log = page.getByRole('log')
  const last = async () => Number(/line (\d+)$/.exec((await log.textContent())!)?.[1])
  await until(async () => (await last()) > 1, 'lines come', 20_000)
  const before = await last()
  await until(async () => (await last()) > before, 'more lines come', 20_000)
  await page.getByLabel('Filter lines').fill('onerror')
  await log.getByText('<img src=x onerror="document.title=1">').waitFor()
  await page.getByLabel('Filter lines').fill('xxx')
  await log.getByText('999,000 more characters').waitFor()
  assert.equal(await barriersOf(page), [])
  assert.equal(complaints, [])
})

test('a shell beside its task answers', async () => {
  await press('Terminal')
  const screen = page.frameLocator('iframe[title=Terminal]').locator('.xterm-rows')
  await screen.getByText(/[$#]/).first().waitFor({ timeout: 30_000 })
  await page.keyboard.type('echo "$STARLING_JOB has $((6 * 7))"\n')
  await screen.getByText('shop/talk has 42').waitFor()
  assert.equal(complaints, [])
})

test('when its instance was replaced, Enter opens a shell in the new one', async () => {
  const [agent] = cluster.agents
  const frame = page.locator('iframe[title=Terminal]')
  const before = await frame.getAttribute('src')
  const [old] = await runningOf(agent!, 'shop/talk')
  await agent!.request('POST', `/v1/allocations/${old!.id}/stop`, {})
  await page.frameLocator('iframe[title=Terminal]').getByText('Press Enter').waitFor()
  const isInNewOne = async () => {
    await page.frameLocator('iframe[title=Terminal]').locator('textarea').press('Enter')
    return (await frame.getAttribute('src')) !== before
  }
  await until(isInNewOne, 'the terminal is beside the new instance', 30_000)
  const screen = page.frameLocator('iframe[title=Terminal]').locator('.xterm-rows')
  await screen.getByText(/[$#]/).first().waitFor({ timeout: 30_000 })
  assert.equal(complaints, [])
  await press('Close')
})

test('a paused log waits while its instance is replaced, and then goes on with the new one', async () => {
  const [agent] = cluster.agents
  await open('jobs/shop/talk?panel=log&only=one')
  const greetings = page.getByRole('log').getByText('<img src=x')
  await page.getByLabel('Filter lines').fill('onerror')
  await greetings.waitFor()
  await press('Pause')
  const [before] = await runningOf(agent!, 'shop/talk')
  await agent!.request('POST', `/v1/allocations/${before!.id}/stop`, {})
  const isReplaced = async () => {
    const [now] = await runningOf(agent!, 'shop/talk')
    return now !== undefined && now.id !== before!.id
  }
  await until(isReplaced, 'another instance runs', 30_000)
  await press('Follow')
  await greetings.nth(1).waitFor()
  assert.is(await greetings.count(), 2, 'what the old one wrote is still there')
})

test('somebody scales it, goes back to its last version, stops it and starts it again', async () => {
  const [agent] = cluster.agents
  await page.getByLabel('Instance count').fill('2')
  await press('Scale to 2')
  await says(/2 of 2 instances running/)
  await agent!.request('PUT', path, { ...talker({ A: 'b' }), count: 2 })
  await page.getByRole('button', { name: /^2/ }).waitFor()
  await says(/2 of 2 instances running/)
  await page.getByRole('button', { name: /^1/ }).click()
  await press('Roll back to version 1')
  await page.getByRole('button', { name: /^3/ }).waitFor()
  await press('Stop')
  await page.getByRole('button', { name: 'Stop all 2 instances?' }).click()
  await says(/Stopped (at|on)/)
  await press('Start')
  await says(/2 of 2 instances running/)
  assert.equal(complaints, [])
})

test('a bad version is taken back by itself, and the page says why', async () => {
  const [task] = talker({ A: 'c' }).tasks
  const bad = { ...task, process: { command: ['sh', '-c', 'echo "no such module"; exit 3'] } }
  const update = { minHealthyTime: '1s', healthyDeadline: '3s', progressDeadline: '5s' }
  const job = { ...talker(), count: 2, tasks: [bad], update }
  const [agent] = cluster.agents
  // There has to be a version to go back to.
  const isProven = async () => {
    const { deployment } = await agent!.get<{ deployment: { state: string } }>(path)
    return deployment.state === 'successful'
  }
  await until(isProven, 'the version before has proved itself', 30_000)
  await agent!.request('PUT', path, job)
  await says(/Version \d+ failed/)
  await page
    .locator('.say')
    .getByText(/Rolled back to version \d+/)
    .waitFor()
  await page.getByLabel('Last output').getByText('no such module').waitFor()
  await press('View logs')
  await page.getByRole('log').getByText('no such module').first().waitFor()
  assert.equal(complaints, [])
})

test.run()
