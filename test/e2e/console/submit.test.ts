/** Writing a job in the browser, and finding things: what people type, and what the cluster does then. */
import * as assert from 'uvu/assert'
import type { Job } from '../../../node/api/jobs.ts'
import type { Volume } from '../../../node/api/volumes.ts'
import { until } from '../../../scripts/cluster/cluster.ts'
import { isRunning, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { cluster, complaints, consoleSuite, end, open, page } from './bed.ts'

const test = consoleSuite('submit', async () => {
  await cluster.agents[0]!.request('POST', '/v1/jobs', sleeper('shop/basket', 1))
  await until(() => isRunning(cluster.agents[0]!, 'shop/basket', 1), 'the job runs', 30_000)
})

/** Puts the cursor at the end of the line that has this text. */
async function endOfLine(text: string): Promise<void> {
  await page.locator('.cm-line', { hasText: text }).first().click()
  await page.keyboard.press('End')
}

test('a job is changed in the editor, with its mistakes at their lines and a plan beside it', async () => {
  await open('submit/shop/basket')
  await endOfLine('id: shop/basket')
  await page.keyboard.type('\npriorty: 60\ncount: 2')
  await page.getByText('priorty is not a known field; did you mean priority?').waitFor()
  await page.locator('.wrong-word', { hasText: 'priorty' }).waitFor()
  assert.ok(await page.getByRole('button', { name: 'Submit' }).last().isDisabled())
  await page.getByRole('button', { name: 'Change to priority' }).click()
  await page.getByText('2 changed fields').waitFor()
  await page.getByRole('button', { name: 'Submit changes' }).click()
  await until(() => isRunning(cluster.agents[0]!, 'shop/basket', 2), 'two instances run', 30_000)
  await page.waitForURL(/#\/jobs\/shop\/basket$/)
  assert.equal(complaints, [])
})

test('a change is refused if somebody else was faster, and the plan says what it would undo', async () => {
  await open('submit/shop/basket')
  await endOfLine('id: shop/basket')
  await page.keyboard.type('\nlabels: { team: shop }')
  const submit = page.getByRole('button', { name: 'Submit changes' })
  await submit.and(page.locator(':enabled')).waitFor()
  await cluster.agents[0]!.request('POST', '/v1/jobs/shop%2Fbasket/scale', { count: 1 })
  await submit.click()
  const warning = page.getByText('shop/basket was changed while you were editing.')
  await warning.waitFor()
  await page.getByText('2 changed fields').waitFor()
  // Whoever comes back to the text later did not begin it on the new version, either.
  await open('submit/shop/basket')
  await warning.waitFor()
  assert.is(await submit.count(), 0, 'nothing is replaced that one has not seen')
  await page.getByRole('button', { name: 'Review conflict' }).click()
  assert.match(await page.locator('.theirs .diff').textContent(), /^count\s*2 1$/)
  await page.getByRole('button', { name: 'Overwrite' }).click()
  await page.waitForURL(/#\/jobs\/shop\/basket$/)
  const { count, spec } = await cluster.agents[0]!.get<Job>('/v1/jobs/shop%2Fbasket')
  assert.equal([count, spec.labels], [2, { team: 'shop' }])
})

test('an example has a name that no job has', async () => {
  await cluster.agents[0]!.request('POST', '/v1/jobs', sleeper('node-report', 1))
  await open('submit?example=system')
  await page.locator('.cm-line', { hasText: 'id: node-report-2' }).waitFor()
  await page.getByText('Create node-report-2').waitFor()
  await endOfLine('id: node-report-2')
  for (const _ of '-2') await page.keyboard.press('Backspace')
  await page.getByRole('button', { name: 'Replace job node-report' }).waitFor()
})

test('the editor opens what runs, and the version that has failed if one asks for it', async () => {
  const [agent] = cluster.agents
  const job = (command: string[]) => ({
    id: 'site',
    tasks: [{ name: 'main', process: { command } }],
    restart: { attempts: 0, delay: '100ms' },
    update: { minHealthyTime: '100ms' },
  })
  const runs = async () => (await agent!.get<Job>('/v1/jobs/site')).deployment
  await agent!.request('POST', '/v1/jobs', job(['sleep', '1000']))
  await until(async () => (await runs())?.state === 'successful', 'the first is good', 30_000)
  // On a busy machine even `false` can run for 100 ms, and would count as healthy.
  const failing = { ...job(['false']), update: { minHealthyTime: '30s' } }
  await agent!.request('POST', '/v1/jobs?upsert=true', failing)
  await until(async () => (await runs())?.state === 'reverted', 'the second has failed', 60_000)
  await open('submit/site')
  await page.locator('.say').getByText('No changes').waitFor()
  await page.locator('.cm-line', { hasText: 'sleep' }).waitFor()
  await page.getByRole('link', { name: 'open the failed version' }).click()
  await page.getByText('which failed').waitFor()
  await page.locator('.cm-line', { hasText: 'false' }).waitFor()
})

test('fields are completed from the schema', async () => {
  await open('submit?example=batch')
  await endOfLine('id: report')
  await page.keyboard.type('\nprio')
  // The editor ignores keys for a moment when the list opens, but not the mouse.
  await page.getByRole('option', { name: 'priority' }).click()
  await page.locator('.cm-line', { hasText: 'priority: ' }).waitFor()
  assert.equal(complaints, [])
})

test('the search finds a node by its name, and drains it', async () => {
  const [agent] = cluster.agents
  await open('')
  await page.getByRole('button', { name: 'Search' }).waitFor()
  await page.keyboard.press('Control+k')
  const { name } = await agent!.get<{ name: string }>('/v1/cluster')
  await page.getByRole('combobox').fill(`drain ${name}`)
  await page.getByRole('option', { name: `Drain ${name}` }).waitFor()
  await page.keyboard.press('Enter')
  await page.getByText('Select again to confirm').waitFor()
  await page.keyboard.press('Enter')
  const isDrained = async () =>
    (await agent!.get<{ draining: boolean }>(`/v1/nodes/${name}`)).draining
  await until(isDrained, 'the node is drained', 30_000)
  await agent!.request('POST', `/v1/nodes/${name}/drain`, { draining: false })
  assert.equal(complaints, [])
})

test('the search finds variables, volumes, backups, and instances in a folder', async () => {
  const agent = cluster.agents[0]!
  const job = { ...sleeper('shop/db', 1), volumes: [{ name: 'data', size: 16 }] }
  await agent.request('POST', '/v1/jobs', job)
  await agent.request('POST', '/v1/variables', { 'shop/motd': 'hello' })
  await until(() => isRunning(agent, 'shop/db', 1), 'the job runs', 60_000)
  const { id, allocation } = (await agent.get<{ items: Volume[] }>('/v1/volumes?job=shop/db'))
    .items[0]!
  await open('')
  await page.getByRole('link', { name: 'shop/db' }).first().waitFor()
  await page.keyboard.press('Control+k')
  for (const [text, name] of [
    ['motd', /Variable$/],
    [id, /Volume$/],
    ['backup', /^Backups/],
    [allocation!, /Instance$/],
  ] as const) {
    await page.getByRole('combobox', { name: /^Find/ }).fill(text)
    await page.getByRole('option', { name }).waitFor()
  }
  await page.keyboard.press('Escape')
  await agent.request('DELETE', '/v1/variables/shop%2Fmotd')
  await agent.request('DELETE', '/v1/jobs/shop%2Fdb')
  assert.equal(complaints, [])
})

test('a job with parameters is run with what somebody types', async () => {
  const [agent] = cluster.agents
  const tasks = [{ name: 'main', process: { command: ['sh', '-c', 'cat "$STARLING_PAYLOAD"'] } }]
  const parameters = { required: ['width'], payload: 'required' }
  await agent!.request('POST', '/v1/jobs', { id: 'resize', type: 'batch', parameters, tasks })
  await open('schedules/resize')
  await page.getByText('needs width and a payload').waitFor()
  await page.getByLabel('width').fill('640')
  await page.getByLabel('Payload').fill('größe')
  await page.getByRole('button', { name: 'Run', exact: true }).click()
  await page.waitForURL(/#\/jobs\/resize%40/)
  const run = decodeURIComponent(page.url().split('/').at(-1)!)
  const readLogs = async () => (await agent!.request('GET', `/v1/jobs/${run}/logs`)).text()
  await until(async () => (await readLogs()).includes('größe'), 'it has written the file', 30_000)
})

test('a secret that is set in the browser reaches the cluster, and no page shows it', async () => {
  await open('secrets')
  await page.getByLabel('Name').fill('shop/db')

  const form = page.getByRole('region', { name: 'Set a secret' })
  await form.getByLabel('Value').fill('hunter2')
  await form.getByRole('button', { name: 'Set', exact: true }).click()
  await page.getByText('shop/db is set.').waitFor()
  const isKnown = async () => {
    const { items } = await cluster.agents[1]!.get<{ items: { name: string }[] }>('/v1/secrets')
    return items.some(({ name }) => name === 'shop/db')
  }
  await until(isKnown, 'the other agent knows it', 30_000)
  assert.not((await page.content()).includes('hunter2'))
})

test.run()
end.run()
