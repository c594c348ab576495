/** The service discovery process starts at the first need, and no client is lost meanwhile. */
import { execFileSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { namesProcesses } from '../../../scripts/cluster/names-processes.ts'
import { isRunning, runningOf, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { enterSealedNetwork, isSealed } from '../../../scripts/testbed/sealed.ts'
import { skipIf } from '../../skip.ts'

enterSealedNetwork()
const missing = isSealed() ? undefined : 'this machine cannot make network namespaces'
const test = skipIf(missing, suite('e2e/names/activation'))
const boundMs = 120_000
const resolver = '10.96.0.10'
let cluster: LocalCluster
let agent: LocalAgent

const ip = (...words: string[]): string => execFileSync('ip', words, { encoding: 'utf8' })
const isRouted = (): boolean => ip('route').includes(`${resolver} via`)

/** Sends each query for `api.starling` only once. Resolves with the addresses in the replies. */
async function ask(server: string, count: number): Promise<string[]> {
  const query = Buffer.from('\0\0\0\0\0\x01\0\0\0\0\0\0\x03api\x08starling\0\0\x01\0\x01')
  const found: string[] = []
  const socket = createSocket('udp4', (reply) => found.push(reply.subarray(-4).join('.')))
  for (let i = 0; i < count; i++) socket.send(query, 53, server)
  await until(() => found.length === count, 'all are answered', boundMs).finally(() =>
    socket.close(),
  )
  return [...new Set(found)]
}

async function startIdle(): Promise<void> {
  await until(() => !isRouted(), 'the last network has ended', boundMs)
  cluster = await LocalCluster.start({ agents: 1, flags: ['--service-discovery', 'auto'] })
  agent = cluster.agents[0]!
  await until(async () => (await agent.request('GET', '/readyz')).ok, 'it is ready', boundMs)
  assert.ok(isRouted(), 'a ready agent has routed its resolver')
  assert.equal(namesProcesses(agent.data), [])
}

test.after.each(() => cluster?.stop())

test('the first queries are answered, though the agent dies while the process starts', async () => {
  await startIdle()
  const answers = ask(resolver, 20)
  await until(() => namesProcesses(agent.data).length > 0, 'it is spawned', boundMs)
  await agent.kill()
  assert.equal(await answers, ['10.96.0.1'])
})

test('the first connection is served', async () => {
  await startIdle()
  assert.match(await (await fetch('http://10.96.0.1/healthz')).text(), '"status":"ok"')
})

test("the first task has its folder's resolver without the agent", async () => {
  await startIdle()
  await agent.request('POST', '/v1/jobs', sleeper('shop/first', 1))
  await until(() => isRunning(agent, 'shop/first', 1), 'it runs', boundMs)
  const { pid } = (await runningOf(agent, 'shop/first'))[0]!.tasks[0]!
  const read = (file: string): string => readFileSync(`/proc/${pid}/${file}`, 'utf8')
  await until(() => read('comm') === 'sleep\n', 'its command runs', boundMs)
  await agent.kill()
  const [, server] = /nameserver (\S+)/.exec(read('root/etc/resolv.conf'))!
  assert.equal(await ask(server!, 1), ['10.96.0.1'])
})

test('a second agent of the machine shares the process', async () => {
  await startIdle()
  await cluster.add()
  await cluster.whole()
  const { servicePath } = await cluster.agents[1]!.get<{ servicePath: string }>('/v1/cluster')
  assert.is.not(servicePath, 'host-ports')
  await agent.kill()
  assert.equal(await ask(resolver, 1), ['10.96.0.1'])
})

test('lost routes come back', async () => {
  await startIdle()
  ip('link', 'set', 'starling0', 'down')
  await until(isRouted, 'the route is back', boundMs)
  assert.equal(await ask(resolver, 1), ['10.96.0.1'])
})

test.run()
