/** With shards, no compatibility API takes unknown allocations for missing ones. */
import { setTimeout as sleep } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DeploymentEvents } from '../../../node/compat/dcos/marathon/deployment-events.ts'
import { type Fields, ownedBy } from '../../../node/compat/kubernetes/objects/object.ts'
import { memberNamed, nameOf } from '../api/cluster.ts'
import { TestControllers } from './kubernetes/operators/controllers.ts'
import { service, workload } from './kubernetes/world.ts'
import { ShardedWorld } from './sharded-world.ts'

const test = suite('compatibility APIs with shards')
const core = '/api/v1/namespaces/default'
const labels = { app: 'web' }
const budget = {
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name: 'web' },
  spec: { selector: { matchLabels: labels }, minAvailable: 3 },
}

async function deploy(world: ShardedWorld, job = world.foreignName()): Promise<string> {
  await world.create(workload('Deployment', job, labels, 2))
  return job
}

/** The array grows while events arrive. */
async function watch(world: ShardedWorld, path: string): Promise<Fields[]> {
  const { body } = await fetch(`${world.url}${path}?watch=1`)
  const events: Fields[] = []
  const read = async (): Promise<void> => {
    let rest = ''
    for await (const chunk of body!) {
      const lines = (rest + Buffer.from(chunk)).split('\n')
      rest = lines.pop()!
      events.push(...lines.map((line) => JSON.parse(line)))
    }
  }
  // The end of the test closes the connection.
  read().catch(() => undefined)
  return events
}

/** Watches run in real time, so both clocks have to advance. */
async function until(world: ShardedWorld, holds: () => boolean, stepMs = 100): Promise<void> {
  for (let round = 0; !holds(); round++) {
    assert.ok(round < 2000, String(holds))
    world.cluster.agents.advance(stepMs)
    await sleep(20)
  }
}

function namesIn(events: readonly Fields[], type: string): string[] {
  return events.filter((each) => each.type === type).map(({ object }) => object.metadata.name)
}

/** Each path, and how many instances its answer shows. */
function readsOf(job: string): [string, (json: Fields) => number][] {
  return [
    ['/api/v1/pods', ({ items }) => items.filter(({ spec }: Fields) => spec.nodeName).length],
    [`/apis/apps/v1/namespaces/default/deployments/${job}`, ({ status }) => status.readyReplicas],
    [
      `${core}/endpoints/web`,
      ({ subsets }) => subsets.flatMap((it: Fields) => it.addresses).length,
    ],
    ['/apis/policy/v1/poddisruptionbudgets', ({ items }) => items[0].status.currentHealthy],
    [`/v2/apps/${job}`, ({ app }) => app.tasks.length],
    ['/v2/tasks', ({ tasks }) => tasks.length],
    ['/mesos/tasks', ({ tasks }) => tasks.length],
    ['/mesos_dns/v1/enumerate', ({ frameworks }) => frameworks[0].tasks.length],
    [`/mesos_dns/v1/services/_${job}._tcp.marathon.mesos`, (records) => records.length],
  ]
}

test('a first read shows all instances, or gets 503 without the holders', () =>
  ShardedWorld.run(async (world) => {
    await world.create(service('web', labels))
    await world.create(budget)
    const job = await deploy(world)
    for (const [path, count] of readsOf(job)) {
      world.forget(job)
      assert.is(count((await world.ask('GET', path)).json), 2, path)
    }
    const pod = `${core}/pods/${(await world.pods())[0]!.metadata.name}`
    world.forget(job)
    world.cutFromHolders(job)
    const others = [pod, `${pod}/log`, `${core}/pods?watch=1`, '/v2/events']
    for (const path of [...readsOf(job).map(([path]) => path), ...others])
      assert.is((await world.ask('GET', path)).status, 503, path)
    for (const path of [`${core}/services`, `${core}/configmaps`, '/api/v1/nodes'])
      assert.is((await world.ask('GET', path)).status, 200, path)
  }))

