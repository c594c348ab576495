/** Every page of the console, with a real cluster behind it that has some trouble. */
import * as assert from 'uvu/assert'
import { until } from '../../../scripts/cluster/cluster.ts'
import { isRunning, runningOf, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { Framework } from '../dcos/framework.ts'
import { cluster, complaints, consoleSuite, page } from './bed.ts'
import { barriersOf } from './page-checks.ts'

/** It would change the page if it were taken for HTML, and turn it round if the direction of text were obeyed. */
const hostile = '<img src=x onerror="document.title=1">\u202e\u0007'

const test = consoleSuite('pages', async () => {
  const submit = (job: object) => cluster.agents[0]!.request('POST', '/v1/jobs', job)
  await submit(sleeper('shop/cart', 3))
  await submit(sleeper('shop/large', 2, { cpu: 1500 }, { labels: { team: hostile } }))
  await submit(sleeper('ml/train', 1, { gpu: 4 }))
  await until(() => isRunning(cluster.agents[0]!, 'shop/cart', 3), 'the job runs', 30_000)
})

/** The opening sentence of each page while the cluster is as above. */
const openings: readonly [string, RegExp][] = [
  ['', /ml\/train|shop/],
  ['nodes', /3 nodes/],
  ['nodes/n2', /n2|1 node/],
  ['jobs', /wait/],
  ['jobs/shop/cart', /instances/],
  ['jobs/ml/train', /waits?/],
  ['capacity', /allocated/],
  ['what-if', /What would happen/],
  ['submit', /Submit a job/],
  ['submit/shop/cart', /Change shop\/cart/],
  ['packages', /No package is installed/],
  ['packages/kafka', /Install kafka/],
  ['services', /service/],
  ['routes', /There is no route/],
  ['network', /The mesh is off/],
  ['schedules', /Nothing runs by itself/],
  ['frameworks', /No Mesos framework/],
  ['resources', /There is no custom resource/],
  ['volumes', /There is no volume/],
  ['artifacts', /No node stores any artifact/],
  ['secrets', /There is no secret/],
  ['events', /gone wrong/],
  ['access', /You have the role admin/],
  ['simulations', /No simulated run is open/],
  ['settings', /runs version/],
  ['nowhere', /./],
]

for (const [address, opening] of openings)
  test(`#/${address} answers its question, and everybody can use it`, async () => {
    await page.goto(`${cluster.agents[0]!.api}/#/${address}`)
    await page.waitForFunction(
      (pattern) => new RegExp(pattern).test(document.querySelector('h1')?.textContent ?? ''),
      opening.source,
    )
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme })
      assert.equal(await barriersOf(page), [], colorScheme)
    }
    assert.equal(complaints, [])
  })

test('a what-if shows where the work of a lost node would go', async () => {
  const [runs] = await runningOf(cluster.agents[0]!, 'shop/cart')
  await page.goto(`${cluster.agents[0]!.api}/#/what-if?lose=${runs!.node}`)
  await page.getByRole('button', { name: 'Predict' }).click()
  // A prediction has the lowest priority, so it waits for all else on a busy machine.
  await page.getByRole('heading', { name: /would move/ }).waitFor({ timeout: 130_000 })
  const moves = await page.getByRole('region', { name: 'Moves' }).textContent()
  assert.match(moves!, new RegExp(`cart ${runs!.slot}${runs!.node} → n`))
  assert.is((await runningOf(cluster.agents[0]!, 'shop/cart')).length, 3, 'nothing has happened')
  assert.equal(await barriersOf(page), [])
})

test('a line for new machines is made and revoked, and an upgrade says why it cannot begin', async () => {
  await page.goto(`${cluster.agents[0]!.api}/#/settings`)
  await page.getByRole('button', { name: 'Create a join command' }).click()
  await page.getByText(/^starling agent --join .* --join-token /).waitFor()
  const revoke = page.getByRole('button', { name: /^Revoke / })
  await revoke.click()
  await revoke.waitFor({ state: 'detached' })
  await page.getByLabel('Version').fill('9.0.0')
  await page.getByRole('button', { name: 'Upgrade' }).click()
  await page.getByRole('button', { name: 'Replace the agent on every node' }).click()
  await page.getByText(/cannot replace itself/).waitFor()
  assert.equal(await barriersOf(page), [])
  // The browser complains of the refusal.
  complaints.length = 0
})

test('a framework of Mesos is listed, and is torn down', async () => {
  const framework = await new Framework(cluster.agents[1]!.api).subscribe({ name: hostile })
  await page.goto(`${cluster.agents[0]!.api}/#/frameworks`)
  await page.getByRole('heading', { name: '1 framework runs 0 tasks.' }).waitFor()
  assert.equal(await barriersOf(page), [])
  await page.getByRole('button', { name: /^Tear down/ }).click()
  await page.getByRole('button', { name: 'End it and all its tasks' }).click()
  await framework.gets(({ error }) => error?.message === 'Framework has been removed')
  await page.getByRole('heading', { name: /No Mesos framework/ }).waitFor()
  assert.equal(complaints, [])
})

test.run()
