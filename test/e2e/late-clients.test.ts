/** A client whose list of instances is older than `stopDelay`, as that of an overloaded agent can be. */
import { setTimeout as pause } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../scripts/cluster/cluster.ts'

const late = suite('e2e/late-clients')
const stopDelayMs = 2000
const listAgeMs = stopDelayMs + 1500
const server = `require('node:http').createServer((_, answer) => answer.end())
  .listen(process.env.PORT_HTTP, '127.0.0.1')`

interface Services {
  readonly items: { endpoints: { host: string; port: number; healthy: boolean }[] }[]
}

async function healthyEndpoint(agent) {
  const listed = async () =>
    (await agent.get<Services>('/v1/services')).items
      .flatMap(({ endpoints }) => endpoints)
      .find(({ healthy }) => healthy)
  await until(async () => (await listed()) !== undefined, 'it is listed', 60_000)
  return await listed()
}

late(
  'an instance that has left its service serves a client on 127.0.0.1 that hears of it late',
  async () => {
    const cluster = await LocalCluster.start({ agents: 1 })
    try {
      const agent = cluster.agents[0]!
      const task = {
        name: 'server',
        process: { command: [process.execPath, '-e', server] },
        ports: [{ name: 'http' }],
        checks: [{ type: 'tcp', port: 'http', interval: '1s' }],
      }
      const job = { id: 'web', tasks: [task], services: [{ name: 'web', port: 'http' }] }
      assert.is((await agent.request('POST', '/v1/jobs', job)).status, 201)
      const { host, port } = await healthyEndpoint(agent)
      const failures: string[] = []
      const staleUntil = performance.now() + listAgeMs
      await agent.request('POST', '/v1/jobs/web/scale', { count: 0 })
      while (performance.now() < staleUntil) {
        await fetch(`http://${host}:${port}/`, {
          method: 'HEAD',
          headers: { connection: 'close' },
        }).catch((error: Error) => failures.push(String(error.cause)))
        await pause(20)
      }
      assert.equal(failures, [])
      await until(() => agent.taskPids().length === 0, 'it ends once nobody comes', 60_000)
    } finally {
      await cluster.stop()
    }
  },
)

late('drainTimeout stops an instance whose request would never be answered', async () => {
  const cluster = await LocalCluster.start({ agents: 1 })
  try {
    const agent = cluster.agents[0]!
    const task = {
      name: 'server',
      process: { command: [process.execPath, '-e', server.replace('answer.end()', '{}')] },
      ports: [{ name: 'http' }],
      checks: [{ type: 'tcp', port: 'http', interval: '1s' }],
      stopGrace: '2m',
    }
    const services = [{ name: 'web', port: 'http', drainTimeout: '0s' }]
    await agent.request('POST', '/v1/jobs', { id: 'web', tasks: [task], services })
    const { host, port } = await healthyEndpoint(agent)
    const outcome = fetch(`http://${host}:${port}/`).catch(() => 'closed')
    await agent.request('DELETE', '/v1/jobs/web')
    await until(() => agent.taskPids().length === 0, 'it ends before stopGrace', 60_000)
    assert.is(await outcome, 'closed')
  } finally {
    await cluster.stop()
  }
})

late.run()
