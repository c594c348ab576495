/** What allocations use, as any agent tells it. */
import { createServer } from 'node:http'
import { duplexPair } from 'node:stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Use } from '../../../node/api/usage.ts'
import { adviceRoutes } from '../../../node/features/advice/routes.ts'
import { RuntimeFailure } from '../../../node/tasks/runtime/runtime.ts'
import { memberNamed, TestCluster } from './cluster.ts'
import { type Running, serve, webJob } from './fixture.ts'

const usage = suite('usage')
let cluster: TestCluster
let near: Running
let far: Running

usage.before.each(async () => {
  cluster = new TestCluster(['n1', 'n2', 'n3'])
  near = await serve(cluster, 'n1')
  far = await serve(cluster, 'n2', {}, 'secret')
  await near.ask('POST', '/v1/jobs', webJob())
})

usage.after.each(async () => {
  await Promise.all([near.close(), far.close()])
  assert.equal([...near.failures, ...far.failures], [])
})

async function allocationOn(node: string): Promise<string> {
  return (await near.ask('GET', `/v1/allocations?node=${node}`)).json.items[0].id
}

usage('what was noted, also by another node', async () => {
  for (const node of ['n1', 'n2']) {
    const path = `/v1/allocations/${await allocationOn(node)}/stats`
    assert.is((await near.ask('GET', path)).json.samples, undefined)
    const { tasks, samples } = (await near.ask('GET', `${path}?since=1h`)).json
    assert.equal(tasks, [{ name: 'server', cpu: 12.5, memory: 34 }])
    assert.equal(
      samples.map(({ at: _, ...rest }: { at: number }) => rest),
      [
        { task: 'server', cpu: 50, memory: 40 },
        { task: 'server', cpu: 10, memory: 30 },
      ],
    )
    assert.is((await near.ask('GET', `${path}?since=45s`)).json.samples.length, 1)
  }
})

usage('what an ended allocation has used is still there', async () => {
  const path = `/v1/allocations/${await allocationOn('n1')}/stats`
  near.backend.stats = () => Promise.reject(new RuntimeFailure('task-missing', 'gone', true))
  const { tasks, samples } = (await near.ask('GET', `${path}?since=1h`)).json
  assert.equal([tasks.length, samples.length], [0, 2])
  assert.is((await near.ask('GET', path)).status, 404)
})

usage('advice is applied to each task when all nodes tell, and no hard limit falls', async () => {
  const process = { command: ['x'] }
  const tasks = [
    { name: 'big', process, resources: { cpu: 2000, memory: 1024 } },
    { name: 'right', process },
  ]
  await near.close()
  near = await serve(cluster, 'n1', { routes: adviceRoutes(near.backend) })
  const apply = (job: string) => near.ask('POST', `/v1/jobs/${job}/apply-advice`)
  cluster.cordon('n3')
  await near.ask('POST', '/v1/jobs', { id: 'two', count: 2, tasks })
  const { json } = await apply('two')
  assert.is(json.applied?.length, 1, json.detail)
  const { spec } = (await near.ask('GET', '/v1/jobs/two')).json
  const [big, right] = spec.tasks
  assert.equal([big.resources.cpu, big.resources.memory], [100, 64])
  assert.equal([big.limits, right.limits], [{ memory: 1024 }, undefined])
  assert.match((await apply('two')).json.detail, /requests about what it uses/)
  assert.match((await apply('web')).json.detail, /n3 does not report/)
})

usage('of the whole cluster, and who does not answer', async () => {
  const { items, missing } = (await near.ask('GET', '/v1/usage')).json
  const told = items.map(({ node, slot, cpu }: { [name: string]: unknown }) => [node, slot, cpu])
  assert.equal(told, [
    ['n1', 0, 12.5],
    ['n2', 1, 12.5],
  ])
  const since = (await near.ask('GET', '/v1/usage?since=1h')).json.items
  assert.equal(
    since.map(({ node, most }: Use) => [node, most?.cpu, most?.memory]),
    [
      ['n1', 50, 40],
      ['n2', 50, 40],
    ],
  )
  assert.is(missing.length, 1)
  assert.is(missing[0].node, 'n3')
  assert.match(missing[0].reason, /cannot be reached/)
  const there = async (query: string) =>
    (await near.ask('GET', `/v1/usage?${query}`)).json.items.length
  assert.equal([await there('node=n2'), await there('job=web'), await there('folder=x')], [1, 2, 0])
})

usage('a node whose agent is away is not asked, and a dead one is missing, too', async () => {
  const n3 = memberNamed('n3')
  cluster.agents.tell(n3, { type: 'leave-requested', keepTasks: true })
  cluster.until(() => cluster.view().memberState(n3) === 'down', 'n3 is down')
  assert.equal((await near.ask('GET', '/v1/usage')).json.missing, [
    { node: 'n3', reason: 'the node is down' },
  ])
  cluster.cordon('n1')
  cluster.powerOff('n2')
  assert.equal((await near.ask('GET', '/v1/usage?node=n2')).json, {
    items: [],
    missing: [{ node: 'n2', reason: 'the node is down' }],
  })
})

usage('a node whose answer cannot be read is missing, and one that tells more is not', async () => {
  const ask = async () => (await near.ask('GET', '/v1/usage?node=n2')).json
  const [told] = (await ask()).items
  const answerWith = (body: unknown) =>
    cluster.dialers.set(memberNamed('n2'), async () => {
      const [ours, theirs] = duplexPair()
      createServer((_, response) => response.end(JSON.stringify(body))).emit('connection', theirs)
      return ours
    })
  answerWith({ items: [{ ...told, later: 1 }], missing: [], later: 1 })
  assert.equal((await ask()).items, [{ ...told, later: 1 }])
  answerWith({ items: [null], missing: [] })
  assert.equal(await ask(), {
    items: [],
    missing: [{ node: 'n2', reason: 'invalid response' }],
  })
})

usage('of all tasks of a node together, also of another', async () => {
  for (const node of ['n1', 'n2']) {
    const { stepMs, samples } = (await near.ask('GET', `/v1/nodes/${node}/usage?since=1h`)).json
    assert.equal([stepMs, samples.length, samples[1].cpu], [30_000, 2, 10])
  }
  assert.is((await near.ask('GET', '/v1/nodes/n2/usage?since=45s')).json.samples.length, 1)
  assert.is((await near.ask('GET', '/v1/nodes/n9/usage')).status, 404)
})

usage.run()
