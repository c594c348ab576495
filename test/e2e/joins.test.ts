/** Agents that are told to join what they cannot: both sides say why, the API shows it, and they join in the end. */
import { createServer, type Server } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { NewJoinToken } from '../../node/features/join/routes.ts'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { freePorts } from '../../scripts/cluster/ports.ts'
import { said } from '../../scripts/testbed/client/command-line.ts'

const joins = suite('e2e/joins')
const patienceMs = 60_000
const clusters: LocalCluster[] = []
const servers: Server[] = []

async function start(flags: readonly string[] = []): Promise<LocalAgent> {
  const cluster = await LocalCluster.start({ agents: 1, flags })
  clusters.push(cluster)
  return cluster.agents[0]!
}

/** Something that is no agent, and greets with this. */
async function stranger(greeting: string): Promise<string> {
  const server = createServer((socket) => {
    socket.on('error', () => undefined)
    if (greeting !== '') socket.write(greeting)
  })
  servers.push(server)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return `127.0.0.1:${(server.address() as { port: number }).port}`
}

const says = (agent: LocalAgent, what: string) =>
  until(() => agent.log().includes(what), `${agent.name} says: ${what}`, patienceMs)

const linesOf = (agent: LocalAgent, what: string) =>
  agent
    .log()
    .split('\n')
    .filter((line) => line.includes(what))

joins.after.each(async () => {
  for (const server of servers.splice(0)) server.close()
  await Promise.all(clusters.splice(0).map((cluster) => cluster.stop()))
})

/** An agent that has found its peers is ready only when it has caught up with them. */
async function becomesReady(agent: LocalAgent): Promise<void> {
  const isReady = async () => (await agent.request('GET', '/readyz')).ok
  await until(isReady, `${agent.name} is ready`, patienceMs)
  assert.equal(await agent.get('/readyz'), { status: 'ok' })
}

joins('each address that cannot be joined is named, with the reason and what to do', async () => {
  const other = await start()
  const [port] = await freePorts(1)
  const expected: [address: string, reason: string][] = [
    [`127.0.0.9:${port}`, 'connection refused; start the agent there'],
    [other.peer, "it has another cluster's key; start this agent with that agent's key file"],
    [other.api.slice('http://'.length), `it is the HTTP API of an agent; join ${other.peer}`],
    [await stranger('SSH-2.0-OpenSSH_9.9\r\n'), 'an SSH server answers there'],
    [await stranger('\x13/multistream/1.0.0\n'), 'another libp2p program'],
    [await stranger(''), 'takes connections there and says nothing'],
    ['no-such-host.invalid:4601', 'correct the hostname or the DNS settings'],
  ]
  const agent = await start(['--join', expected.map(([address]) => address).join()])
  // On a busy machine an address can first have no answer at all.
  for (const [address, reason] of expected) {
    const isTold = () =>
      linesOf(agent, `cannot join ${address}: `).some((line) => line.includes(reason))
    await until(isTold, `${agent.name} says of ${address}: ${reason}`, patienceMs)
  }
  await says(other, 'an unknown agent from 127.0.0.1 was refused: it has another cluster')
  const ready = await agent.get<{ status: string; troubles: string[] }>('/readyz')
  assert.is(ready.status, 'degraded')
  // Those that failed first, and how many there are besides.
  const shown = ready.troubles.filter((line) => /^cannot join \S+: .+, since 20/.test(line))
  assert.is(shown.length, 3, ready.troubles.join('\n'))
  assert.match(ready.troubles.join('\n'), 'cannot join 4 more addresses')
  const troublesAt = async (path: string) =>
    (await agent.get<{ troubles: string[] }>(path)).troubles.join('\n')
  const isSame = async () => (await troublesAt('/v1/cluster')) === (await troublesAt('/readyz'))
  await until(isSame, '/v1/cluster says the same', patienceMs)
  // The reason for an address can change between two attempts.
  const listed = async () => {
    const [first] = (await agent.get<{ troubles: string[] }>('/readyz')).troubles.filter((line) =>
      line.startsWith('cannot join '),
    )
    return (await said(agent, 'nodes')).includes(first!)
  }
  await until(listed, '`nodes` says it', patienceMs)
  const refuses = async () =>
    (await said(other, 'nodes')).includes('an agent from 127.0.0.1 is refused')
  await until(refuses, '`nodes` says it there, too', patienceMs)
  // It tries again and again, and says it once.
  const [, reason] = expected[1]!
  assert.is(linesOf(agent, reason).length, 1)
  assert.is(linesOf(other, 'an unknown agent from').length, 1)
})

joins(
  'an agent that waits for another works, says what it waits for, and joins it at last',
  async () => {
    const cluster = new LocalCluster({ agents: 2 })
    clusters.push(cluster)
    const [port, api] = await freePorts(2)
    const later = `127.0.0.1:${port}`
    const first = await cluster.add(['--join', later])
    await says(first, `cannot join ${later}: connection refused`)
    const task = { name: 'main', process: { command: ['sleep', '3600'] } }
    assert.is((await first.request('POST', '/v1/jobs', { id: 'alone', tasks: [task] })).status, 201)
    const isRun = async () => (await first.get<{ running: number }>('/v1/jobs/alone')).running === 1
    await until(isRun, 'its job runs', patienceMs)
    await cluster.add(['--listen', later, '--api', `127.0.0.1:${api}`, '--join', ''])
    await says(first, `joined ${later} after retrying`)
    await until(async () => (await first.aliveCount()) === 2, 'both are there', patienceMs)
    await becomesReady(first)
    const isCleared = async () => !(await said(first, 'nodes')).includes(later)
    await until(isCleared, '`nodes` says no more of it', patienceMs)
  },
)

joins('a token gets the key, and then addresses that fail are named quietly', async () => {
  const cluster = await LocalCluster.start({ agents: 1 })
  clusters.push(cluster)
  const [port] = await freePorts(1)
  const wrong = `127.0.0.9:${port}`
  const first = cluster.agents[0]!
  const { token } = (await (await first.request('POST', '/v1/join-tokens')).json()) as NewJoinToken
  const withoutKey = ['--key', `${cluster.keyFile}.fetched`, '--join-token', token]
  const second = await cluster.add([...withoutKey, '--join', `${first.peer},${wrong}`])
  await cluster.whole()
  await becomesReady(second)
  const lines = () => linesOf(second, `cannot join ${wrong}: connection refused`)
  await until(() => lines().length > 0, 'it is said', patienceMs)
  // It is said once. On a busy machine that can be before the first link is open.
  const [line] = lines() as [string]
  assert.is(JSON.parse(line).level, line.includes('This agent runs alone') ? 'warn' : 'info')
})

joins('an agent that is told to join itself says so', async () => {
  const [port] = await freePorts(1)
  const own = `127.0.0.1:${port}`
  const agent = await start(['--listen', own, '--join', own])
  await says(agent, `cannot join ${own}: it is this agent's own address`)
})

joins.run()
