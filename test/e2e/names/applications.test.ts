/**
 * Ordinary applications on three hosts: a shop of ten services, and PostgreSQL with its own client. The services have
 * their addresses in another range than the usual one. In order, on one cluster.
 */

import type { ChildProcessByStdio } from 'node:child_process'
import { chmodSync, globSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { type JobShape, runningOf } from '../../../scripts/testbed/client/shapes.ts'
import { whyNoNetBed } from '../../../scripts/testbed/netbed.ts'
import { TestBed } from '../../../scripts/testbed/test-bed.ts'
import { skipIf } from '../../skip.ts'
import { shop } from './shop.ts'

const applications = skipIf(whyNoNetBed(), suite('e2e/names/applications'))
let bed: TestBed
let cluster: LocalCluster
const boundMs = 180_000
/** They have two instances each. */
const killed = ['redis', 'cart', 'payment']
/** PostgreSQL does not run as root, and other users may not enter the directories of agents in tests. */
let databases: string | undefined
const [postgres] = globSync('/usr/lib/postgresql/*/bin')
const [program, caller] = ['./shop.ts', '../beds/caller.ts'].map(
  (file) => new URL(file, import.meta.url).pathname,
)

applications.after(async () => {
  await bed?.stop()
  if (databases) rmSync(databases, { recursive: true })
})

const agent = (i: number) => cluster.agents[i - 1]!

interface JobParts {
  readonly env?: object
  readonly services?: readonly object[]
  readonly constraints?: readonly object[]
}

function job(name: string, count: number, process: object, { env = {}, ...more }: JobParts = {}) {
  const ports = [{ name: 'main' }]
  const checks = [{ type: 'tcp', port: 'main', interval: '200ms' }]
  const task = { name: 'main', process, env, ports, checks, resources: { cpu: 20, memory: 100 } }
  return { id: `shop/${name}`, count, tasks: [task], update: { minHealthyTime: '0s' }, ...more }
}

async function submit(spec: object): Promise<void> {
  const answer = await agent(1).request('POST', '/v1/jobs?upsert=true', spec)
  assert.ok(answer.ok, await answer.text())
}

async function isHealthy(): Promise<boolean> {
  const { items } = await agent(1).get<{ items: JobShape[] }>('/v1/jobs')
  return items.every(({ healthy, count }) => healthy === count)
}

/** Runs a program on the first host that calls the page of the shop. */
async function call(verb: string): Promise<ChildProcessByStdio<null, Readable, null>> {
  const command = [process.execPath, '--no-warnings', caller!, verb, await page()]
  return bed.spawnOn(0, command, { stdio: ['ignore', 'pipe', 'inherit'] })
}

/** Asks for the page all the time. Resolves with the answers once `meanwhile` has ended. */
async function visiting(meanwhile: () => Promise<void>): Promise<string[]> {
  const visitor = await call('poll')
  const said = text(visitor.stdout)
  await meanwhile().finally(() => visitor.kill())
  return (await said).trim().split('\n')
}

async function page(): Promise<string> {
  const path = '/v1/services/shop%2Ffrontend'
  return `http://${(await agent(1).get<{ address: string }>(path)).address}:8080`
}

async function drain(node: string, draining: boolean): Promise<void> {
  const answer = await agent(1).request('POST', `/v1/nodes/${node}/drain`, { draining })
  assert.ok(answer.ok, await answer.text())
}

const isOn = async (node: string, name: string) =>
  (await runningOf(agent(1), `shop/${name}`)).some((each) => each.node === node)

applications('ten services call each other by names that are compiled in', async () => {
  const flags = ['--names', 'auto', '--service-cidr', '100.64.0.0/12']
  bed = new TestBed({ agents: 3, flags })
  cluster = bed.cluster
  await bed.start()
  for (const name of shop) {
    const listen = name === 'redis' ? 6379 : 8080
    const command = [process.execPath, '--no-warnings', program!, name]
    const count = killed.includes(name) ? 2 : 1
    await submit(job(name, count, { command }, { services: [{ name, port: 'main', listen }] }))
  }
  await until(isHealthy, 'the shop is healthy', boundMs)
  const isOpen = async () => (await text((await call('get')).stdout)).trim() === 'ok'
  await until(isOpen, 'the shop is open', boundMs)
  assert.match(await page(), /^http:\/\/100\.(6[4-9]|7\d)\./)
})

applications('all requests work while instances are killed and a node is drained', async () => {
  const answers = await visiting(async () => {
    for (const name of killed) {
      const [instance] = await runningOf(agent(1), `shop/${name}`)
      process.kill(instance!.tasks[0]!.pid!, 'SIGKILL')
      const isBack = async () =>
        (await runningOf(agent(1), `shop/${name}`)).some((each) => each.tasks[0]!.restarts > 0)
      await until(isBack, `${name} has been started again`, boundMs)
      await until(isHealthy, `${name} is healthy`, boundMs)
    }
    await drain('n2', true)
    const isEmpty = async () =>
      (await Promise.all(shop.map((name) => isOn('n2', name)))).every((each) => !each)
    await until(isEmpty, 'n2 is empty', boundMs)
    await drain('n2', false)
  })
  assert.equal([...new Set(answers)], ['ok'])
})

/** A new server has no data. Where it needs some, its job has a volume, and the server stays where that is. */
const server = `set -e
data=$DATABASES/$STARLING_ALLOCATION
"$BIN/initdb" --no-sync -U shop -A trust -D "$data" >/dev/null
echo 'host all all 0.0.0.0/0 trust' >>"$data/pg_hba.conf"
exec "$BIN/postgres" -D "$data" -p "$PORT_MAIN" -h 0.0.0.0 -k '' -c cluster_name="$STARLING_NODE"`

/** Each client asks over one connection until that ends. */
const client = `while :; do
  echo "select current_setting('cluster_name') \\watch 0.2" | "$BIN/psql" -h db -U shop -d postgres -AtX
  sleep 0.2
done`

skipIf(postgres === undefined && 'there is no PostgreSQL', applications)(
  'the client of PostgreSQL finds its server by the same name after it has moved',
  async () => {
    databases = mkdtempSync(join(tmpdir(), 'starling-databases-'))
    chmodSync(databases, 0o777)
    const at = (node: string) => [{ attribute: 'node.name', operator: '=', value: node }]
    const run = (script: string) => ({ command: ['sh', '-c', script], user: 'nobody' })
    const db = (node: string) => {
      const services = [{ name: 'db', port: 'main', listen: 5432 }]
      return job('db', 1, run(server), {
        env: { BIN: postgres, DATABASES: databases },
        services,
        constraints: at(node),
      })
    }
    await submit(db('n2'))
    const asking = { name: 'main', process: run(client), env: { BIN: postgres } }
    await submit({ id: 'shop/client', tasks: [asking], constraints: at('n1') })
    const lastAnswer = async () => {
      const answer = await agent(1).request(
        'GET',
        '/v1/jobs/shop%2Fclient/logs?format=text&tail=20',
      )
      return (await answer.text()).match(/^n\d$/gm)?.at(-1)
    }
    await until(async () => (await lastAnswer()) === 'n2', 'the server answers on n2', boundMs)
    await submit(db('n3'))
    await until(async () => (await lastAnswer()) === 'n3', 'the server answers on n3', boundMs)
  },
)

applications.run()
