/** What the DC/OS APIs keep between requests follows the cluster, and a request looks at only its own jobs. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ControllerSet } from '../../../../node/base/controller/controller-set.ts'
import { DeploymentEvents } from '../../../../node/compat/dcos/marathon/deployment-events.ts'
import { dcosDoor } from '../../../../node/compat/dcos/mount.ts'
import { apiOf, TestBackend } from '../../api/backend.ts'
import { TestCluster } from '../../api/cluster.ts'
import { type Asked, askOf, webJob } from '../../api/fixture.ts'
import { gateOf } from '../../gate.ts'

const test = suite('DC/OS among many jobs')

type Ask = (method: string, path: string, body?: object) => Promise<Asked>

async function withApi(run: (cluster: TestCluster, ask: Ask) => Promise<void>): Promise<void> {
  const cluster = new TestCluster(['n1'])
  const backend = new TestBackend(cluster, 'n1')
  const failures: unknown[] = []
  const door = dcosDoor({
    backend,
    controllers: new ControllerSet({ warn: (error) => failures.push(error) }),
    gate: gateOf(cluster.agents, backend),
    cluster: 'test',
    authority: () => assert.unreachable() as never,
    admitJob: async () => {},
    keepFile: async () => assert.unreachable(),
    onError: (error) => failures.push(error),
  })
  const api = apiOf(backend, { plugins: [door] })
  const { url } = await api.listen('127.0.0.1', 0)
  try {
    await run(cluster, (method, path, body) => askOf(url, method, path, body))
  } finally {
    await api.close()
  }
  assert.equal(failures, [])
}

function submit(cluster: TestCluster, id: string, more: object): void {
  const spec = webJob({ id, services: [{ name: id.split('/').at(-1), port: 'http' }], ...more })
  const command = { type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: null } as const
  assert.ok(cluster.request(command).ok)
}

function app(id: string, port: number): object {
  return { id, cmd: 'serve', instances: 0, portDefinitions: [{ port }] }
}

test('a service port is taken for as long as an app has it', () =>
  withApi(async (_, ask) => {
    const isTaken = async (id: string) => {
      const { status, headers } = await ask('POST', '/v2/apps?dryRun=true', app(id, 10_500))
      assert.ok(status < 300)
      return /10500/.test(headers.get('warning') ?? '')
    }
    assert.is(await isTaken('b'), false)
    assert.is((await ask('POST', '/v2/apps', app('a', 10_500))).status, 201)
    assert.is(await isTaken('b'), true)
    assert.is((await ask('PUT', '/v2/apps/a?force=true', app('a', 10_501))).status, 200)
    assert.is(await isTaken('b'), false)
  }))

test('requests look at only the jobs that they concern', () =>
  withApi(async (cluster, ask) => {
    const hostOf = async (name: string) =>
      (await ask('GET', `/mesos_dns/v1/hosts/${name}.shop.service.starling`)).json[0].ip
    for (let i = 0; i < 50; i++) submit(cluster, `shop/j${i}`, { count: 0 })
    cluster.settle()
    assert.is(await hostOf('new'), '')
    const view = cluster.view()
    const { job, specs } = view
    const seen = new Set<string>()
    view.job = (id) => seen.add(id) && job(id)
    view.specs = (id) => seen.add(id) && specs(id)
    submit(cluster, 'shop/new', { count: 0 })
    assert.is(await hostOf('new'), view.address('shop/new'))
    assert.is((await ask('POST', '/v2/apps', app('other/a', 0))).status, 201)
    assert.is((await ask('GET', '/v2/apps/other/*')).json.apps.length, 1)
    assert.is((await ask('GET', '/v2/groups/other')).json.apps.length, 1)
    assert.equal([...seen].sort(), ['other/a', 'shop/new'])
  }))

test('the end of a deployment is told at once, however many others are open', async () => {
  const cluster = new TestCluster(['n1'])
  const constraints = [{ attribute: 'label.zone', operator: '=', value: 'none' }]
  for (let i = 100; i < 350; i++) submit(cluster, `j${i}`, { count: 1, constraints })
  const view = cluster.view()
  const follower = view.follow()
  follower.take()
  const events = await DeploymentEvents.open(view)
  const look = () => events.look(view, follower.take()).map(({ eventType }) => eventType)
  assert.equal(look(), [])
  cluster.request({ type: 'delete-job', job: 'j349', ifMatch: null, copies: null })
  assert.equal(look(), ['app_terminated_event', 'deployment_failed'])
  assert.equal(look(), [])
})

test.run()
