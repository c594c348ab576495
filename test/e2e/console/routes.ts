/** Routes and certificates on their own page, with their job and service, and in the search. */
import * as assert from 'uvu/assert'
import { sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { cluster, complaints, consoleSuite, open, page, says } from './bed.ts'
import { barriersOf } from './page-checks.ts'

const test = consoleSuite('routes', async () => {
  const job = sleeper('routed', 1)
  const routes = [
    { host: 'shop.example.com', path: '/api' },
    { host: 'pay.example.com', tls: { acme: true } },
  ]
  await cluster.agents[0]!.request('POST', '/v1/jobs', {
    ...job,
    tasks: [{ ...job.tasks[0], ports: [{ name: 'http' }] }],
    services: [{ name: 'front', port: 'http', routes }],
  })
})

test.after(async () => {
  await cluster?.agents[0]?.request('DELETE', '/v1/jobs/routed')
})

test('a route is shown with its job, with its service and on its page', async () => {
  for (const address of ['jobs/routed', 'services/front', 'routes']) {
    await open(address)
    await page.getByRole('region', { name: 'Routes' }).getByText('shop.example.com/api').waitFor()
  }
  await says('1 of 2 routes has a problem.')
  assert.equal(await barriersOf(page), [])
})

test('the search finds a host and its certificate', async () => {
  await page.keyboard.press('Control+k')
  await page.getByRole('combobox').fill('pay.example')
  await page.getByRole('option', { name: /to front/ }).waitFor()
  await page.getByRole('option', { name: /Certificate/ }).click()
  await page.waitForURL(/routes\/pay\.example\.com/)
  await page.getByRole('region', { name: 'Certificates' }).getByText('not issued yet').waitFor()
  assert.equal(complaints, [])
})

test('no page with routes, nor the overview, is wider than the window', async () => {
  const usual = page.viewportSize()!
  for (const [address, region] of [
    ['', 'Capacity'],
    ['routes', 'Routes'],
    ['jobs/routed', 'Routes'],
  ] as const) {
    await open(address)
    await page.getByRole('region', { name: region }).waitFor()
    for (const width of [390, 1200]) {
      await page.setViewportSize({ width, height: 800 })
      await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth)
    }
  }
  await page.setViewportSize(usual)
})

test.run()
