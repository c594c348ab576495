/** Tokens, the audit log, and what the console offers to a token that may only read. */
import * as assert from 'uvu/assert'
import { consoleSuite, open, page, press, says } from './bed.ts'

const test = consoleSuite('access')

const buttons = (name: RegExp) => page.getByRole('button', { name }).count()

test('a reader is offered no change, and his token is noted and revoked', async () => {
  const drain = page.getByRole('button', { name: 'Drain', exact: true })
  await open('nodes/n2')
  await drain.waitFor()
  await open('access')
  await page.getByLabel('Name').fill('carol')
  await press('Make a token')
  const token = (await page.locator('pre.cmd').textContent())!
  await page.evaluate((text) => sessionStorage.setItem('starling-token', text), token)
  await open('access')
  await says('You have the role read in all folders.')
  assert.is(await buttons(/Make a token|Revoke/), 0)
  await page.goto(page.url().replace('access', 'nodes/n2'))
  await says(/n2/)
  assert.is(await buttons(/Drain|Add/), 0)
  assert.is(await page.getByRole('link', { name: 'Submit a job' }).count(), 0)
  await page.evaluate(() => sessionStorage.clear())
  await open('access')
  await page.getByRole('cell', { name: 'POST /v1/tokens' }).waitFor()
  await press('Revoke carol')
  await press('Revoke it permanently')
  await page.getByText('None is valid.').waitFor()
})

test.run()
