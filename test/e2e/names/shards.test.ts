/**
 * Eight machines with the mesh and two holders for each job. In order, on one cluster. Each kind of reader has a node
 * of its own, so that none lives on the subscription of another.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Allocation } from '../../../node/api/allocations.ts'
import type { Service } from '../../../node/api/services.ts'
import { succeeds } from '../../../node/base/attempt.ts'
import type { ShardStatus } from '../../../node/features/shards/routes.ts'
import type { LocalAgent } from '../../../scripts/cluster/cluster.ts'
import { untilSucceeds } from '../../../scripts/cluster/wait.ts'
import { exec } from '../../../scripts/testbed/exec.ts'
import { whyNoNetBed } from '../../../scripts/testbed/netbed.ts'
import { TestBed } from '../../../scripts/testbed/test-bed.ts'
import { skipIf } from '../../skip.ts'
import { hasNft } from '../beds/firewall.ts'
import { type Caller, job, program } from '../network-policy/bed.ts'

const lacksProgram = !hasNft || spawnSync('busybox').error
const reason = whyNoNetBed() ?? (lacksProgram ? 'it needs nft and busybox' : undefined)
const test = skipIf(reason, suite('e2e/names/shards'))
const boundMs = 180_000
let bed: TestBed
/** The name of the job in the folder `shop`, and of its service. */
let name: string
let holders: LocalAgent[]
let ingress: LocalAgent
let client: LocalAgent
let watcher: LocalAgent
let reader: LocalAgent
let host: LocalAgent
/** The addresses of the job's pods by name, as a watch has told them. */
const pods = new Map<string, string>()
let isWatching = false

function eventually(what: string, check: () => Promise<unknown>): Promise<unknown> {
  return untilSucceeds(check, what, boundMs)
}

function send(method: string, path: string, body: object): Promise<unknown> {
  return eventually(`${method} ${path}`, async () => {
    const answer = await ingress.request(method, path, body)
    assert.ok(answer.ok, await answer.text())
  })
}

function submit(
  id: string,
  count: number,
  nodes: readonly LocalAgent[],
  more = {},
): Promise<unknown> {
  const value = nodes.map((each) => each.name).join('|')
  const constraints = [{ attribute: 'node.name', operator: 'like', value }]
  const spec = job(id, 1, program({ ownAddress: true }), { count, constraints, ...more })
  return send('POST', '/v1/jobs?upsert=true', spec)
}

function scale(count: number): Promise<unknown> {
  return submit(`shop/${name}`, count, [host], { services: [{ name, port: 'http', routes: [{}] }] })
}

async function healthy(id: string, count: number): Promise<Allocation[]> {
  const { items } = await reader.get<{ items: Allocation[] }>(
    `/v1/jobs/${encodeURIComponent(id)}/allocations`,
  )
  const found = items.filter((each) => each.state === 'running' && each.healthy)
  assert.is(found.length, count)
  return found
}

const machineOf = (agent: LocalAgent): Caller =>
  bed.commandOn(bed.cluster.agents.indexOf(agent), [])
const networkOf = ({ tasks }: Allocation): Caller => [
  'nsenter',
  `--net=/proc/${tasks[0]!.pid}/ns/net`,
]
const placeOf = ({ meshAddress, ports }: Allocation): string => `${meshAddress}:${ports.http}`
const serviceAt = (agent: LocalAgent): Promise<Service> => agent.get(`/v1/services/shop%2F${name}`)

async function reaches(caller: Caller, place: string): Promise<boolean> {
  return (await exec([...caller, 'curl', '-s', '-m', '2', `http://${place}/`])).out.startsWith(
    'from ',
  )
}

/** Resolves with the ports. */
async function srv(kind: 'service' | 'job'): Promise<number[]> {
  const script = `dns.setServers(['10.96.0.10'])
dns.resolveSrv('_http._tcp.${name}.shop.${kind}.starling', (_, all) => process.stdout.write(JSON.stringify(all)))`
  const { out } = await exec([
    ...machineOf(kind === 'job' ? host : client),
    process.execPath,
    '-e',
    script,
  ])
  return JSON.parse(out)
    .map(({ port }: { port: number }) => port)
    .sort()
}

/** Begins with all pods, as an informer does. */
async function watchPods(): Promise<void> {
  const answer = await fetch(`${watcher.api}/api/v1/namespaces/shop/pods?watch=1`)
  pods.clear()
  for await (const line of createInterface(Readable.from(answer.body!))) {
    const {
      type,
      object: { metadata, status },
    } = JSON.parse(line)
    if (type === 'DELETED' || status.phase !== 'Running') pods.delete(metadata.name)
    else if (metadata.name.startsWith(name)) pods.set(metadata.name, status.podIP)
  }
}

