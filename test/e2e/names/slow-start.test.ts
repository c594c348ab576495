/** On a busy machine the parts of an agent come up in any order. Here service discovery is the last one. */
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { isRunning, runningOf, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { enterSealedNetwork, isSealed } from '../../../scripts/testbed/sealed.ts'
import { skipIf } from '../../skip.ts'

enterSealedNetwork()
const missing = isSealed() ? undefined : 'this machine cannot make network namespaces'
const test = skipIf(missing, suite('e2e/names/slow-start'))
const boundMs = 120_000

test('running tasks are adopted, and one that ends meanwhile restarts with the DNS of the cluster', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-slow-'))
  const [gate, socket] = [join(directory, 'gate'), join(directory, 'docker.sock')]
  const unshare = `#!/bin/sh
[ "$1" = --net ] && while [ -e ${gate} ]; do sleep 0.1; done
exec /usr/bin/unshare "$@"`
  writeFileSync(join(directory, 'unshare'), unshare, { mode: 0o755 })
  let pings = 0
  const engine = createServer(({ url = '' }, response) => {
    if (url.endsWith('/_ping')) response.writeHead(++pings === 1 ? 500 : 200).end('OK')
    else if (url.includes('/events')) response.writeHead(200).flushHeaders()
    else response.writeHead(200, { 'content-type': 'application/json' }).end('[]')
  })
  await once(engine.listen(socket), 'listening')
  process.env.PATH = `${directory}:${process.env.PATH}`
  process.env.DOCKER_HOST = `unix://${socket}`
  const cluster = await LocalCluster.start({ agents: 1 })
  const agent = cluster.agents[0]!
  const taskOf = async (job: string) => (await runningOf(agent, job).catch(() => []))[0]?.tasks[0]
  try {
    for (const job of ['stays', 'ends']) {
      await agent.request('POST', '/v1/jobs', sleeper(job, 1))
      await until(() => isRunning(agent, job, 1), `${job} runs`, boundMs)
    }
    const [stays, ends] = [await taskOf('stays'), await taskOf('ends')]
    await agent.kill()
    writeFileSync(gate, '')
    agent.start(['--runtime', 'auto', '--service-discovery', 'auto'])
    await until(() => pings >= 2, 'the engine has answered late', boundMs)
    process.kill(ends!.pid!, 'SIGKILL')
    await until(() => pings >= 5, 'the agent has waited for three more polls', boundMs)
    rmSync(gate)
    const newPid = async () => (await taskOf('ends'))?.pid ?? ends!.pid
    await until(async () => (await newPid()) !== ends!.pid, 'the task has restarted', boundMs)
    const { pid, restarts } = (await taskOf('stays'))!
    assert.equal([pid, restarts], [stays!.pid, 0])
    const restarted = await newPid()
    const read = (file: string) => readFileSync(`/proc/${restarted}/${file}`, 'utf8')
    await until(() => read('comm') === 'sleep\n', 'its command runs', boundMs)
    assert.is(read('root/etc/resolv.conf'), 'nameserver 10.96.0.10\n')
  } finally {
    rmSync(directory, { recursive: true })
    await cluster.stop()
    engine.closeAllConnections()
    engine.close()
  }
})

test.run()
