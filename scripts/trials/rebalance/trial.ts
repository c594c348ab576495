/**
 * Rebalances real agents from the command line. What has moved is read from the processes of the machine, and who
 * serves from the answers that a client gets.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { Job } from '../../../node/api/jobs.ts'
import type { Node } from '../../../node/api/nodes.ts'
import type { Plan, RebalanceStatus } from '../../../node/features/rebalance/shapes.ts'
import { program } from '../../cluster/checkout.ts'
import { type LocalAgent, LocalCluster, until } from '../../cluster/cluster.ts'
import { Watcher } from './watcher.ts'

const server = `
import os, socket
slot = os.environ["STARLING_SLOT"]
listener = socket.create_server(("127.0.0.1", int(os.environ["PORT_HTTP"])))
while True:
    with listener.accept()[0] as client:
        client.recv(4096)
        client.sendall(f"HTTP/1.0 200 OK\\r\\nconnection: close\\r\\n\\r\\n{slot}".encode())
`

/** They fill five nodes of 1,200 millicores. `queue` stops an instance before it starts the next. */
const counts = {
  web: 18,
  api: 12,
  cart: 8,
  queue: 6,
  mail: 5,
  search: 4,
  feed: 3,
  a: 2,
  b: 1,
  c: 1,
}

function jobOf(id: string, count: number) {
  const task = {
    name: 'server',
    process: { command: ['python3', '-S', '-c', server] },
    resources: { cpu: 100, memory: 32 },
    ports: [{ name: 'http' }],
    checks: [{ type: 'http', path: '/', port: 'http', interval: '3s', timeout: '5s' }],
  }
  const update = { minHealthyTime: '3s', ...(id === 'queue' && { order: 'stop-first' }) }
  return { id, count, update, tasks: [task], services: [{ name: id, port: 'http' }] }
}

const say = (line: string) => process.stdout.write(`${line}\n`)

async function starling({ api }: LocalAgent, ...words: string[]): Promise<string> {
  const options = { timeout: 600_000 }
  return (await promisify(execFile)(program, [...words, '--api', api], options)).stdout
}

export async function tryRebalance(): Promise<boolean> {
  const cluster = await LocalCluster.start({ agents: 5, cpu: 1200, memory: 4096 })
  try {
    const [first, second] = cluster.agents as [LocalAgent, LocalAgent]
    await until(() => knowEachOther(cluster), 'all agents know all nodes', 120_000, 500)
    for (const [id, count] of Object.entries(counts)) {
      await first.request('POST', '/v1/jobs', jobOf(id, count))
      const isPlaced = async () => (await first.get<Job>(`/v1/jobs/${id}`)).running === count
      await until(isPlaced, `${id} runs`, 120_000)
    }
    await settle(cluster)
    await cluster.add()
    await cluster.whole()
    say('A sixth node has joined five full ones.')
    const even = await starling(second, ...rebalance, '--plan', '--json', '--only', 'load')
    say(`An even load alone would take ${(JSON.parse(even) as Plan).moves.length} moves.`)
    const planned = await measure(cluster, () => starling(second, ...rebalance, '--yes'))
    await afterDrain(cluster)
    // A node that gives more than two instances for the spread of their jobs has to get others.
    assert.ok(planned >= 10 && planned <= 12, 'the first plan names 1 to 1.2 sixths of the slots')
    return true
  } finally {
    await cluster.stop()
  }
}

const rebalance = ['rebalance', '--stop-first']