test('a stranger or the token of another folder subscribes the node to nothing', () =>
  ShardedWorld.run(async (world) => {
    const { cluster } = world
    await world.create(service('web', labels))
    await world.create(budget)
    const job = await deploy(world)
    const { id } = cluster
      .view(nameOf(cluster.view().stewardOf(job)!))
      .allocations({ job })[0]!.body
    const paths = [
      ...readsOf(job).map(([path]) => path),
      ...['pods?watch=1', 'events', 'endpoints', 'nodes'].map((rest) => `/api/v1/${rest}`),
      ...['pods', 'nodes'].map((kind) => `/apis/metrics.k8s.io/v1beta1/${kind}`),
      ...['events', 'queue', 'deployments', 'groups'].map((rest) => `/v2/${rest}`),
      ...['state', 'slaves'].map((rest) => `/mesos/${rest}`),
    ]
    const subscribing: string[] = []
    world.forget(job)
    for (const token of [`task:${id}:main:${'x'.repeat(32)}`, cluster.readerOf('blog')])
      for (const path of paths) {
        const answer = await fetch(world.url + path, {
          headers: { authorization: `Bearer ${token}` },
        })
        cluster.agents.advance(2000)
        await answer.body!.cancel()
        if (cluster.view().knowledgeOf(job) === 'unknown') continue
        subscribing.push(`${token.slice(0, 4)} ${path}`)
        world.forget(job)
      }
    assert.equal(subscribing, [])
  }))

test('an eviction counts the pods of all jobs in its budget', () =>
  ShardedWorld.run(async (world) => {
    await world.create(budget)
    const jobs = [await deploy(world), await deploy(world)]
    const pods = await world.pods()
    world.cluster.cordon('n2', 'n3', 'n4', 'n5')
    const statuses: number[] = []
    for (const { metadata } of [pods[0]!, pods[3]!]) {
      world.forget(jobs[0]!)
      const eviction = { metadata: { name: metadata.name } }
      const path = `${core}/pods/${metadata.name}/eviction`
      statuses.push((await world.ask('POST', path, eviction)).status)
    }
    assert.equal(statuses, [201, 429])
  }))

test('a watch reports no deletion through both switches and the loss of both holders', () =>
  ShardedWorld.run(async (world) => {
    const { cluster } = world
    const [job, later] = [world.foreignName(), world.foreignName()]
    await world.create(workload('Deployment', job, labels, 0))
    const holders = cluster.view().holdersOf(job)!.map(nameOf)
    cluster.cordon(...holders)
    const events = await watch(world, `${core}/pods`)
    const steps = [
      () => {},
      () => world.setHolders(null),
      () => world.setHolders(2),
      () => cluster.agents.advance(400_000),
      () => holders.forEach((name) => void cluster.powerOff(name)),
    ]
    const placed = (): Fields[] => events.filter(({ object }) => object.spec?.nodeName)
    for (const [i, step] of steps.entries()) {
      step()
      cluster.apply({ type: 'scale-job', job, count: i + 1, ifMatch: null, copies: null })
      await until(world, () => namesIn(placed(), 'ADDED').length === i + 1)
    }
    await deploy(world, later)
    await until(world, () => namesIn(placed(), 'ADDED').length === steps.length + 2)
    assert.equal(namesIn(placed(), 'DELETED'), [])

    cluster.apply({ type: 'delete-job', job: later, ifMatch: null, copies: null })
    await until(world, () => namesIn(placed(), 'DELETED').length === 2)
  }))

test('a watch that cannot get a job ends with 410, and so does one that resumes', () =>
  ShardedWorld.run(async (world) => {
    const job = await deploy(world)
    const { name, resourceVersion } = (await world.pods())[0]!.metadata
    const resumed = await world.ask(
      'GET',
      `${core}/pods?watch=1&resourceVersion=${resourceVersion}`,
    )
    assert.is(resumed.json.object.code, 410)
    const watches = [await watch(world, `${core}/pods`), await watch(world, `${core}/pods/${name}`)]
    await until(world, () => watches.flat().length === 3)
    world.forget(job)
    world.cutFromHolders(job)
    await until(world, () => watches.every((all) => all.at(-1)!.type === 'ERROR'), 1000)
    const later = watches.flat().filter(({ type }) => type !== 'ADDED')
    assert.equal(
      later.map(({ object }) => object.code),
      [410, 410],
    )
  }))

