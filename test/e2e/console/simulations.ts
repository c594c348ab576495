/** A simulated run in the console: its file is opened, and all pages show it at the chosen moment. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { simulated } from '../../../scripts/testbed/client/command-line.ts'
import { cluster, complaints, consoleSuite, page, says } from './bed.ts'
import { barriersOf } from './page-checks.ts'

const reportOf = () => join(cluster.directory, 'report')

const test = consoleSuite('simulations', async () => {
  const file = join(cluster.directory, 'one-dies.yaml')
  writeFileSync(file, scenario)
  const { code } = await simulated(`sim ${file} --seed 7 --report ${reportOf()}`)
  assert.is(code, 0)
})

const scenario = `name: one-dies
about: One of twelve agents dies, and comes back.
members: { count: 12 }
start: warm
workload: [{ load: jobs, within: 1s, jobs: 4, count: 1..3 }]
faults: [{ fault: power-off, at: 4s, target: { members: [n3] }, for: 6s }]
durations: { safety: 14s }
`

const goTo = (hash: string) => page.evaluate((to) => location.assign(to), hash)

test('the pages show a simulated cluster, at any moment, and then the real one again', async () => {
  await page.goto(`${cluster.agents[0]!.api}/#/simulations`)
  await says(/No simulation is open/)
  assert.equal(await barriersOf(page), [])
  await page.setInputFiles('input[type=file]', join(reportOf(), 'timeline.jsonl'))
  await says(/one-dies passed/)
  assert.equal(await barriersOf(page), [])

  await goTo('#/nodes')
  await says(/12 nodes/)
  const time = page.getByRole('slider', { name: /Simulation time/ })
  await time.fill('0')
  await says(/all healthy/)
  await time.fill(String(await time.getAttribute('max')))
  await goTo('#/jobs/job-1')
  await says(/instances? run/)
  await page.getByRole('button', { name: 'Restart' }).click()
  await page.getByText('A simulation is read-only').waitFor()
  await page.getByRole('button', { name: 'Logs', exact: true }).last().click()
  await page.getByText('A simulation contains only nodes').waitFor()
  assert.is(await page.getByText(/is not responding|Connection lost/).count(), 0)
  await goTo('#/')
  await page.getByText('12 nodes').first().waitFor()

  await page.getByText('Close simulation').click()
  await page.getByText(/on 3 nodes/).waitFor()
  assert.equal(complaints, [])
})

test('a run that goes on is shown as far as it is written', async () => {
  const text = readFileSync(join(reportOf(), 'timeline.jsonl'), 'utf8')
  const part = join(cluster.directory, 'part.jsonl')
  writeFileSync(part, text.slice(0, text.length / 2))
  await goTo('#/simulations')
  await page.setInputFiles('input[type=file]', part)
  await says(/one-dies is incomplete/)
  await page.getByText('Close simulation').click()
  await says(/No simulation is open/)
})

test('a file that is no timeline is refused in a sentence', async () => {
  await goTo('#/simulations')
  await page.setInputFiles('input[type=file]', join(reportOf(), 'report.json'))
  await page.getByRole('alert').filter({ hasText: 'not a simulation timeline' }).waitFor()
})

test.run()
