/** A node with default settings joins 10,000 jobs, and must reach services before it has caught up. */
import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { type LocalAgent, LocalCluster } from '../cluster/cluster.ts'
import { until, untilPrecisely } from '../cluster/wait.ts'
import { isRunning, sleeper } from '../testbed/client/shapes.ts'
import { enterSealedNetwork, isSealed } from '../testbed/sealed.ts'

const jobs = 10_000
const clients = 32
const boundMs = 120_000
/** The records of a single one might arrive early by chance. */
const services = Array.from({ length: 8 }, (_, i) => `web-${i}`)
const serve = 'exec python3 -m http.server "$PORT_HTTP"'

export async function tryCatchingUp(): Promise<boolean> {
  enterSealedNetwork()
  assert.ok(isSealed(), 'this needs a network namespace')
  const cluster = await LocalCluster.start({ agents: 1 })
  try {
    await fill(cluster.agents[0]!)
    const startedAt = performance.now()
    const seconds = (): string => ((performance.now() - startedAt) / 1000).toFixed(1)
    const joiner = await cluster.add(['--service-discovery', 'auto'])
    const known = async (): Promise<number> =>
      (await joiner.get<{ jobs: number }>('/v1/cluster')).jobs
    await Promise.all(
      services.map((name) => untilPrecisely(() => isReached(name), name, boundMs, 100)),
    )
    const [reachedAfter, had] = [seconds(), await known()]
    process.stdout.write(
      `all services are reached by name after ${reachedAfter} s, with ${had} jobs known\n`,
    )
    await untilPrecisely(async () => (await known()) === jobs, 'it has all jobs', boundMs, 200)
    process.stdout.write(`all ${jobs} jobs are known after ${seconds()} s\n`)
    // Without the DHT they are reached too, shortly before the last jobs arrive.
    return had < jobs / 2
  } finally {
    await cluster.stop()
  }
}

async function fill(agent: LocalAgent): Promise<void> {
  const submit = async (job: object): Promise<void> => {
    const answer = await agent.request('POST', '/v1/jobs?upsert=true', job)
    assert.ok(answer.ok, await answer.text())
  }
  const tasks = [
    { name: 'main', process: { command: ['sh', '-c', serve] }, ports: [{ name: 'http' }] },
  ]
  for (const id of services) await submit({ id, tasks, services: [{ name: id, port: 'http' }] })
  for (const id of services) await until(() => isRunning(agent, id, 1), `${id} runs`, boundMs)
  let count = services.length
  const client = async (): Promise<void> => {
    while (count < jobs) await submit(sleeper(`idle-${count++}`, 0))
  }
  await Promise.all(Array.from({ length: clients }, client))
}

async function isReached(service: string): Promise<boolean> {
  const resolver = new Resolver({ timeout: 5000, tries: 1 })
  resolver.setServers(['10.96.0.10'])
  try {
    return (
      await fetch(`http://${await resolver.resolve4(`${service}.service.starling`)}`, {
        method: 'HEAD',
      })
    ).ok
  } catch (error) {
    assert.notEqual((error as NodeJS.ErrnoException).code, 'ENOTFOUND', `${service} was denied`)
    return false
  }
}
