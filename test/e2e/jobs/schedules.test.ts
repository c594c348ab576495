/**
 * A scheduled job on real agents: each time runs once, although its steward is killed, and people can see, pause and
 * repeat it.
 */
import { spawn } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { program } from '../../../scripts/cluster/checkout.ts'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { said, says, starling } from '../../../scripts/testbed/client/command-line.ts'
import { untilAgreed } from '../../../scripts/testbed/client/shapes.ts'

const schedules = suite('e2e/schedules')
const boundMs = 60_000
let cluster: LocalCluster
const agent = (i: number) => cluster.agents[i]!

schedules.before(async () => {
  cluster = await LocalCluster.start({ agents: 3, cpu: 1000, memory: 1024 })
})

schedules.after(async () => {
  await cluster?.stop()
})

/** The scheduled time of each run that has begun. */
function begun(): string[] {
  const file = join(cluster.directory, 'begun')
  return existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : []
}

function job(): string {
  const note = `echo "$STARLING_SCHEDULED_TIME" | tee -a ${join(cluster.directory, 'begun')}`
  const tasks = [{ name: 'main', process: { command: ['sh', '-c', note] } }]
  const schedule = { every: '3s' }
  return JSON.stringify({ id: 'tick', type: 'batch', schedule, restart: { attempts: 0 }, tasks })
}

schedules('each time runs once while the steward is killed', async () => {
  assert.match(await said(agent(0), 'plan -', job()), /The next runs would start at \S+ \S+, /)
  await said(agent(0), 'run -', job())
  await until(() => begun().length >= 2, 'two runs have begun', boundMs)
  const { steward } = JSON.parse(await said(agent(0), 'why tick --json'))
  const killed = cluster.agents.find(({ name }) => name === steward.node)!
  await killed.kill()
  const before = begun().length
  await until(() => begun().length >= before + 3, 'three more have begun', boundMs)
  killed.start()
  await cluster.whole()
  await until(() => begun().length >= before + 5, 'and two after its return', boundMs)
  const times = begun().map((time) => Date.parse(time))
  assert.equal(
    times.slice(1).map((time, i) => time - times[i]!),
    times.slice(1).map(() => 3000),
  )
})

schedules('whoever follows its lines sees those of the runs to come', async () => {
  const env = { ...process.env, STARLING_API: agent(1).api }
  const child = spawn(program, ['logs', 'tick', '-f'], {
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  let out = ''
  child.stdout.on('data', (bytes) => {
    out += bytes
  })
  try {
    const runs = () => new Set(out.match(/^tick@\w+/gm)).size
    await until(() => runs() >= 3, 'lines of three runs have come', boundMs)
  } finally {
    child.kill()
  }
})

schedules('people see when it runs next, pause it, and run it now', async () => {
  await says(
    agent(1),
    'jobs',
    /NEXT RUN +LAST RUN\ntick +batch +scheduled .* \d+:\d+:\d+\S+ +complete\n/,
  )
  await says(agent(1), 'runs tick', /\ntick@\d{8}T\d{6}Z +\S+ \S+ +complete +\S+ +n\d\n/)
  await said(agent(1), 'pause tick')
  await says(
    agent(2),
    'status tick',
    /^tick: batch, paused, .*\nno further run is scheduled, last success at/,
  )
  // A run may have been due just before the pause.
  await untilAgreed(cluster.agents)
  await says(agent(2), 'runs tick', /^(?!.* (pending|waiting|starting|running) ).* complete /s)
  const count = begun().length
  await said(agent(2), 'dispatch tick --wait')
  assert.is(begun().length, count + 1)
  assert.match(await said(agent(2), 'jobs'), /^tick .*\n\n1 past run is hidden/m)
  assert.match(await said(agent(2), 'jobs tick'), /^tick@[0-9a-f]+ .* complete /m)
  const refused = await starling(agent(2), 'scale tick 2')
  assert.match(refused.err, /only the runs of this job have instances/)
  const lines = (await said(agent(2), 'logs tick --since 1h')).trim().split('\n')
  const scheduled = lines.filter((line) => /^tick@\d{8}T/.test(line))
  assert.ok(scheduled.length >= 3)
  for (const line of scheduled) {
    const [run, time = ''] = line.split('| ')
    assert.is(run, `tick@${time.replace(/[-:]/g, '')}`)
  }
  assert.match(await said(agent(1), 'ps tick -a'), /^tick_\S+ +tick@/m)
  await said(agent(0), 'stop tick')
})

schedules('stop --wait: until its runs have ended, scheduled or dispatched', async () => {
  const stubborn = `trap '' TERM; echo up; while true; do sleep 0.1; done`
  const task = { name: 'main', process: { command: ['sh', '-c', stubborn] }, stopGrace: '3s' }
  const schedule = { every: '5s' }
  const job = JSON.stringify({ id: 'slow', type: 'batch', schedule, tasks: [task] })
  await said(agent(0), 'run -', job)
  await says(agent(0), 'logs slow', /\bup\n/)
  const [run] = (await said(agent(0), 'dispatch slow')).split(' ')
  await says(agent(0), `logs ${run}`, /\bup\n/)
  const stopped = await said(agent(0), 'stop slow')
  assert.match(stopped, new RegExp(`^slow stopped\nslow: active runs stopped: .*${run}`))
  assert.match(stopped, /\bslow@\d{8}T/)
  assert.match(await said(agent(0), 'stop slow --wait'), 'slow is already stopping')
  assert.is(await said(agent(0), 'ps'), 'no instances\n')
})

schedules('a schedule follows the runs of another, also those that were dispatched', async () => {
  const echo = { name: 'main', process: { command: ['sh', '-c', 'echo $STARLING_SCHEDULED_TIME'] } }
  const job = (id: string, schedule: object) =>
    JSON.stringify({ id, type: 'batch', schedule, tasks: [echo] })
  const first = job('import', { every: '1h', concurrency: 'forbid' })
  const second = job('report', { after: ['import'] })
  assert.match(await said(agent(0), 'plan -', second), /starts after a complete run of import\.\n/)
  await said(agent(0), 'run -', second)
  await says(agent(1), 'why report', /complete run of import \(which does not exist\)\n/)
  await said(agent(1), 'run -', first)
  await says(agent(2), 'jobs report', / after import +-\n/)
  await untilAgreed(cluster.agents)
  await said(agent(2), 'dispatch import --wait')
  await says(agent(0), 'runs report', /\nreport@\d{8}T\d{6}Z .* complete /)
  await untilAgreed(cluster.agents)
  const [imported, reported] = await Promise.all(
    ['import', 'report'].map((id) => said(agent(1), `logs ${id}`)),
  )
  assert.is(reported!.split('| ')[1], imported!.split('| ')[1], 'both have the same time')
  await says(agent(2), 'status report', /next run after import, last success .*\n.* of import\n/)
  const once = JSON.stringify({ id: 'once', after: { jobs: ['import'] }, tasks: [echo] })
  const refused = await starling(agent(0), 'run -', once)
  assert.match(refused.err, /after.jobs\[0\].* write schedule: \{ after: \[import\] \}/)
  await said(agent(0), 'stop report')
  await said(agent(0), 'stop import')
})

schedules.run()
