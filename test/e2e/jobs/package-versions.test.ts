/** No command takes a package's data through an unlisted version step, or past an unfinished handoff. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { said, says, starling } from '../../../scripts/testbed/client/command-line.ts'
import { runningOf } from '../../../scripts/testbed/client/shapes.ts'

const test = suite('e2e/package versions')
const boundMs = 120_000
let cluster: LocalCluster
let agent: LocalAgent

const pathOf = (name) => join(cluster.directory, name)
const install = (version) => `install ${pathOf('store.yaml')} --set version=${version}`
const upgrade = (version) => `${install(version)} --upgrade --yes`
const job = () => agent.get('/v1/jobs/store')
const block = (slot) => writeFileSync(pathOf(`blocked-${slot}`), '')
const unblock = (slot) => rmSync(pathOf(`blocked-${slot}`))
const untilRolledOut = () =>
  until(async () => (await job()).deployment.state === 'successful', 'the rollout ends', boundMs)

async function isRefused(words, why) {
  const { code, err } = await starling(agent, words)
  assert.match(err.replace(/\s+/g, ' '), why, err)
  assert.is.not(code, 0)
}

test.before(async () => {
  cluster = await LocalCluster.start({ agents: 3 })
  agent = cluster.agents[0]
  const script = `[ ! -e ${pathOf('blocked')}-$STARLING_SLOT ] || { echo blocked; exit 1; }`
  const task = {
    name: 'main',
    process: { command: ['sleep', '3600'] },
    env: { VERSION: 'v{package.version}' },
    handoff: ['sh', '-c', script, 'sh'],
  }
  const store = {
    id: 'store',
    count: 3,
    constraints: [{ attribute: 'node.id', operator: 'unique' }],
    update: { order: 'stop-first', minHealthyTime: '1s' },
    volumes: [{ name: 'data', size: 1 }],
    tasks: [task],
  }
  const written = {
    package: 'store',
    version: '1.0-1',
    description: 'A store',
    options: { version: { type: 'text', default: '1.0', description: 'the version' } },
    versions: [
      { version: '1.0', artifacts: [] },
      { version: '2.0', from: ['1.0'], artifacts: [] },
      { version: '3.0', from: ['2.0'], artifacts: [] },
    ],
    jobs: [store],
  }
  writeFileSync(pathOf('store.yaml'), JSON.stringify(written))
  await said(agent, install('1.0'))
  await untilRolledOut()
})

test.after(() => cluster?.stop())

test('an upgrade cannot be undone or skipped halfway, or during a later rollout', async () => {
  const { version: first } = await job()
  block(1)
  await said(agent, `${upgrade('2.0')} --no-wait`)
  await says(agent, 'ps store', /handoff \(restart\): blocked/)
  await until(async () => (await job()).proven > 0, 'one instance is upgraded', boundMs)
  await isRefused('rollback store', 'cannot roll back to another program version')
  await isRefused(upgrade('1.0'), 'from version 2.0 to 1.0')
  await isRefused(upgrade('3.0'), 'from version 1.0 to 3.0')
  unblock(1)
  await untilRolledOut()
  block(1)
  await said(agent, 'restart store')
  await isRefused(`rollback store ${first}`, 'cannot roll back to another program version')
  unblock(1)
  await untilRolledOut()
})

test('an installation on old volumes keeps their version', async () => {
  await said(agent, 'uninstall store --yes')
  await isRefused(install('1.0'), 'the volumes of store may be from version 2.0')
  await said(agent, `install ${pathOf('store.yaml')}`)
  assert.is((await job()).spec.tasks[0].env.VERSION, 'v2.0')
  await untilRolledOut()
})

test('a scale-down cannot overtake one whose machine has died', async () => {
  const { node } = (await runningOf(agent, 'store')).find(({ slot }) => slot === 2)
  const victim = cluster.agents.find(({ name }) => name === node)
  block(2)
  await agent.request('POST', '/v1/jobs/store/scale', { count: 2 })
  agent = cluster.agents.find((each) => each !== victim)
  await says(agent, 'ps store', /handoff \(remove\): blocked/)
  await victim.killMachine()
  await until(async () => (await runningOf(agent, 'store')).length === 2, 'it is lost', boundMs)
  await isRefused('scale store 1', 'cannot be scaled down: instance 2')
  unblock(2)
  victim.start()
  await cluster.whole()
  await said(agent, 'scale store 3 --wait')
  await said(agent, 'scale store 1 --wait')
  assert.is((await runningOf(agent, 'store')).length, 1)
})

test.run()
