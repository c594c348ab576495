/** Bad releases, batches that may not be repeated and moves of what may not run twice, on three real agents. */
import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { said, says, starling } from '../../scripts/testbed/client/command-line.ts'
import { isRunning, runningOf, untilAgreed } from '../../scripts/testbed/client/shapes.ts'

const releases = suite('e2e/releases')
const patienceMs = 60_000
let cluster: LocalCluster
let folder: string
const agent = (i: number) => cluster.agents[i - 1]!

releases.before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'starling-releases-'))
  cluster = await LocalCluster.start({ agents: 3, cpu: 2000, memory: 2048 })
})

releases.after(async () => {
  await cluster?.stop()
  rmSync(folder, { recursive: true, force: true })
})

function job(id: string, script: string, change: object = {}): string {
  const process = { command: ['sh', '-c', script] }
  const resources = { cpu: 20, memory: 8 }
  const tasks = [{ name: 'main', process, resources, stopGrace: '5s' }]
  return JSON.stringify({ id, tasks, ...change })
}

/** The node of the only instance, once it runs. */
async function placeOf(id: string): Promise<string> {
  const isThere = async () => (await runningOf(agent(1), id)).length === 1
  await until(isThere, `${id} runs`, patienceMs)
  return (await runningOf(agent(1), id))[0]!.node
}

const update = { minHealthyTime: '2s' }

releases('a version that crashes after a moment replaces nothing, and --wait says so', async () => {
  const three = { count: 3, update }
  const good = await starling(agent(1), 'run - --wait', job('shop', 'exec sleep 3600', three))
  assert.is(good.code, 0, good.err)
  const before = (await runningOf(agent(1), 'shop')).map(({ id }) => id).sort()
  const restart = { attempts: 1, delay: '100ms' }
  const bad = job('shop', 'sleep 1; exit 7', { ...three, restart })
  const { code, err } = await starling(agent(2), 'run - --replace --wait', bad)
  assert.is(code, 1)
  assert.match(err, /of shop failed: instance [0-2] failed 2 times: main: exited with 7/)
  const now = (await runningOf(agent(1), 'shop')).map(({ id }) => id)
  assert.equal(
    before.filter((id) => now.includes(id)),
    before,
  )
  // Each of the two instances has failed twice.
  await says(agent(3), 'failures', /shop [4-9]\n\ntasks failed [4-9] times since /)
})

releases(
  'what is lost after that comes back as it was, and a rollback is done at once',
  async () => {
    const good = () => runningOf(agent(1), 'shop')
    await until(() => isRunning(agent(1), 'shop', 3), 'the bad version has ended', patienceMs)
    await untilAgreed(cluster.agents)
    const before = (await good()).map(({ id }) => id)
    assert.is(before.length, 3)
    for (const id of before) await said(agent(3), `stop --allocation ${id}`)
    const isBack = async () => {
      const now = await good()
      const isNew = now.every(({ id }) => !before.includes(id))
      return isNew && new Set(now.map(({ slot }) => slot)).size === 3
    }
    await until(isBack, 'the good version is back in each slot', patienceMs)
    const again = job('shop', 'exec sleep 3600', { count: 3, update })
    const { code, err } = await starling(agent(2), 'run - --replace --wait --timeout 60s', again)
    assert.is(code, 0, err)
    await said(agent(1), 'stop shop --wait')
  },
)

releases('a batch is repeated as often as it may be; --wait ends with its exit code', async () => {
  for (const [attempts, id] of [
    [0, 'once'],
    [2, 'thrice'],
  ] as const) {
    const log = join(folder, id)
    const restart = { attempts, delay: '100ms' }
    const script = `echo charge >>${log}; exit 3`
    const failing = job(id, script, { type: 'batch', restart })
    const { code, err } = await starling(agent(1), 'run - --wait', failing)
    assert.is(code, 3, err)
    assert.match(err, new RegExp(`${id} failed: instance 0: main: exited with 3`))
    await says(agent(2), 'jobs', new RegExp(`^${id} +batch +failed`, 'm'))
    assert.is(readFileSync(log, 'utf8'), 'charge\n'.repeat(attempts + 1))
  }
  const good = await starling(agent(3), 'run - --wait', job('well', 'exit 0', { type: 'batch' }))
  assert.is(good.code, 0, good.err)
})

releases('with stop-first a drain never runs two of a slot', async () => {
  const log = join(folder, 'log')
  appendFileSync(log, '')
  const script =
    `trap 'sleep 1; echo end >>${log}; exit 0' TERM; ` +
    `echo begin >>${log}; while :; do sleep 0.1; done`
  const change = { update: { ...update, order: 'stop-first' } }
  const run = await starling(agent(1), 'run - --wait', job('broker', script, change))
  assert.is(run.code, 0, run.err)
  const node = await placeOf('broker')
  const drained = await starling(agent(2), `drain ${node} --wait`)
  assert.is(drained.code, 0, drained.err)
  const lines = () => readFileSync(log, 'utf8').trim().split('\n')
  await until(() => lines().length === 3, 'it begins elsewhere', patienceMs)
  assert.equal(lines(), ['begin', 'end', 'begin'])
  await said(agent(2), `drain ${node} --off`)
})

releases('a node that is lost ends what may not be begun again', async () => {
  const log = join(folder, 'lost')
  const once = { type: 'batch', restart: { attempts: 0 } }
  const script = `echo charge >>${log}; exec sleep 3600`
  await said(agent(1), 'run -', job('pay', script, once))
  const node = await placeOf('pay')
  const lost = cluster.agents.find(({ name }) => name === node)!
  const witness = cluster.agents.find(({ name }) => name !== node)!
  await until(() => existsSync(log), 'the task has begun', patienceMs)
  await untilAgreed(cluster.agents)
  await lost.kill()
  await says(witness, 'ps pay --all', new RegExp(`failed .*lost with ${node}`))
  await pause(2000)
  assert.is(readFileSync(log, 'utf8'), 'charge\n')
  lost.start()
  await cluster.whole()
  await says(witness, 'ps pay', /running/)
})

releases('an upgrade of agents that run from a checkout is refused, with what to do', async () => {
  writeFileSync(join(folder, 'SHA256SUMS'), `${'0'.repeat(64)}  starling-9.0.0-linux-x64.run\n`)
  for (const [words, reason] of [
    [`9.1.0 --from ${folder}`, /is the release 9\.0\.0, and not 9\.1\.0/],
    [`9.0.0 --from ${agent(2).api}/v1`, /the agent cannot read the release: .*404/],
    [`v9.0.0 --from ${folder} --yes`, /cannot replace itself.*install\.sh/],
  ] as const) {
    const { code, err } = await starling(agent(1), `upgrade ${words}`)
    assert.is(code, 1)
    assert.match(err, reason)
  }
  assert.match(await said(agent(1), 'upgrade'), /no upgrades/)
})

releases.run()