/** Waits until every reader has exactly the healthy instances. */
async function allHave(count: number): Promise<void> {
  const instances = (): Promise<Allocation[]> => healthy(`shop/${name}`, count)
  const ports = async (): Promise<number[]> =>
    (await instances()).map((each) => each.ports.http!).sort()
  const portsOf = ({ endpoints }: Service): number[] => endpoints.map(({ port }) => port).sort()
  await eventually('the instances run', instances)
  await eventually('the virtual IP answers', async () =>
    assert.ok(
      await reaches(
        networkOf((await healthy('shop/client', 1))[0]!),
        (await serviceAt(reader)).address!,
      ),
    ),
  )
  for (const kind of ['service', 'job'] as const)
    await eventually(`DNS has the ${kind}`, async () =>
      assert.equal(await srv(kind), await ports()),
    )
  await eventually('the ingress answers', async () =>
    assert.ok(await reaches(machineOf(ingress), '127.0.0.1:8080')),
  )
  await eventually('the API has them', async () => {
    for (const agent of [client, ingress])
      assert.equal(portsOf(await serviceAt(agent)), await ports())
    const { items } = await reader.get<{ items: Service[] }>('/v1/services')
    assert.equal(portsOf(items.find((each) => each.name === `shop/${name}`)!), await ports())
    const routes = await reader.get<{ items: { healthy: number }[] }>('/v1/routes')
    const jobs = await client.get<{ items: { id: string; healthy: number }[] }>('/v1/jobs')
    assert.equal(
      [routes.items[0]!.healthy, jobs.items.find(({ id }) => id === `shop/${name}`)!.healthy],
      [count, count],
    )
  })
  await eventually('the watch has the pods', async () => {
    if (!isWatching)
      void succeeds(watchPods()).then(() => {
        isWatching = false
      })
    isWatching = true
    assert.equal(
      [...pods.values()].sort(),
      (await instances()).map(({ meshAddress }) => meshAddress).sort(),
    )
  })
  await eventually('the policy admits only the folder', async () => {
    const [inside] = await healthy('shop/guarded', 1)
    const [outside] = await healthy('blog/web', 1)
    for (const each of await instances())
      assert.ok(await reaches(networkOf(each), placeOf(inside!)))
    assert.ok(await reaches(networkOf(inside!), placeOf(outside!)))
    const closed = [placeOf(inside!), (await serviceAt(reader)).address!]
    assert.equal(await Promise.all(closed.map((each) => reaches(networkOf(outside!), each))), [
      false,
      false,
    ])
  })
}

test.after(() => bed?.stop())

test('nodes that do not hold a service find it in the DHT', async () => {
  bed = new TestBed({ agents: 8, flags: ['--service-discovery', 'auto'] })
  ingress = await bed.addAgent(['--ingress', '127.0.0.1:8080', '--ingress-processes', '1'])
  await bed.start()
  await send('PUT', '/v1/shards', { holders: 2 })
  await send('PUT', '/v1/mesh', { on: true, tunnel: 'none' })
  await send('PUT', '/v1/isolation/shop', {})
  const { agents } = bed.cluster
  for (let i = 0; holders === undefined || holders.includes(ingress); i++) {
    name = `web${i}`
    await submit(`shop/${name}`, 0, agents)
    await eventually('it has holders', async () => {
      const { job } = await ingress.get<ShardStatus>(`/v1/shards?job=shop/${name}`)
      assert.is(await ingress.aliveCount(), 8)
      holders = agents.filter((each) => job!.holders!.includes(each.name))
    })
  }
  const others = agents.slice(1).filter((each) => !holders.includes(each))
  ;[client, watcher, reader] = others as [LocalAgent, LocalAgent, LocalAgent]
  host = others[3]!
  await scale(2)
  await submit('shop/guarded', 1, [others[4]!])
  await submit('shop/client', 1, [client])
  await submit('blog/web', 1, [client])
  await allHave(2)
  for (const agent of [client, ingress])
    await eventually(`${agent.name} has it from a holder`, async () => {
      assert.is((await serviceAt(agent)).source, 'dht')
      assert.match(readFileSync(join(agent.data, 'service-answers.json'), 'utf8'), `shop/${name}`)
    })
})

test('all readers keep it, and follow its changes, after the loss of both holders', async () => {
  await Promise.all(holders.map((each) => each.killMachine()))
  await allHave(2)
  await scale(3)
  await allHave(3)
})

test.run()