test('the controllers keep the labels of an unknown pod, and subscribe to no other job', () =>
  ShardedWorld.run(async (world) => {
    const [job, owned] = [await deploy(world), world.foreignName()]
    const owner = await world.ask('POST', `${core}/configmaps`, { metadata: { name: 'owner' } })
    const pod = `${core}/pods/${(await world.pods())[0]!.metadata.name}`
    const metadata = { name: owned, ownerReferences: ownedBy(owner.json) }
    await world.create({ ...workload('Deployment', owned, labels, 2), metadata })
    await world.ask('PATCH', pod, { metadata: { labels: { role: 'primary' } } })
    world.forget(job)
    world.forget(owned)
    const controllers = new TestControllers(world.cluster, world.store)
    await controllers.run()
    world.cluster.agents.advance(5000)
    assert.is(world.cluster.view().knowledgeOf(owned), 'unknown')
    assert.is((await world.ask('GET', pod)).json.metadata.labels.role, 'primary')

    await world.ask('DELETE', `${core}/configmaps/owner`)
    await tend(world, controllers)
    assert.is(world.cluster.view().job(owned), undefined)
  }))

async function tend(world: ShardedWorld, controllers: TestControllers): Promise<void> {
  for (let round = 0; round < 3; round++) {
    await controllers.run()
    world.cluster.agents.advance(5000)
  }
}

test('a pod that was deleted on an unreachable node is stopped when that returns', () =>
  ShardedWorld.run(async (world) => {
    const { cluster } = world
    const job = await deploy(world)
    const { metadata, spec } = (await world.pods())[0]!
    const member = memberNamed(spec.nodeName)
    const { id } = cluster.view().allocations({ job, member })[0]!.body
    const others = cluster.agents.network.running().filter((each) => each !== member)
    // Without a replacement, only the controller can stop it.
    cluster.cordon(...others.map(nameOf), spec.nodeName)
    cluster.agents.network.partition([member], others)
    cluster.until(() => cluster.view().memberState(member) === 'down', 'the host is down')
    await world.ask('DELETE', `${core}/pods/${metadata.name}?gracePeriodSeconds=0`)
    cluster.agents.network.healAll()
    world.forget(job)
    const stateOfPod = (): string => cluster.view(spec.nodeName).allocation(id)!.state
    assert.is(stateOfPod(), 'running')
    await tend(world, new TestControllers(cluster, world.store))
    assert.is.not(stateOfPod(), 'running')
  }))

test('Marathon creates an app once, kills an unknown task, and ends no deployment blindly', () =>
  ShardedWorld.run(async (world) => {
    const { cluster, backend } = world
    const id = world.foreignName()
    const app = { id, cmd: 'serve', instances: 2, cpus: 0.1 }
    assert.is((await world.ask('POST', '/v2/apps', app)).status, 201)
    cluster.agents.advance(60_000)
    const [task] = (await world.ask('GET', '/v2/tasks')).json.tasks
    world.forget(id)
    const killed = await world.ask('POST', '/v2/tasks/delete', { ids: [task.id] })
    assert.is(killed.json.tasks.length, 1)

    world.forget(id)
    const deployments = await DeploymentEvents.open(cluster.view())
    const hasEnded = (): boolean =>
      deployments
        .look(cluster.view(), undefined)
        .some((it) => it.eventType === 'deployment_success')
    cluster.apply({ type: 'scale-job', job: id, count: 1, ifMatch: null, copies: null })
    assert.not(hasEnded())
    await backend.interests.require({ job: id })
    cluster.until(hasEnded, 'the deployment ends')
  }))

test('a Mesos subscriber gets all tasks, and its stream ends when they are unknown', () =>
  ShardedWorld.run(async (world) => {
    const job = await deploy(world)
    world.forget(job)
    const headers = { 'content-type': 'application/json', accept: 'application/json' }
    const subscribe = (): Promise<Response> =>
      fetch(`${world.url}/mesos/api/v1`, { method: 'POST', headers, body: '{"type":"SUBSCRIBE"}' })
    const stream = await subscribe()
    world.forget(job)
    world.cutFromHolders(job)
    const events = await stream.text()
    assert.is(new Set(events.match(/web\d+\.\d\.[0-9a-f]{8}/g)).size, 2)
    assert.not.match(events, 'TASK_UPDATED')
    assert.is((await subscribe()).status, 503)
  }))

test.run()
