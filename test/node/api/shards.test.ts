/** With shards, a node that holds nothing of a job answers like one that holds all of it. */
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { TaskAccess } from '../../../node/api/auth/task-access.ts'
import { derivedTaskToken, taskToken } from '../../../node/api/auth/task-token.ts'
import { ControllerSet } from '../../../node/base/controller/controller-set.ts'
import { AccountTokens } from '../../../node/cluster/identity/account-token.ts'
import { newClusterKey } from '../../../node/cluster/identity/cluster-key.ts'
import { createSeal } from '../../../node/cluster/identity/identity.ts'
import { Interests } from '../../../node/cluster/interests.ts'
import { adviceRoutes } from '../../../node/features/advice/routes.ts'
import { rebalanceRoutes } from '../../../node/features/rebalance/routes.ts'
import { shardRoutes } from '../../../node/features/shards/routes.ts'
import type { AllocationView } from '../../../protocol/contract/view.ts'
import { planPools } from '../../../protocol/placement/pools/plan.ts'
import { poolLabel } from '../../../protocol/placement/pools/pool.ts'
import { keyOf } from '../../../scripts/testbed/network-members.ts'
import { TestBackend } from './backend.ts'
import { memberNamed, nameOf, TestCluster } from './cluster.ts'
import { type Running, serve, webJob } from './fixture.ts'

const shards = suite('api/shards')
const names = ['n1', 'n2', 'n3', 'n4', 'n5']
const job = 'shop/web'
const spec = webJob({ id: job, count: 2 })
let cluster: TestCluster
let reader: string
let api: Running
let instance: AllocationView

shards.before.each(async () => {
  cluster = new TestCluster(names)
  cluster.apply({ type: 'set-shard-holders', holders: 2, copies: null })
  cluster.submit(spec)
  pass(10_000)
  const steward = nameOf(cluster.view().stewardOf(job))
  instance = cluster.view(steward).allocations({ job })[0]
  reader = names.find((name) => cluster.view(name).allocations().length === 0)
  const backend = new TestBackend(cluster, reader)
  api = await serve(cluster, reader, {
    routes: [...adviceRoutes(backend), ...shardRoutes(backend), ...rebalanceRoutes(backend)],
  })
})

shards.after.each(async () => {
  await api.close()
  assert.equal(api.failures, [])
})

function pass(ms) {
  cluster.agents.network.until(() => false, ms, ms)
}

function knowledge() {
  return cluster.view(reader).knowledgeOf(job)
}

/** These fields change with time, or count what this node holds. */
const volatile = new Set(['at', 'now', 'time', 'since', 'from', 'records', 'apartMs', 'used'])

async function answerTo(path) {
  const { status, json, text } = await api.ask('GET', path)
  const stable = (name, value) => (volatile.has(name) ? undefined : value)
  return `${status} ${JSON.stringify(json ?? text, stable, 1)}`
}

shards(
  'each read gives the same answer before and after the node subscribes to all jobs',
  async () => {
    const ids = {
      jobs: encodeURIComponent(job),
      allocations: instance.body.id,
      nodes: instance.member,
    }
    const { paths } = (await api.ask('GET', '/openapi.json')).json
    const reads = Object.keys(paths)
      .filter((path) => paths[path].get && !/events|services|watchers/.test(path))
      .map((path) => path.replace('{id}', ids[path.split('/')[2]]))
    const filters = [`job=${job}`, 'folder=shop', `node=${instance.member}`]
    reads.push(...filters.map((filter) => `/v1/allocations?${filter}`), `/v1/jobs?${filters[2]}`)
    assert.ok(reads.length > 30)
    for (const path of reads) {
      assert.equal([knowledge(), cluster.view(reader).allocations()], ['unknown', []], path)
      const first = await answerTo(path)
      await api.backend.interests.require({ prefix: '' })
      assert.fixture(first, await answerTo(path), path)
      pass(380_000)
    }
  },
)

shards('lists of jobs and nodes count by summaries, and subscribe to nothing', async () => {
  const [listed] = (await api.ask('GET', '/v1/jobs')).json.items
  assert.equal([listed.state, listed.healthy, listed.proven], ['running', 2, 2])
  const nodes = (await api.ask('GET', '/v1/nodes')).json.items
  assert.is(
    nodes.reduce((sum, { instances }) => sum + instances, 0),
    2,
  )
  pass(1000)
  assert.is(knowledge(), 'unknown')
  cluster.cordon(...names)
  cluster.powerOff(nameOf(instance.member))
  assert.is(cluster.view(reader).job(job).healthy, 1)
})

