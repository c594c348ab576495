/** An instance's log and usage outlast its allocation, its job and its agent. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { until } from '../../../scripts/cluster/cluster.ts'
import { said, starling } from '../../../scripts/testbed/client/command-line.ts'
import { runningOf, untilAgreed } from '../../../scripts/testbed/client/shapes.ts'
import {
  cluster,
  complaints,
  consoleSuite,
  end,
  hasTitle,
  menuLink,
  open,
  page,
  says,
} from './bed.ts'
import { barriersOf } from './page-checks.ts'

const dayMs = 86_400_000
const clockFile = (): string => join(cluster.directory, 'clock')

// The agents begin yesterday.
const test = consoleSuite('ended', undefined, () => {
  writeFileSync(clockFile(), String(-1.1 * dayMs))
  const preload = new URL('../../../scripts/testbed/wrong-clock.ts', import.meta.url).href
  return { WRONG_CLOCK_FILE: clockFile(), NODE_OPTIONS: `--no-warnings --import=${preload}` }
})
const boundMs = 180_000
const asked = () => cluster.agents[0]!
/** It runs all instances, so its own answers never lack them. */
const owner = () => cluster.agents[1]!
const listed = async () => (await asked().get('/v1/jobs/shop%2Fweb/ended')).items
let first: string
let killed: string

function release(number: number, id = 'shop/web') {
  const command = ['sh', '-c', `echo "<b>Release</b> ${number}"; echo ready; exec sleep 600`]
  const job = {
    id,
    restart: { attempts: 0 },
    constraints: [{ attribute: 'node.name', operator: '=', value: 'n2' }],
    update: { minHealthyTime: '0s' },
    tasks: [{ name: 'main', process: { command } }],
  }
  return said(asked(), 'run - --yes --wait', JSON.stringify(job))
}

test('the CLI lists and searches instances that the cluster has forgotten', async () => {
  await release(1, 'shop/worker')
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

test('the CLI draws a job across its deployments, and an ended instance', async () => {
  await untilAgreed(cluster.agents)
  const job = await said(owner(), 'top shop/web --since 1h')
  assert.match(job, /Memory: peak .*└─*▲.*deployed shop\/web version 8/s, job)
  const { samples: own } = JSON.parse(await said(owner(), `ended shop/web ${first} --graph --json`))
  const { samples: all } = await owner().get('/v1/jobs/shop%2Fweb/usage')
  assert.ok(all[0].at <= own[0].at + 30_000, JSON.stringify({ own, all }))
  const one = await said(owner(), `ended shop/web ${first} --graph`)
  assert.match(one, `${first}  Memory: peak`, one)
})

test('access is checked by job, so another job does not lead to the copy', async () => {
  for (const part of ['logs', 'usage']) {
    const answer = await asked().request('GET', `/v1/jobs/other/ended/${first}/${part}?node=n2`)
    assert.is(answer.status, 404)
  }
})

test('a lost node is named, and has the copies and its own history a day later', async () => {
  const [worker] = await runningOf(owner(), 'shop/worker')
  killed = worker!.id
  const stats = () => owner().get(`/v1/allocations/${killed}/stats?since=1h`)
  await until(async () => (await stats()).samples.length > 0, 'it has a sample', boundMs)
  process.kill(worker!.tasks[0]!.pid!, 'SIGKILL')
  const isKept = async () => (await said(asked(), 'ended shop/worker')).includes(killed)
  await until(isKept, 'the killed instance is kept', boundMs)
  await owner().kill()
  for (const words of ['ended shop/web', 'top --since 1h'])
    assert.match((await starling(asked(), words)).err, 'no data from node n2')
  await Promise.all(cluster.running.map((agent) => agent.kill()))
  writeFileSync(clockFile(), '0')
  for (const agent of cluster.agents) agent.start()
  await cluster.whole()
  await until(async () => (await listed()).length >= 7, 'it answers again', boundMs)
  const host = async () => (await asked().get('/v1/host-usage?node=n2&since=7d')).items[0]
  await until(
    async () => (await host())?.samples[0].at < Date.now() - dayMs,
    "it has yesterday's load",
    boundMs,
  )
  const graphs = await said(owner(), 'top --since 7d --node n2')
  assert.match(graphs, /n2 {2}Load.*n2 {2}Host memory.*n2 {2}Disk/s, graphs)
})

test("the log and memory of yesterday's killed instance are three clicks from the overview", async () => {
  const { items } = await owner().get('/v1/jobs/shop%2Fworker/ended?until=1d')
  assert.equal(
    items.map((each) => [each.allocation, each.state]),
    [[killed, 'failed']],
  )
  page.setDefaultTimeout(boundMs)
  await open('')
  await menuLink('Jobs').click()
  await page.getByRole('link', { name: 'worker', exact: true }).click()
  await page.getByRole('link', { name: killed }).click()
  await hasTitle(killed)
  await says(/Failed at \d+ \w+, /)
  const memory = page.getByRole('img', { name: /^Memory: peak/ })
  await memory.locator('.series[d^="M"]').waitFor({ state: 'attached' })
  await memory.getByText(/MiB/).first().waitFor()
  await page.getByText('<b>Release</b> 1').waitFor()
  await page.getByLabel('Search the log').fill('READY')
  await page.keyboard.press('Enter')
  await page.getByText('last 1 line').waitFor()
  assert.equal(await barriersOf(page), [])
  assert.equal(complaints, [])
})

test("a node's page draws the host, with marks for deployments", async () => {
  await open('nodes/n2?since=7d')
  for (const name of [/^Load/, /^Host memory/, /^Disk: peak/])
    await page.getByRole('img', { name }).getByText('v8').waitFor()
  assert.equal(complaints, [])
})

test.run()
end.run()
