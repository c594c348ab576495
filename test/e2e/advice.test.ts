/** Advice rests on what the kernel has seen, and the command that it names works. */
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { root } from '../../scripts/cluster/checkout.ts'
import { type LocalAgent, LocalCluster } from '../../scripts/cluster/cluster.ts'
import { until, untilAnswer } from '../../scripts/cluster/wait.ts'
import { said, says, starling } from '../../scripts/testbed/client/command-line.ts'
import { isRolledOut } from '../../scripts/testbed/client/shapes.ts'
import { limitsHere, noLimits } from '../node/tasks/runtime/fixture.ts'
import { skipIf } from '../skip.ts'

const test = skipIf((await limitsHere()) === 'none' && noLimits, suite('e2e/advice'))
const patienceMs = 180_000
let cluster: LocalCluster
let agent: LocalAgent

function setClock(aheadMs: number): string {
  const file = join(cluster.directory, 'clock')
  writeFileSync(`${file}.new`, String(aheadMs))
  renameSync(`${file}.new`, file)
  return file
}

/** The task uses `peak` MiB for a moment at its start, and almost nothing afterwards. */
async function submit(id: string, { memory, peak }, more = {}): Promise<void> {
  const script = `dd if=/dev/zero of=/dev/null bs=${peak}M count=1 && echo survived && exec sleep 9999`
  const tasks = [
    { name: 'main', process: { command: ['sh', '-c', script] }, resources: { cpu: 1000, memory } },
  ]
  await said(
    agent,
    'run -',
    JSON.stringify({ id, tasks, update: { minHealthyTime: '1s' }, ...more }),
  )
}

/** Runs the advised command, and returns the memory with which the job then runs. */
async function followAdvice(job: string): Promise<number> {
  const [, command] = /`starling (.*?)`/.exec(await said(agent, `advice ${job}`))!
  await said(agent, command)
  await until(() => isRolledOut(agent, job), `${job} is rolled out`, patienceMs)
  await says(agent, `logs ${job}`, /survived/)
  return (await agent.get(`/v1/jobs/${job}`)).spec.tasks[0].resources.memory
}

test.before(async () => {
  cluster = new LocalCluster({ agents: 1, cpu: 8000, memory: 1024, runtime: 'process' })
  agent = await cluster.add([], {
    WRONG_CLOCK_FILE: setClock(0),
    NODE_OPTIONS: `--no-warnings --import=${root}/scripts/testbed/wrong-clock.ts`,
  })
  await cluster.whole()
  await submit('roomy', { memory: 600, peak: 100 })
})

test.after(() => cluster?.stop())

test('the first OOM kill is enough for advice that cures it', async () => {
  await submit('tight', { memory: 64, peak: 90 }, { restart: { delay: '5m' } })
  await says(agent, 'advice tight', /tight was OOM-killed.*Request 128 MiB/s)
  assert.is(await followAdvice('tight'), 128)
  assert.not.match(await said(agent, 'advice tight'), 'OOM')
})

test('a smaller request covers a peak between two samples', async () => {
  await untilAnswer(
    () => agent.get('/v1/usage?job=roomy&since=1d'),
    ({ items }) => items[0]?.most?.memory >= 90,
    'the peak is known',
    patienceMs,
  )
  setClock(2 * 3_600_000)
  // The cluster follows its machines' clocks only after a minute.
  await untilAnswer(
    () => agent.get('/v1/advice'),
    ({ items }) => items.some(({ job, kind }) => job === 'roomy' && kind === 'asks-too-much'),
    'roomy gets advice',
    patienceMs,
  )
  assert.match(await said(agent, 'advice roomy'), 'requests more memory')
  const memory = await followAdvice('roomy')
  assert.ok(memory > 100 && memory < 200, `${memory} MiB`)
})

test('no more is advised than a node has', async () => {
  for (const job of ['tight', 'roomy']) await agent.request('DELETE', `/v1/jobs/${job}`)
  await submit('large', { memory: 520, peak: 540 }, { restart: { delay: '5m' } })
  await says(agent, 'advice large', /OOM-killed.*add a larger node/s)
  assert.not.match(await said(agent, 'advice large'), '--apply')
  assert.match((await starling(agent, 'advice large --apply')).err, 'none has 1040 MiB')
})

test.run()
