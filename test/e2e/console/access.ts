/** Tokens, the audit log, and what the console offers to a token that may only read. */
import * as assert from 'uvu/assert'
import { cluster, consoleSuite, open, page, press, says } from './bed.ts'

const test = consoleSuite('access')

const buttons = (name: RegExp) => page.getByRole('button', { name }).count()

test('a reader is offered no change, and his token is noted and revoked', async () => {
  const drain = page.getByRole('button', { name: 'Drain', exact: true })
  await open('nodes/n2')
  await drain.waitFor()
  await open('access')
  await page.getByLabel('Name').fill('carol')
  await press('Create token')
  const token = (await page.locator('pre.cmd').textContent())!
  await page.evaluate((text) => sessionStorage.setItem('starling-token', text), token)
  await open('access')
  await says('You have the role read in all folders.')
  assert.is(await buttons(/Create token|Revoke/), 0)
  await page.goto(page.url().replace('access', 'nodes/n2'))
  await says(/Healthy|Degraded/)
  assert.is(await buttons(/Drain|Add/), 0)
  assert.is(await page.getByRole('link', { name: 'Submit a job' }).count(), 0)
  await page.evaluate(() => sessionStorage.clear())
  await open('access')
  await page.getByRole('cell', { name: 'POST /v1/tokens' }).waitFor()
  await press('Revoke carol')
  await press('Revoke permanently?')
  await page.getByText('No active tokens.').waitFor()
})

test('over plain HTTP the login goes to HTTPS, unless the agent accepts tokens without it', async () => {
  for (const needsTls of [true, false]) {
    const remote = await page.context().browser()!.newPage()
    // A browser trusts loopback, so the page gets another origin, and the answers for a remote client.
    await remote.route('**', async (route) => {
      const { pathname } = new URL(route.request().url())
      if (pathname === '/v1/login') return route.fulfill({ json: { issuer: null, needsTls } })
      if (pathname.startsWith('/v1/')) return route.fulfill({ status: 401, json: {} })
      await route.fulfill({
        response: await route.fetch({ url: cluster.agents[0]!.api + pathname }),
      })
    })
    await remote.goto('http://agent.test:4600/#/jobs', { waitUntil: 'commit' })
    await remote.getByLabel('Token').waitFor()
    assert.is(remote.url(), `${needsTls ? 'https' : 'http'}://agent.test:4600/#/jobs`)
    await remote.unrouteAll({ behavior: 'ignoreErrors' })
    await remote.close()
  }
})

test.run()