/** The agent that is asked runs nothing, so its death moves nothing. */
async function afterDrain(cluster: LocalCluster): Promise<void> {
  const [first, , drained] = cluster.agents as [LocalAgent, LocalAgent, LocalAgent]
  await starling(first, 'drain', drained.name, '--wait')
  await starling(first, 'uncordon', drained.name)
  const asked = await cluster.add()
  await cluster.whole()
  await starling(asked, 'cordon', asked.name)
  const stateOf = async () => (await first.get<RebalanceStatus>('/v1/rebalance')).rebalance!
  await starling(first, ...rebalance, '--yes', '--detach', '--parallel', '1')
  const hasBegun = async () => (await stateOf()).moves.some(({ state }) => state === 'moving')
  await until(hasBegun, 'a move begins', 60_000)
  await starling(asked, 'rebalance', '--cancel')
  await until(async () => (await stateOf()).state === 'cancelled', 'it is cancelled', 60_000)
  say(`${drained.name} was drained and is back; ${(await stateOf()).summary}`)
  await settle(cluster)
  say('The agent that is asked for the rest is killed at once.')
  await measure(cluster, async () => {
    await starling(asked, ...rebalance, '--yes', '--detach')
    await asked.killMachine()
    await until(async () => (await stateOf()).state === 'running', 'another agent knows', 60_000)
    await starling(first, 'rebalance', '--wait')
  })
}

/** Fails unless exactly the moves of the plan are made, and each job keeps its promise. Returns their number. */
async function measure(cluster: LocalCluster, act: () => Promise<unknown>): Promise<number> {
  const agent = cluster.agents[0]!
  const planOf = async () =>
    JSON.parse(await starling(agent, ...rebalance, '--plan', '--json')) as Plan
  const [plan, before] = [await planOf(), processesOf(cluster)]
  say(await starling(agent, ...rebalance, '--plan'))
  const watcher = new Watcher(agent)
  const begunAt = performance.now()
  await act().finally(() => watcher.stop())
  const seconds = Math.round((performance.now() - begunAt) / 1000)
  const after = processesOf(cluster)
  const changed = (of: string[], others: string[]) =>
    of.filter((each) => !others.includes(each)).map((each) => each.replace(/\.\w{8} /, ' '))
  const planned = (end: 'from' | 'to') => plan.moves.map((m) => `${m.job}.${m.slot} ${m[end]}`)
  assert.deepEqual(changed(before, after).sort(), planned('from').sort())
  assert.deepEqual(changed(after, before).sort(), planned('to').sort())
  say(`Exactly these ${plan.moves.length} of ${before.length} have moved, in ${seconds} s.`)
  const jobs = await jobsOf(agent)
  const told = jobs.map(({ id, count }) => `${id} ${watcher.fewest.get(id)} of ${count}`)
  say(`The fewest slots that answered: ${told.join(', ')}.`)
  say(`${watcher.failures.length} of ${watcher.requests} requests have failed.\n`)
  for (const { id, count } of jobs)
    assert.ok(watcher.fewest.get(id)! >= (id === 'queue' ? count - 1 : count), id)
  assert.deepEqual(watcher.failures, [])
  assert.deepEqual((await planOf()).moves, [], 'a second plan has nothing to do')
  return plan.moves.length
}

/** A steward would crowd the first job on the nodes that it knows. */
async function knowEachOther({ running }: LocalCluster): Promise<boolean> {
  const knowsAll = async (agent: LocalAgent) => {
    const { items } = await agent.get<{ items: Node[] }>('/v1/nodes')
    const isReady = (await agent.request('GET', '/readyz')).ok
    return isReady && items.every(({ runtimes }) => runtimes.includes('process'))
  }
  return (await Promise.all(running.map(knowsAll))).every(Boolean)
}

function processesOf({ running }: LocalCluster): string[] {
  return running.flatMap((agent) => agent.taskAllocations().map((id) => `${id} ${agent.name}`))
}

async function jobsOf(agent: LocalAgent): Promise<Job[]> {
  return (await agent.get<{ items: Job[] }>('/v1/jobs')).items
}

async function settle(cluster: LocalCluster): Promise<void> {
  const slots = Object.values(counts).reduce((sum, count) => sum + count)
  const isSettled = async () => {
    const proven = (await jobsOf(cluster.agents[0]!)).reduce((sum, job) => sum + job.proven, 0)
    return proven === slots && processesOf(cluster).length === slots
  }
  await until(isSettled, 'all instances have proved themselves', 180_000, 500)
}
