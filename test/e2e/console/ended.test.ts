/** An instance's log and usage outlast its allocation, its job and its agent. */
import * as assert from 'uvu/assert'
import { until } from '../../../scripts/cluster/cluster.ts'
import { said, starling } from '../../../scripts/testbed/client/command-line.ts'
import { runningOf } from '../../../scripts/testbed/client/shapes.ts'
import { cluster, complaints, consoleSuite, end, open, page } from './bed.ts'

const test = consoleSuite('ended')
const boundMs = 180_000
const asked = () => cluster.agents[0]!
const listed = async () => (await asked().get('/v1/jobs/shop%2Fweb/ended')).items
let first: string

function release(number: number) {
  const command = ['sh', '-c', `echo "<b>Release</b> ${number}"; echo ready; exec sleep 600`]
  const job = {
    id: 'shop/web',
    constraints: [{ attribute: 'node.name', operator: '=', value: 'n2' }],
    update: { minHealthyTime: '0s' },
    tasks: [{ name: 'main', process: { command } }],
  }
  return said(asked(), 'run - --yes --wait', JSON.stringify(job))
}

test('the CLI lists and searches instances that the cluster has forgotten', async () => {
  await release(1)
  first = (await runningOf(asked(), 'shop/web'))[0]!.id
  const stats = () => asked().get(`/v1/allocations/${first}/stats?since=1h`)
  await until(async () => (await stats()).samples.length > 1, 'it has samples', boundMs)
  for (let number = 2; number <= 8; number++) await release(number)
  const isGone = async () => !(await asked().request('GET', `/v1/allocations/${first}`)).ok
  await until(isGone, 'the first allocation is removed', boundMs)
  await until(async () => (await listed()).length === 7, 'seven are kept', boundMs)
  assert.match(await said(asked(), 'ended shop/web'), first)
  assert.match(await said(asked(), `ended shop/web ${first}`), /Release<\/b> 1\n.* ready/)
  const found = await said(asked(), 'ended shop/web --search release')
  assert.is(found.match(/\S+$/gm)!.join(), '1,2,3,4,5,6,7')
})

test('access is checked by job, so another job does not lead to the copy', async () => {
  for (const part of ['logs', 'usage']) {
    const answer = await asked().request('GET', `/v1/jobs/other/ended/${first}/${part}?node=n2`)
    assert.is(answer.status, 404)
  }
})

test('a lost node is named, and has the copies after its restart', async () => {
  await cluster.agents[1]!.kill()
  assert.match((await starling(asked(), 'ended shop/web')).err, 'no data from node n2')
  cluster.agents[1]!.start()
  await until(async () => (await listed()).length >= 7, 'it answers again', boundMs)
})

test('the console shows the memory graph, and searches the log', async () => {
  await open('jobs/shop/web')
  await page.getByRole('link', { name: 'Ended instances' }).click()
  await page.getByRole('link', { name: first }).click()
  await page
    .getByRole('img', { name: /^Memory: at most/ })
    .locator('canvas')
    .waitFor()
  await page.getByText('<b>Release</b> 1').waitFor()
  await page.getByLabel('Search the log').fill('READY')
  await page.keyboard.press('Enter')
  await page.getByText('last 1 line').waitFor()
  assert.equal(complaints, [])
})

test.run()
end.run()
