/** One short path through each feature of nodes whose thorough tests are long. The steps build on each other. */
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseKeyring } from '../../../node/cluster/identity/keyring.ts'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { allocationsOf, submit } from '../../../scripts/testbed/client/allocations.ts'
import { run, said, says, starling } from '../../../scripts/testbed/client/command-line.ts'
import {
  agree,
  isRolledOut,
  pidsOf,
  runningOf,
  settles,
  sleeper,
} from '../../../scripts/testbed/client/shapes.ts'

const tour = suite('e2e/tour/nodes')
const boundMs = 90_000
let cluster: LocalCluster
const agent = (i: number) => cluster.agents[i - 1]!

tour.before(async () => {
  cluster = await LocalCluster.start({ agents: 2 })
  await submit(agent(1), sleeper('web', 3, {}, { update: { minHealthyTime: '1s' } }))
  await until(() => isRolledOut(agent(1), 'web'), 'web is rolled out', boundMs)
})

tour.after(() => cluster?.stop())

async function runsOn(...nodes: string[]): Promise<void> {
  const isSo = async () => {
    const running = await runningOf(agent(1), 'web')
    const places = [...new Set(running.map(({ node }) => node))].sort()
    return running.length === 3 && `${places}` === `${nodes}`
  }
  await until(isSo, `web runs on ${nodes}`, boundMs)
}

tour('a machine joins a locked cluster with a token, and its wrong clock is reported', async () => {
  assert.match(await said(agent(1), 'nodes lock'), /is locked/)
  const [, token] = /--join-token (\S+)/.exec(await said(agent(1), 'join-command'))!
  await until(() => agree(cluster.agents), 'both know the token', boundMs)
  const clock = join(cluster.directory, 'clock')
  writeFileSync(clock, String(5 * 60_000))
  const preload = new URL('../../../scripts/testbed/wrong-clock.ts', import.meta.url).href
  const env = { WRONG_CLOCK_FILE: clock, NODE_OPTIONS: `--no-warnings --import=${preload}` }
  await cluster.add(['--join-token', token!], env)
  await cluster.whole()
  await says(agent(1), 'nodes', /5 minutes ahead/)
})

tour('rebalance gives the new node its share, and a drain takes that of another', async () => {
  await says(agent(1), 'rebalance web --plan', /^web +\d +n[12] +n3 /m)
  await said(agent(1), 'rebalance web --yes')
  await runsOn('n1', 'n2', 'n3')
  await said(agent(1), 'drain n1 --wait')
  await runsOn('n2', 'n3')
  await said(agent(1), 'uncordon n1')
})

tour('a token works in its folder, and nowhere else', async () => {
  const [token] = /stl_\S+/.exec(await said(agent(1), 'token --role submit --folder shop'))!
  const env = { STARLING_API: agent(1).api, STARLING_TOKEN: token }
  const set = (name: string) => run(`vars set ${name} limit=1`, env)
  const [own, foreign] = [await set('shop/cart'), await set('bank/safe')]
  assert.equal([own.code, foreign.code], [0, 1], own.err)
  assert.not.match(await said(agent(1), 'vars ls'), 'bank/safe')
})

tour('top and the metrics show the tasks of other nodes, and a condition of one', async () => {
  await says(agent(1), 'top web --once', /^web\.\S+ .*n3/m)
  const command = ['sh', '-c', 'sleep 1000 & exec 3</dev/null 4</dev/null; ulimit -n 5; wait']
  const constraints = [{ attribute: 'node.name', operator: '=', value: 'n2' }]
  await submit(agent(1), {
    id: 'leak',
    tasks: [{ name: 'main', process: { command } }],
    constraints,
  })
  const codeOf = async () =>
    (await allocationsOf(agent(1), 'leak'))[0]?.tasks[0]?.conditions?.[0]?.code
  await until(async () => (await codeOf()) === 'file-limit', 'the condition is known', boundMs)
  const metrics = await (await agent(2).request('GET', '/metrics')).text()
  assert.match(metrics, /^starling_task_condition{job_name="leak".*code="file-limit"} 1$/m)
  await said(agent(1), 'stop leak --wait')
})

tour('the key is rotated on all nodes', async () => {
  const keysIn = (file: string) => parseKeyring(readFileSync(file, 'utf8'))!.keys.join()
  const old = keysIn(cluster.keyFile)
  await said(agent(1), 'keyring rotate --yes')
  const files = cluster.agents.map(({ data }) => join(data, 'cluster.key'))
  const hasNewKey = (file: string) => existsSync(file) && !keysIn(file).includes(old)
  await until(() => files.every(hasNewKey), 'no node has the old key', boundMs)
  assert.is(new Set(files.map(keysIn)).size, 1)
})

tour('an agent that is killed adopts its tasks, and a copy of it ends', async () => {
  const before = pidsOf(await runningOf(agent(1), 'web'))
  await agent(2).kill()
  cpSync(agent(2).data, join(cluster.directory, 'n4'), { recursive: true })
  agent(2).start()
  await cluster.whole()
  await settles(cluster.running, { web: 3 }, boundMs)
  assert.equal(pidsOf(await runningOf(agent(2), 'web')), before)
  const copy = await cluster.add()
  await until(() => !copy.isRunning, 'the copy ends', boundMs)
  assert.match(copy.log(), /another agent at .+ has this identity/)
})

tour('the slots of a dead machine run elsewhere', async () => {
  await agent(3).killMachine()
  await settles(cluster.running, { web: 3 }, boundMs)
  assert.match(await said(agent(1), 'nodes'), /^n3 +down/m)
})

tour('agents that run from a checkout refuse an upgrade, and say what to do', async () => {
  const sums = `${'0'.repeat(64)}  starling-9.0.0-linux-x64.run\n`
  writeFileSync(join(cluster.directory, 'SHA256SUMS'), sums)
  const { code, err } = await starling(agent(1), `upgrade 9.0.0 --from ${cluster.directory} --yes`)
  assert.is(code, 1)
  assert.match(err, /cannot replace itself.*install\.sh/)
})

tour.run()