shards('a request waits while the shard is rebuilt', async () => {
  for (const member of cluster.view().holdersOf(job)) cluster.agents.powerOff(member)
  const { status, json } = await api.ask('GET', `/v1/allocations?job=${job}`)
  assert.is(status, 200)
  assert.ok(json.items.length > 0)
})

shards('allocations that nobody can send give 503, and no empty list', async () => {
  const gone = new Set([instance.member, ...cluster.view().holdersOf(job)])
  cluster.agents.tell(instance.member, { type: 'leave-requested', keepTasks: true })
  cluster.until(() => cluster.view(reader).nodeBody(instance.member).awayUntil > 0, 'it is away', 1)
  for (const member of gone) cluster.agents.powerOff(member)
  const { status, json } = await api.ask('GET', `/v1/allocations?job=${job}`)
  assert.equal([status, json.code], [503, 'not-ready'])
  assert.match(json.detail, /shop\/web \(held by n\d, n\d\)/)
})

shards('a drain counts an instance that its host has not listed yet', async () => {
  const host = names.find(
    (name) => name !== reader && cluster.view().node(memberNamed(name)).instances === 0,
  )
  cluster.cordon(...names.filter((name) => name !== host))
  for (const id of ['a', 'b', 'c', 'd'])
    cluster.request({
      type: 'submit-job',
      spec: webJob({ id, count: 1, services: [] }),
      mode: 'upsert',
      ifMatch: null,
      copies: null,
    })
  const member = memberNamed(host)
  cluster.until(() => cluster.view(host).node(member).instances === 4, 'the instances are placed')
  assert.ok(cluster.view(reader).node(member).instances < 4)
  cluster.request(
    { type: 'drain-node', member, draining: true, deadlineMs: null, copies: 1 },
    reader,
  )
  assert.is((await api.ask('GET', `/v1/allocations?node=${host}`)).json.items.length, 4)
})

shards('a pool does not take a host of unknown allocations for empty', () => {
  for (const name of [nameOf(instance.member), reader])
    cluster.changeNode(name, { labels: { [poolLabel]: 'p' } })
  pass(10_000)
  const [{ empty }] = planPools(cluster.view(reader), [{ name: 'p', min: 0, max: 5 }]).pools
  assert.equal(
    empty.map(({ id }) => nameOf(id)),
    [reader],
  )
})

shards('the token of a pod works on a node that does not hold the pod', async () => {
  const key = await keyOf(1)
  const self = peerIdFromPrivateKey(key).toString()
  const accounts = new AccountTokens({ self, seal: createSeal(self, key), isTrusted: () => true })
  api.backend.accounts = accounts
  const statusWith = async (allocation) => {
    const token = accounts.sign({ namespace: 'shop', name: 'robot', allocation })
    return (await api.ask('GET', '/v1/jobs', undefined, { authorization: `Bearer ${token}` }))
      .status
  }
  const expired = { namespace: 'shop', name: 'robot', allocation: instance.body.id, expiresAt: 1 }
  await assertNoSubscription('/v1/jobs', accounts.sign(expired), 401)
  // The account has no role.
  assert.is(await statusWith(instance.body.id), 403)
  assert.is(await statusWith('shop_web.0.00000000'), 401)
})

shards('a subscription reports no old records as events', async () => {
  const events = []
  api.backend.subscribe(({ notification }) => events.push(notification.type))
  await api.backend.interests.require({ job })
  assert.equal(events, [])
})

shards('an older agent suspends shards until it is upgraded', async () => {
  const status = async () => (await api.ask('GET', `/v1/shards?job=${job}`)).json
  cluster.changeNode('n1', { holdsShards: false })
  pass(10_000)
  assert.is((await status()).suspendedBy, 'older-agent')
  for (const name of names) assert.is(cluster.view(name).allocations().length, 2)
  assert.is((await api.ask('PUT', '/v1/shards', { holders: 3 })).status, 422)
  cluster.changeNode('n1', { holdsShards: true })
  assert.is((await status()).job.holders.length, 2)
})

shards('an older agent that is gone blocks nothing once it is forgotten', async () => {
  const older = names.findLast((name) => name !== reader)
  cluster.changeNode(older, { holdsShards: false })
  cluster.powerOff(older)
  pass(20_000)
  assert.is(cluster.view().shards().suspendedBy, null)
  assert.is((await api.ask('PUT', '/v1/shards', { holders: 3 })).status, 422)
  assert.is((await api.ask('POST', `/v1/nodes/${older}/forget`)).status, 200)
  pass(120_000)
  assert.is((await api.ask('PUT', '/v1/shards', { holders: 3 })).status, 200)
  cluster.start(older)
  pass(20_000)
  assert.is(cluster.running(job).length, 2)
  assert.is(cluster.view(older).job(job).running, 2)
  assert.equal(cluster.view(older).shardedJobs({ job }), [])
})

