/** Every page of the console, with a real cluster behind it that has some trouble. */
import * as assert from 'uvu/assert'
import { until } from '../../../scripts/cluster/cluster.ts'
import { isRunning, runningOf, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { Framework } from '../dcos/framework.ts'
import { cluster, complaints, consoleSuite, hasTitle, menuLink, open, page, says } from './bed.ts'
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
const openings: readonly [address: string, title: string, summary: RegExp][] = [
  ['', 'Overview', /ml\/train|shop/],
  ['nodes', 'Nodes', /3 nodes/],
  ['nodes/n2', 'n2', /Healthy|Degraded/],
  ['jobs', 'Jobs', /pending/],
  ['jobs/shop/cart', 'shop/cart', /instances/],
  ['jobs/ml/train', 'ml/train', /pending/],
  ['capacity', 'Capacity', /reserved/],
  ['what-if', 'What if', /Predict/],
  ['submit', 'Submit', /New job/],
  ['submit/shop/cart', 'shop/cart', /Edit job/],
  ['packages', 'Packages', /No packages/],
  ['packages/kafka', 'kafka', /Install/],
  ['services', 'Services', /service/],
  ['routes', 'Routes', /No routes/],
  ['network', 'Network', /off/],
  ['schedules', 'Schedules', /No scheduled jobs/],
  ['frameworks', 'Frameworks', /No Mesos framework/],
  ['resources', 'Custom resources', /No custom resources/],
  ['volumes', 'Volumes', /No volumes/],
  ['backups', 'Backups', /No backups/],
  ['artifacts', 'Artifacts', /No artifacts/],
  ['secrets', 'Secrets', /No secrets/],
  ['events', 'Events', /failure/],
  ['access', 'Access', /You have the role admin/],
  ['simulations', 'Simulations', /No simulation/],
  ['settings', 'Settings', /runs version/],
  ['nowhere', 'Not found', /no page/],
]

for (const [address, title, summary] of openings)
  test(`#/${address} has its title and status, and everybody can use it`, async () => {
    await page.goto(`${cluster.agents[0]!.api}/#/${address}`)
    await hasTitle(title)
    await says(summary)
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme })
      assert.equal(await barriersOf(page), [], colorScheme)
    }
    assert.equal(complaints, [])
  })

test('the menu hides unused pages, which stay reachable', async () => {
  await open('jobs')
  await says(/pending/)
  const listed = await page.locator('.rank2 a').allTextContents()
  assert.equal(listed, ['Packages', 'Backups', 'Secrets', 'Events', 'Access', 'Settings', 'More'])
  await menuLink('More').click()
  await page.getByRole('link', { name: 'Frameworks' }).click()
  await hasTitle('Frameworks')
})

test('a what-if shows where the work of a lost node would go', async () => {
  const [runs] = await runningOf(cluster.agents[0]!, 'shop/cart')
  await page.goto(`${cluster.agents[0]!.api}/#/what-if?lose=${runs!.node}`)
  await page.getByRole('button', { name: 'Predict' }).click()
  // A prediction has the lowest priority, so it waits for all else on a busy machine.
  await says(/would move/, 130_000)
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
  await page.getByRole('button', { name: 'Upgrade all nodes?' }).click()
  await page.getByText(/cannot replace itself/).waitFor()
  assert.equal(await barriersOf(page), [])
  // The browser complains of the refusal.
  complaints.length = 0
})

test('a framework of Mesos is listed, and is torn down', async () => {
  const framework = await new Framework(cluster.agents[1]!.api).subscribe({ name: hostile })
  await open('')
  await menuLink('Frameworks').click()
  await says('1 framework runs 0 tasks.')
  assert.equal(await barriersOf(page), [])
  await page.getByRole('button', { name: /^Tear down/ }).click()
  await page.getByRole('button', { name: 'Stop all its tasks?' }).click()
  await framework.gets(({ error }) => error?.message === 'Framework has been removed')
  await says(/No Mesos framework/)
  assert.equal(complaints, [])
})

test.run()
