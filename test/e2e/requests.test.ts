/**
 * No request fails because an instance stops. A client asks the agents once a second where a service is, and sends
 * requests to the healthy instances all the time: through a roll-out, more and fewer instances, and a drain. The server
 * ends at once on SIGTERM, which is the worst case.
 */
import { Agent, get } from 'node:http'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import type { AllocationShape } from '../../scripts/testbed/client/shapes.ts'
import { untilAgreed } from '../../scripts/testbed/client/shapes.ts'

const requests = suite('e2e/requests')
const perSecond = Number(process.env.STARLING_TEST_REQUESTS ?? 100)
const patienceMs = 120_000
const tickMs = 10
const askEveryMs = 1000
/** The client sends nothing while its last answer is older, because the agents and itself had no time. */
const rememberedMs = 1300

interface Endpoint {
  readonly allocation: string
  readonly host: string
  readonly port: number
  readonly healthy: boolean
}

class Client {
  readonly failures: string[] = []
  answered = 0
  readonly #cluster: LocalCluster
  readonly #connections = new Agent({ keepAlive: true })
  readonly #timers: NodeJS.Timeout[]
  #endpoints: readonly Endpoint[] = []
  #askedAt = Number.NEGATIVE_INFINITY
  #asks = 0
  #sent = 0
  #due = 0

  constructor(cluster: LocalCluster) {
    this.#cluster = cluster
    this.#timers = [
      setInterval(() => void this.#ask(), askEveryMs),
      setInterval(() => this.#sendDue(), tickMs),
    ]
  }

  /** Another agent each time. */
  async #ask(): Promise<void> {
    const { agents } = this.#cluster
    const agent = agents[this.#asks++ % agents.length]!
    const askedAt = performance.now()
    const { endpoints } = await agent.get<{ endpoints: Endpoint[] }>('/v1/services/web')
    if (askedAt < this.#askedAt) return
    this.#askedAt = askedAt
    this.#endpoints = endpoints.filter(({ healthy }) => healthy)
    if (this.#endpoints.length === 0) this.failures.push(`${agent.name} names no healthy instance`)
  }

  #sendDue(): void {
    if (performance.now() - this.#askedAt > rememberedMs) return
    this.#due += (perSecond * tickMs) / 1000
    while (this.#sent < this.#due && this.#endpoints.length > 0)
      this.#send(this.#endpoints[this.#sent++ % this.#endpoints.length]!)
  }

  #send({ allocation, host, port }: Endpoint): void {
    const fail = (why: string) => this.failures.push(`${allocation}: ${why}`)
    get({ host, port, agent: this.#connections }, (answer) => {
      answer.resume()
      answer.on('error', (error) => fail(error.message))
      answer.on('end', () => {
        this.answered++
        if (answer.statusCode !== 200) fail(`status ${answer.statusCode}`)
      })
    }).on('error', (error) => fail(error.message))
  }

  close(): void {
    for (const timer of this.#timers) clearInterval(timer)
    this.#connections.destroy()
  }
}

const server = `require('http').createServer((_, answer) => answer.end('hello'))
  .listen(process.env.PORT_HTTP, '127.0.0.1')`

function web(version: string) {
  return {
    id: 'web',
    count: 3,
    tasks: [
      {
        name: 'server',
        process: { command: [process.execPath, '-e', server] },
        env: { VERSION: version },
        resources: { cpu: 100, memory: 128 },
        ports: [{ name: 'http' }],
        checks: [{ type: 'http', path: '/', port: 'http', interval: '200ms' }],
      },
    ],
    services: [{ name: 'web', port: 'http' }],
    update: { parallel: 2, minHealthyTime: '1s' },
  }
}

let cluster: LocalCluster
let client: Client

requests.before(async () => {
  cluster = await LocalCluster.start({ agents: 3 })
  await cluster.agents[0]!.request('POST', '/v1/jobs', web('1'))
  await isSettled(3)
  await untilAgreed(cluster.agents)
  client = new Client(cluster)
  await hasAnswers()
})

requests.after(async () => {
  client?.close()
  await cluster?.stop()
})

/** So many healthy instances of the current version, on other nodes than this one, and nothing else. */
async function isSettled(count: number, drained = ''): Promise<void> {
  const isIt = async () => {
    const path = '/v1/jobs/web/allocations?limit=1000'
    const { items } = await cluster.agents[0]!.get<{ items: AllocationShape[] }>(path)
    const left = items.filter(({ state }) => !['complete', 'failed'].includes(state))
    const isRight = (each: AllocationShape) => each.healthy && each.current && each.node !== drained
    return left.length === count && left.every(isRight)
  }
  await until(isIt, `${count} instances, and nothing else`, patienceMs)
}

/** The client has gone on for a second. */
async function hasAnswers(): Promise<void> {
  const before = client.answered
  await until(() => client.answered >= before + perSecond, 'a second of requests', patienceMs)
}

const changes: [what: string, method: string, path: string, body: object, count: number][] = [
  ['a roll-out', 'PUT', 'jobs/web', web('2'), 3],
  ['more instances', 'POST', 'jobs/web/scale', { count: 6 }, 6],
  ['fewer instances', 'POST', 'jobs/web/scale', { count: 2 }, 2],
]
for (const [what, method, path, body, count] of changes)
  requests(`no request fails: ${what}`, async () => {
    const answer = await cluster.agents[1]!.request(method, `/v1/${path}`, body)
    assert.ok(answer.ok, await answer.text())
    await untilAgreed(cluster.agents)
    await isSettled(count)
    await hasAnswers()
    assert.equal(client.failures.slice(0, 10), [])
  })

requests('no request fails: a drain', async () => {
  const path = '/v1/services/web'
  const { endpoints } = await cluster.agents[0]!.get<{ endpoints: { node: string }[] }>(path)
  const { node } = endpoints[0]!
  const answer = await cluster.agents[1]!.request('POST', `/v1/nodes/${node}/drain`, {})
  assert.ok(answer.ok, await answer.text())
  await isSettled(2, node)
  await hasAnswers()
  assert.equal(client.failures.slice(0, 10), [])
  console.info(`${client.answered} requests, ${perSecond} a second: none has failed`)
})

requests.run()