shards('the setting needs a number of holders or null', async () => {
  for (const body of [{}, { holders: 1 }, { holders: 10 }, { holders: '3' }, []])
    assert.is((await api.ask('PUT', '/v1/shards', body)).status, 422, JSON.stringify(body))
})

function bearer(token: string): { authorization: string } {
  return { authorization: `Bearer ${token}` }
}

async function assertNoSubscription(path: string, token: string, status: number): Promise<void> {
  const answer = await fetch(api.url + path, { headers: bearer(token) })
  pass(2000)
  await answer.body.cancel()
  assert.equal([answer.status, knowledge()], [status, 'unknown'], path)
}

shards('only a task token with the right proof subscribes the node', async () => {
  const [key, clusterKey] = [await keyOf(1), newClusterKey()]
  const seal = createSeal(peerIdFromPrivateKey(key).toString(), key)
  const view = () => cluster.view(reader)
  const access = new TaskAccess({ seal, view, keys: () => [clusterKey], isRevoked: () => false })
  api.backend.jobOfTask = (token) => access.jobOfTask(token)
  const task = { allocation: instance.body.id, task: 'main' }
  await assertNoSubscription('/v1/nodes', taskToken(seal, task), 401)
  await assertNoSubscription('/healthz', taskToken(seal, task), 200)
  for (const allocation of ['shop_web.0.00000000', 'shop/web.0.0', 'none.0.00000000'])
    await assertNoSubscription('/v1/nodes', taskToken(seal, { ...task, allocation }), 503)
  const ask = () =>
    api.ask('GET', '/v1/nodes', undefined, bearer(derivedTaskToken(clusterKey, task)))
  assert.is((await ask()).status, 200)
  cluster.apply({ type: 'scale-job', job, count: 0, ifMatch: null, copies: null })
  pass(10_000)
  assert.is((await ask()).status, 401)
})

shards('a token subscribes the node to no job outside its folders', async () => {
  const token = cluster.readerOf('blog')
  await assertNoSubscription(`/v1/allocations/${instance.body.id}`, token, 404)
  await assertNoSubscription('/v1/jobs/shop%2Fweb/why', token, 403)
  const node = `node=${instance.member}`
  for (const list of ['allocations', 'usage', 'events'])
    for (const filter of ['', `job=${job}`, node])
      await assertNoSubscription(`/v1/${list}?${filter}`, token, 200)
  for (const path of ['advice', 'services', `jobs?${node}`])
    await assertNoSubscription(`/v1/${path}`, token, 200)
})

shards('a held prefix gets new jobs without a walk over all jobs', async () => {
  const view = cluster.view(reader)
  let walks = 0
  const shardedJobs = (scope) => {
    if ('prefix' in scope) walks++
    return view.shardedJobs(scope)
  }
  const wanted: string[] = []
  const interests = new Interests({
    view: () => ({ ...view, shardedJobs }),
    tell: ({ jobs }) => wanted.push(...jobs),
    timers: { now: () => 0 },
  })
  const { controller } = interests
  interests.hold({ prefix: 'shop/' })
  new ControllerSet(console).run(controller)
  controller.enqueue()
  await controller.idle()
  walks = 0
  for (const id of ['shop/new', 'blog/new']) cluster.submit(webJob({ id, count: 1 }))
  controller.enqueue()
  await controller.idle()
  controller.stop()
  assert.equal([wanted, walks], [[job, 'shop/new'], 0])
})

shards('turning shards off reports no old changes, but the next ones', () => {
  const scale = (count) => {
    cluster.apply({ type: 'scale-job', job, count, ifMatch: null, copies: null })
    pass(10_000)
  }
  scale(1)
  const states = []
  api.backend.subscribe(({ notification }) => {
    if (notification.type === 'allocation-changed') states.push(notification.state)
  })
  cluster.apply({ type: 'set-shard-holders', holders: null, copies: null })
  pass(10_000)
  assert.equal([cluster.view(reader).allocations().length, states], [2, []])
  scale(0)
  assert.is(states.at(-1), 'complete')
})

shards('a rebalance is refused before its plan, until all allocations are back', async () => {
  const assertStatus = async (status) => {
    for (const path of ['/v1/rebalance/plan', '/v1/rebalance'])
      assert.is((await api.ask('POST', path, {})).status, status, path)
  }
  await assertStatus(422)
  cluster.request({ type: 'set-shard-holders', holders: null, copies: 1 }, reader)
  await assertStatus(503)
  pass(10_000)
  await assertStatus(200)
})

shards.run()
