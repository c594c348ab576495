/** Packages, their volumes and files in the browser. Nothing is downloaded: what it installs fits on no node. */
import * as assert from 'uvu/assert'
import type { Job } from '../../../node/api/jobs.ts'
import { until } from '../../../scripts/cluster/cluster.ts'
import { isRunning, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { cluster, complaints, consoleSuite, menuLink, open, page, press, says } from './bed.ts'
import { barriersOf } from './page-checks.ts'

/** Looks like a package that was installed with these options. */
const labels = {
  package: 'redis',
  'package.name': 'shop/cache',
  'package.version': '7.0.0-1',
  'package.option.memory': '128',
}

const test = consoleSuite('packages', async () => {
  const volumes = [{ name: 'data', size: 10 }]
  const job = sleeper('shop/cache', 1, {}, { labels, volumes, update: { minHealthyTime: '100ms' } })
  await cluster.agents[0]!.request('POST', '/v1/jobs', job)
  await until(() => isRunning(cluster.agents[0]!, 'shop/cache', 1), 'the job runs', 30_000)
})

const exists = async (path: string) =>
  (await cluster.agents[0]!.request('GET', path)).status === 200

test('a package is installed by a form of its options, and taken away again', async () => {
  await open('packages')
  await page.getByRole('link', { name: 'redis', exact: true }).click()
  await page.getByText('Create redis').waitFor()
  await page.getByLabel('disk').fill('10')
  await page.getByText('the option disk must be a whole number of at least 64').waitFor()
  await page.getByLabel('disk').fill('999999999')
  await page.getByText('1 instance would be pending').waitFor()
  await page.getByText('The secret redis-password will be generated.').waitFor()
  await press('Install')
  await says(/redis: 1 of 1 pending/)
  const { spec } = await cluster.agents[0]!.get<Job>('/v1/jobs/redis')
  assert.is(spec.volumes![0]!.size, 999_999_999)
  assert.ok(await exists('/v1/secrets/redis-password'))
  await press('Uninstall')
  await press('Stop redis? Volumes are kept')
  await until(async () => !(await exists('/v1/jobs/redis')), 'it is gone', 30_000)
  assert.equal(complaints, [])
})

test('what is installed says how to use it, and keeps the options that nobody changes', async () => {
  await open('packages')
  await page.getByRole('link', { name: 'shop/cache' }).click()
  await says('shop/cache: running.')
  await page.getByText('Tasks reach it at cache:6379').waitFor()
  await page.getByRole('button', { name: 'Upgrade to' }).waitFor()
  assert.is(await page.getByLabel('memory').inputValue(), '128')
  await page.getByText('tasks[0].name').waitFor()
  assert.equal(await barriersOf(page), [])
})

test('a volume is deleted once nobody uses it', async () => {
  await open('')
  await menuLink('Volumes').click()
  await says(/1 in use/)
  assert.is(await page.getByRole('button', { name: /^Delete/ }).count(), 0)
  await cluster.agents[0]!.request('DELETE', '/v1/jobs/shop%2Fcache')
  await press('Delete the volume data of shop/cache 0')
  await press('Delete all data?')
  await says('No volumes.')
  assert.equal(await barriersOf(page), [])
  assert.equal(complaints, [])
})

test.run()
