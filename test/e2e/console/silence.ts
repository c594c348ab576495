/** What the console says and keeps when its agent falls silent, or tells what the page does not know. */
import * as assert from 'uvu/assert'
import { until } from '../../../scripts/cluster/cluster.ts'
import { untilAnswer } from '../../../scripts/cluster/wait.ts'
import { isRunning, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { cluster, complaints, consoleSuite, open, page, says } from './bed.ts'

const test = consoleSuite('silence')

test('an agent that is frozen is said to be silent, and what was typed stays on the page', async () => {
  const agent = cluster.agents[1]!
  // A page may ask only the agents that its own agent knew when it served the page.
  const policy = async () =>
    (await fetch(agent.api, { headers: { accept: 'text/html' } })).headers.get(
      'content-security-policy',
    )
  await untilAnswer(
    policy,
    (text) => text!.includes(cluster.agents[0]!.api),
    'the page may ask n1',
    130_000,
  )
  const hasOthers = page.waitForResponse(`${agent.api}/v1/cluster/agents`, { timeout: 60_000 })
  await Promise.all([hasOthers, page.goto(`${agent.api}/#/submit`)])
  await page.locator('.cm-line').first().click()
  await page.keyboard.type('# an hour of work\n')
  // It keeps its connections and answers nothing, as after a break of the network.
  process.kill(agent.pid, 'SIGSTOP')
  try {
    const next = page.getByRole('link', { name: 'Switch to' })
    await next.waitFor({ timeout: 60_000 })
    await page.getByText('Copy your unsaved changes before you switch.').waitFor()
    await page.locator('.cm-line', { hasText: 'an hour of work' }).waitFor()
    assert.ok(page.url().startsWith(agent.api))
  } finally {
    process.kill(agent.pid, 'SIGCONT')
  }
  await page.getByText('Last updated').waitFor({ state: 'detached', timeout: 60_000 })
})

test('four windows with logs share the few connections of a browser', async () => {
  const [agent] = cluster.agents
  const { api } = agent!
  await agent!.request('POST', '/v1/jobs', sleeper('beat', 2))
  await until(() => isRunning(agent!, 'beat', 2), 'the job runs', 30_000)
  const browser = await page.context().browser()!.newContext()
  const windows = await Promise.all([1, 2, 3, 4].map(() => browser.newPage()))
  for (const each of windows) await each.goto(`${api}/#/jobs/beat?panel=log`)
  for (const each of windows)
    await each.locator('.summary', { hasText: '2 of 2 instances' }).waitFor({ timeout: 60_000 })
  for (const each of windows) assert.ok(each.url().startsWith(api), 'none has left its agent')
  await browser.close()
})

test('a page stays with its agent if a busy browser delays the sign of life', async () => {
  const { api } = cluster.agents[0]!
  const window = await page.context().browser()!.newPage()
  const signs = new Set()
  await window.routeWebSocket('**/healthz', (socket) => {
    signs.add(socket)
    socket.onClose(() => signs.delete(socket))
  })
  await Promise.all([window.waitForResponse('**/v1/cluster/agents'), window.goto(`${api}/#/`)])
  await window.locator('.summary').waitFor()
  const { promise: hasRoom, resolve: makeRoom } = Promise.withResolvers()
  await window.route(`${api}/v1/**`, (route) => hasRoom.then(() => route.continue()))
  const warning = window.getByText('Last updated').first()
  await warning.waitFor({ timeout: 60_000 })
  // A browser queues handshakes, so each further one would delay the others.
  assert.ok(signs.size <= 1, `${signs.size} handshakes at once`)
  for (const socket of signs) await socket.close()
  makeRoom()
  await warning.waitFor({ state: 'detached', timeout: 60_000 })
  assert.ok(window.url().startsWith(api))
  await window.unrouteAll({ behavior: 'ignoreErrors' })
  await window.close()
})

test('a page that cannot show what an agent tells leaves the way to the others open', async () => {
  const path = '**/v1/jobs?brief=true*'
  await page.route(path, async (route) => {
    const response = await route.fetch()
    const { items, ...rest } = await response.json()
    const strange = items.map(({ resources: _, ...job }: { resources: unknown }) => job)
    await route.fulfill({ response, json: { ...rest, items: strange } })
  })
  await open('jobs')
  await says('This page failed to load.')
  await page.getByRole('link', { name: 'Nodes' }).first().click()
  await says(/nodes/)
  await page.unroute(path)
  assert.equal(complaints, [])
})

test.run()
