/** One short path through each feature of jobs whose thorough tests are long, on two real agents. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { said, says, starling } from '../../../scripts/testbed/client/command-line.ts'
import { agree, runningOf, untilAgreed } from '../../../scripts/testbed/client/shapes.ts'

const tour = suite('e2e/tour/jobs')
const boundMs = 60_000
let cluster: LocalCluster
const agent = (i: number) => cluster.agents[i - 1]!
const inCluster = (name: string) => join(cluster.directory, name)

tour.before(async () => {
  cluster = await LocalCluster.start({ agents: 2 })
})

tour.after(() => cluster?.stop())

tour.before.each(() => until(() => agree(cluster.agents), 'both know the same', boundMs))

/** Its instances run on n2, so whatever a test asks of n1 goes through both agents. */
function job(id: string, script: string, task: object = {}, more: object = {}) {
  const main = {
    name: 'main',
    process: { command: ['sh', '-c', script] },
    stopGrace: '1s',
    ...task,
  }
  const constraints = [{ attribute: 'node.name', operator: '=', value: 'n2' }]
  return { id, tasks: [main], constraints, ...more }
}

const service = (id: string, script: string, task: object = {}, more: object = {}) =>
  job(id, `${script}; exec sleep 3600`, task, { update: { minHealthyTime: '1s' }, ...more })

const run = (spec: object) => said(agent(1), 'run - --yes --wait', JSON.stringify(spec))

tour('a new version replaces the old one, and a bad one is reverted', async () => {
  await run(service('web', 'echo one >version'))
  await run(service('web', 'echo two >version'))
  const bad = await starling(
    agent(1),
    'run - --yes --wait',
    JSON.stringify(service('web', 'exit 3')),
  )
  assert.is(bad.code, 1, bad.out)
  await says(agent(1), 'deployments', /^web .*rolled-back/m)
  assert.is(await said(agent(1), 'exec web -- cat version'), 'two\n')
})

tour('cp takes a file to a task and back, and exec ends with the code of its command', async () => {
  writeFileSync(inCluster('note'), 'there\n')
  await said(agent(1), `cp ${inCluster('note')} web:`)
  const { code } = await starling(agent(1), 'exec web -- sh', 'echo and back >>note; exit 7')
  assert.is(code, 7)
  await said(agent(1), `cp web:note ${inCluster('copy')}`)
  assert.is(readFileSync(inCluster('copy'), 'utf8'), 'there\nand back\n')
})

tour('what-if names the job that would wait without its node', async () => {
  const { waiting } = JSON.parse(await said(agent(1), 'what-if --kill n2 --json'))
  assert.equal(
    waiting.map((each: { job: string }) => each.job),
    ['web'],
  )
})

tour('a task gets a secret, and its file follows a variable', async () => {
  await said(agent(1), 'secret set db', 'open sesame')
  await said(agent(1), 'vars set limits requests=100')
  const files = [{ path: 'conf', text: '{starling.var.limits/requests}', onChange: 'nothing' }]
  await run(service('app', 'echo "$WORD"', { env: { WORD: { secret: 'db' } }, files }))
  assert.match(await said(agent(1), 'logs app'), 'open sesame')
  assert.is(await said(agent(1), 'exec app -- cat conf'), '100')
  await said(agent(1), 'vars set limits requests=200')
  await says(agent(1), 'exec app -- cat conf', /^200$/)
})

tour('a job finds a pushed file, and both come back from a backup', async () => {
  writeFileSync(inCluster('data'), 'pushed\n')
  const { sha256 } = JSON.parse(await said(agent(1), `push ${inCluster('data')} --json`))
  await run(service('reader', 'true', { artifacts: [{ sha256, destination: 'data' }] }))
  await said(agent(1), `backup ${inCluster('backup.tar')}`)
  await said(agent(1), 'stop reader --wait')
  await untilAgreed(cluster.agents)
  await said(agent(1), `artifact delete ${sha256}`)
  assert.is(await said(agent(1), `restore ${inCluster('backup.tar')} reader`), 'restored: 1 job\n')
  await says(agent(1), 'exec reader -- cat data', /^pushed\n$/)
})

tour('a package is installed, its volume is copied, and uninstall removes both', async () => {
  const volumes = [{ name: 'data', size: 8, copies: 1, every: '1h' }]
  const jobs = [service('store', 'echo kept >"$VOLUME_DATA/file"', {}, { volumes })]
  const file = inCluster('store.yaml')
  writeFileSync(
    file,
    JSON.stringify({ package: 'store', version: '1', description: 'Keeps', jobs }),
  )
  await said(agent(1), `install ${file}`)
  await says(agent(1), 'artifacts store', /snapshot of volume store\/0:data .* n1\b/)
  assert.match(await said(agent(1), 'uninstall store --volumes --yes'), /of store.* deleted/)
  assert.is((await agent(1).request('GET', '/v1/jobs/store')).status, 404)
})

tour('a schedule begins a run at each of its times', async () => {
  const file = inCluster('times')
  writeFileSync(file, '')
  const schedule = { every: '2s' }
  const tick = job(
    'tick',
    `echo "$STARLING_SCHEDULED_TIME" >>${file}`,
    {},
    { type: 'batch', schedule },
  )
  await said(agent(1), 'run -', JSON.stringify(tick))
  const times = () => new Set(readFileSync(file, 'utf8').match(/^\d{4}-.*Z$/gm))
  await until(() => times().size >= 2, 'two runs have begun', boundMs)
  await says(agent(1), 'runs tick', /^tick@\d{8}T\d{6}Z .* complete /m)
  await said(agent(1), 'stop tick')
})

tour('a singleton moves with a drain, and never runs twice', async () => {
  const file = inCluster('lives')
  const script = `trap 'echo end >>${file}; exit' TERM; echo begin >>${file}; sleep 3600 & wait`
  await run(service('only', script, { stopGrace: '30s' }, { singleton: true, constraints: [] }))
  const [first] = await runningOf(agent(1), 'only')
  await said(agent(1), `drain ${first!.node}`)
  const lives = () => readFileSync(file, 'utf8').trim().split('\n')
  await until(() => lives().length >= 3, 'it has begun again', boundMs)
  assert.equal(lives(), ['begin', 'end', 'begin'])
})

tour.run()
