/** The CLI with real agents that are killed, frozen and replaced. The tests build on each other. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serverCredentials } from '../../node/cluster/identity/authority.ts'
import { program } from '../../scripts/cluster/checkout.ts'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { type Ended, run } from '../../scripts/testbed/client/command-line.ts'
import { untilAgreed } from '../../scripts/testbed/client/shapes.ts'

const test = suite('e2e/client-failover')
let cluster: LocalCluster
let home: string
let token: string
const agent = (index: number): LocalAgent => cluster.agents[index]!
const cli = (words: string, env: object = {}): Promise<Ended> => run(words, { HOME: home, ...env })

async function said(words: string): Promise<string> {
  const { code, out, err } = await cli(words)
  assert.is(code, 0, `${words}: ${err}`)
  return out
}

function start(words: string) {
  const child = spawn(program, words.split(' '), { env: { PATH: process.env.PATH, HOME: home } })
  const started = { child, output: '', ended: once(child, 'close') }
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      started.output += chunk
    })
  return started
}

test.before(async () => {
  cluster = await LocalCluster.start({ agents: 3, runtime: 'process' })
  home = join(cluster.directory, 'home')
})
test.after(() => cluster.endAtOnce())

test('a context is stored privately, and its token goes to no other address', async () => {
  token = JSON.parse(await said(`token --role admin --name ci --json --api ${agent(0).api}`)).token
  await said(`context set prod --api ${agent(0).api} --token ${token}`)
  await untilAgreed(cluster.agents)
  await said('context use prod')
  assert.is(JSON.parse(await said('whoami --json')).name, 'ci')
  assert.is(
    JSON.parse(await said(`whoami --json --api 127.0.0.1:1,${agent(1).api}`)).name,
    'no token',
  )
  assert.not.match(await said('context --json'), token)
  assert.match((await cli('ps --context none')).err, 'there is no context')
  await said('vars set first=1')
  const files = globSync('.*/*/*', { cwd: home }).sort()
  assert.equal(files, [
    '.cache/starling/agents.json',
    '.cache/starling/writes.json',
    '.config/starling/contexts.json',
  ])
  for (const file of files) assert.is(statSync(join(home, file)).mode & 0o777, 0o600)
  for (const file of files.slice(0, 2))
    assert.not.match(readFileSync(join(home, file), 'utf8'), token)
})

test('--wait and logs -f continue when their agent is killed, and the next one freezes', async () => {
  const file = join(cluster.directory, 'count.json')
  const script =
    'i=0; until [ -e done ]; do i=$((i+1)); echo line $i; sleep 0.05; done; echo last $i'
  const tasks = [{ name: 'count', process: { command: ['sh', '-c', script] } }]
  writeFileSync(file, JSON.stringify({ id: 'count', type: 'batch', tasks }))
  const [{ learned }] = JSON.parse(
    readFileSync(join(home, '.cache/starling/agents.json'), 'utf8'),
  ).filter(({ key }: { key: string }) => key.includes('CERTIFICATE'))
  const second = cluster.agents.find(({ api }) => api === learned.agents[1])!
  for (const { name } of [agent(0), second]) await said(`cordon ${name}`)
  await untilAgreed(cluster.agents)
  const waiting = start(`run ${file} --wait`)
  await until(() => waiting.output.includes('1 running'), 'the job runs', 60_000)
  const logs = start('logs count -f')
  const numbers = (): number[] => [...logs.output.matchAll(/line (\d+)/g)].map(([, n]) => Number(n))
  const more = (count = numbers().length + 20) =>
    until(() => numbers().length > count, 'more lines', 60_000)
  try {
    await more()
    await agent(0).kill()
    await more()
    second.child!.kill('SIGSTOP')
    await more()
    await said('exec count -- true')
    await cli('exec count -- touch done')
    assert.is((await waiting.ended)[0], 0, waiting.output)
    assert.is((await logs.ended)[0], 0, logs.output)
    assert.is(logs.output.match(/is unavailable; using/g)?.length, 2)
    const length = Number(/last (\d+)/.exec(logs.output)![1])
    assert.equal(
      numbers(),
      Array.from({ length }, (_, i) => i + 1),
    )
  } finally {
    second.child!.kill('SIGCONT')
    for (const { child } of [waiting, logs]) child.kill()
  }
})

test('a write goes to another agent, unless discovery is off', async () => {
  await said('vars set a=b')
  await said(`push ${join(cluster.directory, 'count.json')}`)
  assert.match((await cli('ps', { STARLING_DISCOVER: 'off' })).err, 'no agent at')
})

test('the doctor reports the dead agent, and examines the cluster through another', async () => {
  const { code, out } = await cli('doctor')
  assert.is(code, 1)
  assert.match(out, `problem (no-agent): Nothing listens at ${agent(0).api}`)
  assert.match(out, /checked \d of \d live nodes/)
  assert.match((await cli('doctor', { STARLING_DISCOVER: 'off' })).out, 'No agent responded')
})

test('another cluster at the stored and the learned addresses gets no request', async () => {
  await Promise.all(cluster.running.map((each) => each.kill()))
  const credentials = serverCredentials([new Uint8Array(32)], ['api.starling', '127.0.0.1'])
  let requests = 0
  const servers = cluster.agents.map(({ api }) =>
    createServer(credentials, (_request, response) => response.end(`${requests++}`)).listen(
      Number(new URL(api).port),
      '127.0.0.1',
    ),
  )
  const { err } = await cli('vars set a=c', { NODE_TLS_REJECT_UNAUTHORIZED: '0' })
  for (const server of servers) server.close()
  assert.is(requests, 0)
  assert.ok(err.match(/did not prove/g)!.length >= 2, err)
})

test('a damaged cache is ignored, and damaged contexts are an error', async () => {
  writeFileSync(join(home, '.cache/starling/agents.json'), '[{')
  assert.match((await cli('ps')).err, 'no agent at')
  await said('context rm prod')
  assert.equal(JSON.parse(await said('context --json')), [])
  writeFileSync(join(home, '.config/starling/contexts.json'), '{')
  assert.match((await cli('ps')).err, 'contexts.json is not valid')
})

test.run()
