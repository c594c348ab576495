/** A user's own package with a handoff command, on a real agent. */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster } from '../../../scripts/cluster/cluster.ts'
import { until } from '../../../scripts/cluster/wait.ts'
import { said, says, starling } from '../../../scripts/testbed/client/command-line.ts'
import { runningOf } from '../../../scripts/testbed/client/shapes.ts'

const handoff = suite('e2e/handoff')
let cluster: LocalCluster
let agent: LocalAgent

const pathOf = (name) => join(cluster.directory, name)
const calls = () => [...new Set(readFileSync(pathOf('calls'), 'utf8').trim().split('\n'))]
const running = async () => (await runningOf(agent, 'store')).map(({ id }) => id).sort()
const upgrade = (count) => `install ${pathOf('store.yaml')} --upgrade --yes --set nodes=${count}`

handoff.before(async () => {
  cluster = await LocalCluster.start({ agents: 1 })
  agent = cluster.agents[0]
  const script = `
    echo "$STARLING_SLOT $*" >> ${pathOf('calls')}
    [ "$1" = remove ] || exit 0
    if [ -e ${pathOf('slow')} ]; then
      setsid flock ${pathOf('background')} sleep 3600 >/dev/null 2>&1 &
      flock ${pathOf('slow')} sleep 3600
    fi
    [ "$2" -ge 2 ] || { echo "the data needs two instances"; exit 3; }
    [ -e ${pathOf('moved')} ] || { echo "moving with $(cat key)"; exit 1; }`
  const task = {
    name: 'main',
    process: { command: ['sleep', '3600'] },
    files: [
      { path: 'handoff.sh', text: script },
      { path: 'key', text: '{starling.secret.key}' },
    ],
    handoff: ['sh', 'handoff.sh'],
  }
  const update = { order: 'stop-first', minHealthyTime: '1s' }
  const store = {
    package: 'store',
    version: '1',
    description: 'A store',
    options: { nodes: { type: 'integer', default: 3, description: 'instances' } },
    secrets: ['key'],
    jobs: [{ id: 'store', count: '{package.nodes}', update, tasks: [task] }],
  }
  writeFileSync(pathOf('store.yaml'), JSON.stringify(store))
  await said(agent, `install ${pathOf('store.yaml')}`)
})

handoff.after(() => cluster?.stop())

handoff('a refused scale-down says why and changes nothing', async () => {
  const state = async () => {
    const { count, version } = await agent.get('/v1/jobs/store')
    return [count, version, await running()]
  }
  const before = await state()
  for (const words of ['scale store 1', upgrade(1)]) {
    const { code, err } = await starling(agent, words)
    assert.match(err, 'instance 2: handoff (remove) refused: the data needs two instances')
    assert.is(code, 1)
    assert.equal(await state(), before)
  }
  await said(agent, 'scale store 3 --wait')
  assert.ok(calls().includes('2 cancel'))
})

handoff('a scale-down shows its progress without secrets, and survives the agent', async () => {
  const before = await running()
  await said(agent, `${upgrade(2)} --no-wait`)
  await says(agent, 'ps store', /handoff \(remove\): moving with \*+ /)
  await agent.kill()
  agent.start()
  await cluster.whole()
  assert.equal(await running(), before)
  writeFileSync(pathOf('moved'), '')
  await said(agent, 'scale store 2 --wait')
  assert.equal(await running(), before.slice(0, 2))
})

handoff('an eviction cannot skip it, and a stuck scale-down is reported', async () => {
  const pods = '/api/v1/namespaces/default/pods'
  const { name } = (await agent.get(pods)).items[0].metadata
  const eviction = await agent.request('POST', `${pods}/${name}/eviction`, { metadata: { name } })
  assert.is(eviction.status, 429)
  await agent.request('POST', '/v1/jobs/store/scale', { count: 1 })
  for (const words of ['why store', 'doctor'])
    await says(agent, words, /instance\s+1:\s+handoff\s+\(remove\)\s+refused/)
  assert.is((await starling(agent, 'scale store 1')).code, 1)
  await said(agent, 'scale store 2 --wait')
})

handoff('an eviction cannot end the removal of an instance that is not ready', async () => {
  const ready = ['sh', '-c', '[ ! -e leaving ]']
  const task = {
    name: 'main',
    process: { command: ['sleep', '3600'] },
    checks: [{ type: 'command', for: 'readiness', command: ready, interval: '1s' }],
    handoff: ['sh', '-c', 'touch leaving; exit 1'],
  }
  const job = { id: 'ring', count: 2, update: { order: 'stop-first' }, tasks: [task] }
  const healthy = async () => (await agent.get('/v1/jobs/ring')).healthy
  const pods = '/api/v1/namespaces/default/pods'
  const unready = async () =>
    (await agent.get(pods)).items.find(
      ({ metadata, status }) =>
        metadata.name.startsWith('ring-1') && !status.containerStatuses[0].ready,
    )
  await agent.request('POST', '/v1/jobs', job)
  await until(async () => (await healthy()) === 2, 'both are ready')
  await agent.request('POST', '/v1/jobs/ring/scale', { count: 1 })
  await until(async () => (await unready()) !== undefined, 'the removal has begun')
  const { name } = (await unready()).metadata
  const eviction = await agent.request('POST', `${pods}/${name}/eviction`, { metadata: { name } })
  await agent.request('DELETE', '/v1/jobs/ring')
  assert.is(eviction.status, 429)
})

handoff('a restart asks each instance', async () => {
  writeFileSync(pathOf('calls'), '')
  await said(agent, 'restart store --wait')
  assert.equal(calls(), ['0 restart', '1 restart'])
})

handoff('a removal that outlives its agent ends, and its background work continues', async () => {
  const isLocked = (name) => spawnSync('flock', ['--nonblock', pathOf(name), 'true']).status !== 0
  writeFileSync(pathOf('slow'), '')
  await agent.request('POST', '/v1/jobs/store/scale', { count: 1 })
  await until(() => isLocked('slow') && isLocked('background'), 'the removal runs')
  await agent.request('POST', '/v1/jobs/store/scale', { count: 2 })
  await agent.kill()
  agent.start()
  await until(() => calls().includes('1 cancel'), 'the removal is cancelled')
  assert.not(isLocked('slow'))
  await cluster.whole()
  await said(agent, 'scale store 2 --wait')
  assert.ok(isLocked('background'))
})

handoff.run()
