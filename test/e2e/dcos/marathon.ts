/** Apps, deployments, groups and pods, with real processes. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Any, type Bed, sleeping } from './bed.ts'

const idsOf = (tasks: Any[]) => tasks.map(({ id }) => id).sort()
const huge = { cpus: 100 }

export function testApps(test: Test, bedOf: () => Bed): void {
  test('an app runs, is told of in events, is scaled without a restart, and is replaced', async () => {
    const bed = bedOf()
    const { gets } = await bed.listen()
    const healthChecks = [{ protocol: 'COMMAND', command: { value: 'true' }, delaySeconds: 0 }]
    const id = await bed.deploy('POST /v2/apps', sleeping('shop/web', { healthChecks }))
    await gets({ eventType: 'deployment_success', id })
    await gets({ eventType: 'status_update_event', appId: '/shop/web', taskStatus: 'TASK_RUNNING' })
    await gets({ eventType: 'health_status_changed_event', alive: true })
    const first = await bed.app('/shop/web')
    const [task] = first.tasks
    assert.equal([first.tasksHealthy, task.servicePorts], [1, [first.portDefinitions[0].port]])
    const file = `/slave/${task.slaveId}/files/read.json?path=/${task.id}/main/stdout`
    await bed.until(`GET ${file}&offset=1`, ({ data }) => data === `shop/web at ${task.ports[0]}\n`)
    assert.equal(await bed.must('GET /mesos_dns/v1/services/_web-shop._tcp.marathon.mesos'), [
      {
        ...{ service: '_web-shop._tcp.marathon.mesos', host: 'n1.node.starling.' },
        ...{ ip: task.host, port: String(task.ports[0]) },
      },
    ])
    await bed.deploy('PUT /v2/apps/shop/web', { instances: 2 })
    const scaled = await bed.app('shop/web')
    assert.equal([scaled.tasksHealthy, idsOf(scaled.tasks).includes(task.id)], [2, true])
    assert.is(scaled.versionInfo.lastConfigChangeAt, first.version)
    await bed.deploy('PUT /service/marathon/v2/apps/shop/web', { instances: 1, env: { A: '1' } })
    await gets({ eventType: 'status_update_event', taskId: task.id, taskStatus: 'TASK_KILLED' })
    const { versions } = await bed.must('GET /v2/apps/shop/web/versions')
    assert.equal(versions.slice(1), [scaled.version, first.version])
    await bed.deploy('PUT /v2/apps/shop/web', { version: first.version })
    const back = await bed.app('shop/web')
    assert.equal([back.env, back.portDefinitions], [{}, first.portDefinitions])
  })

  test('a deployment that cannot end locks its app, says why, and is rolled back', async () => {
    const bed = bedOf()
    const { gets } = await bed.listen('?event_type=deployment_failed')
    const before = await bed.until('GET /v2/apps/shop/web', ({ app }) => app.tasks.length === 1)
    const { deploymentId: id } = await bed.must('PUT /v2/apps/shop/web', huge)
    const refused = await bed.ask('PUT /v2/apps/shop/web?force=False', { instances: 3 })
    assert.equal([refused.status, refused.json.deployments], [409, [{ id }]])
    const { queue } = await bed.until(
      'GET /v2/queue?embed=lastUnusedOffers',
      ({ queue }) => queue[0],
    )
    assert.equal(queue[0].lastUnusedOffers[0].reason, ['InsufficientCpus'])
    await bed.deploy(`DELETE /v2/deployments/${id}`)
    await gets({ id })
    const after = await bed.app('shop/web')
    assert.equal([after.cpus, idsOf(after.tasks)], [0.01, idsOf(before.app.tasks)])
  })

  test('force cancels a deployment or overrides it, and a dry run writes nothing', async () => {
    const bed = bedOf()
    const dry = await bed.must('POST /v2/apps?dryRun=true', sleeping('big', huge))
    assert.equal(dry.steps[0].actions, [{ action: 'StartApplication', app: '/big' }])
    const { deployments, version } = await bed.must('POST /v2/apps', sleeping('big', huge))
    const cancelled = await bed.ask(`DELETE /v2/deployments/${deployments[0].id}?force=true`)
    const app = await bed.app('big')
    assert.equal([cancelled.status, app.deployments, app.version], [202, [], version])
    await bed.must('PUT /v2/apps/big', { instances: 2 })
    assert.is((await bed.ask('DELETE /v2/apps/big')).status, 409)
    await bed.deploy('PUT /v2/apps/big?force=true', { instances: 0 })
    await bed.deploy('DELETE /v2/apps/big')
    assert.equal((await bed.ask('GET /v2/apps/big')).json, { message: "App '/big' does not exist" })
  })

  test('an app that fails tells how, and a reset of its delay starts it at once', async () => {
    const bed = bedOf()
    await bed.must('POST /v2/apps', sleeping('fails', { cmd: 'exit 3', backoffSeconds: 300 }))
    const { app } = await bed.until('GET /v2/apps/fails', ({ app }) => app.lastTaskFailure)
    assert.match(app.lastTaskFailure.message, '3')
    await bed.until('GET /v2/queue', ({ queue }) => queue[0]?.delay.overdue === false)
    await bed.must('DELETE /v2/queue/fails/delay')
    await bed.until(
      'GET /v2/apps/fails/tasks',
      ({ tasks }) => tasks[0] && tasks[0].id !== app.tasks[0].id,
    )
    await bed.deploy('DELETE /v2/apps/fails?force=true')
  })

  test('a refusal names its field, and a warning stays with the app', async () => {
    const bed = bedOf()
    const refused = await bed.ask('POST /v2/apps', sleeping('odd', { constraints: [['a', 'B']] }))
    assert.equal([refused.status, refused.json.details[0].path], [422, '/constraints(0)'])
    const { headers } = await bed.ask('POST /v2/apps', sleeping('odd', { instances: 0, colour: 1 }))
    assert.match(headers.get('warning')!, '/colour: Starling has no equivalent of this')
    assert.is((await bed.app('odd', '?embed=app.warnings')).warnings[0].path, '/colour')
    assert.is((await bed.ask('POST /v2/apps', sleeping('odd'))).status, 409)
  })

  test('a task gets its file and its volume, which only a wipe empties', async () => {
    const bed = bedOf()
    const server = createServer((_, response) => response.end('#!/bin/sh\necho x >> data/runs'))
    await new Promise<void>((resolve) => server.unref().listen(0, '127.0.0.1', resolve))
    const fetch = [
      { uri: `http://127.0.0.1:${(server.address() as AddressInfo).port}/note`, executable: true },
    ]
    const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 1 } }]
    const cmd = '$MESOS_SANDBOX/note; wc -l < data/runs; sleep 3600'
    const more = { cmd, fetch, portDefinitions: [], container: { type: 'MESOS', volumes } }
    await bed.deploy('POST /v2/apps', sleeping('db', more))
    const next = async (runs: string, last = '') => {
      const isNew = ({ tasks }: Any) => tasks[0]?.state === 'TASK_RUNNING' && tasks[0].id !== last
      const { id } = (await bed.until('GET /v2/apps/db/tasks', isNew)).tasks[0]
      assert.is(await bed.until(`GET /v1/allocations/${id}/logs`, (text) => text), runs)
      return id
    }
    const first = await next('1\n')
    await bed.must('POST /v2/tasks/delete', { ids: [first] })
    const second = await next('2\n', first)
    await bed.must(`DELETE /v2/apps/db/tasks/${second}?wipe=true`)
    await bed.deploy(`DELETE /v2/apps/db/tasks/${await next('1\n', second)}?scale=true`)
    assert.is((await bed.app('db')).instances, 0)
  })
}

export function testOthers(test: Test, bedOf: () => Bed): void {
  test('Marathon, Kubernetes and the native API change one app in turn, and nothing is lost', async () => {
    const bed = bedOf()
    const portMappings = [{ containerPort: 80, name: 'http', labels: { own: 'label' } }]
    const container = { docker: { image: 'nginx:1' }, portMappings }
    const networks = [{ mode: 'container/bridge' }]
    await bed.deploy('POST /v2/apps', {
      id: 'turns',
      instances: 0,
      container,
      networks,
      env: { A: '1' },
    })
    const { spec } = await bed.must('GET /v1/jobs/turns')
    spec.tasks[0].env.B = '2'
    await bed.must('PUT /v1/jobs/turns', { ...spec, priority: 70 })
    const containers = [{ name: 'main', image: 'nginx:2', env: [{ name: 'C', value: '3' }] }]
    const deployment = '/apis/apps/v1/namespaces/default/deployments/turns'
    const type = { 'content-type': 'application/strategic-merge-patch+json' }
    await bed.must(`PATCH ${deployment}`, { spec: { template: { spec: { containers } } } }, type)
    await bed.deploy('PUT /v2/apps/turns', { mem: 256 })
    const app = await bed.app('turns')
    assert.equal([app.env, app.container.docker.image], [{ A: '1', B: '2', C: '3' }, 'nginx:2'])
    assert.equal(app.container.portMappings[0].labels, { own: 'label' })
    assert.is((await bed.must('GET /v1/jobs/turns')).spec.priority, 70)
    const [shown] = (await bed.must(`GET ${deployment}`)).spec.template.spec.containers
    assert.equal([shown.image, shown.resources.requests.memory], ['nginx:2', '256Mi'])
  })

  test('a group starts in the order of its dependencies, and a new body drops only its own apps', async () => {
    const bed = bedOf()
    const groups = [
      { id: 'front', dependencies: ['../back'], apps: [sleeping('web')] },
      { id: 'back', apps: [sleeping('db')] },
    ]
    await bed.deploy('POST /v2/groups', { id: '/product', groups })
    const [web, db] = await Promise.all(
      ['front/web', 'back/db'].map((id) => bed.app(`product/${id}`)),
    )
    assert.ok(web.tasks[0].stagedAt >= db.tasks[0].startedAt)
    assert.equal((await bed.must('GET /v1/jobs/product%2Ffront%2Fweb')).spec.needs, [
      'product/back/db',
    ])
    await bed.deploy('PUT /v2/groups/product', { scaleBy: 0 })
    const tasks = [{ name: 'a', process: { command: ['true'] } }]
    await bed.must('POST /v1/jobs', { id: 'product/back/native', count: 0, tasks })
    await bed.deploy('PUT /v2/groups/product', { groups: [{ id: 'front', dependencies: [] }] })
    const { apps } = await bed.must('GET /v2/apps/product/*')
    assert.equal(idsOf(apps), ['/product/back/native', '/product/front/web'])
    const circle = ['a', 'b'].map((id, i) => sleeping(id, { dependencies: ['ba'[i]] }))
    assert.match((await bed.ask('PUT /v2/groups/circle', { apps: circle })).text, 'form a cycle')
    await bed.deploy('DELETE /v2/groups/product')
    assert.is((await bed.ask('GET /v2/groups/product')).status, 404)
  })

  test('the labels of marathon-lb give routes of the ingress', async () => {
    const bed = bedOf()
    const labels = { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'shop.example.com' }
    await bed.deploy('POST /v2/apps', sleeping('routed', { instances: 0, labels }))
    assert.match(JSON.stringify(await bed.must('GET /v1/routes')), '"host":"shop.example.com"')
  })

  test('the containers of a pod share a volume, and one may finish', async () => {
    const bed = bedOf()
    const containerOf = (name: string, shell: string) => ({
      ...{ name, exec: { command: { shell } }, resources: { cpus: 0.01, mem: 32 } },
      volumeMounts: [{ name: 'shared', mountPath: 'at' }],
    })
    const containers = [
      containerOf('writer', 'echo hello > at/file'),
      containerOf('reader', 'until [ -s at/file ]; do sleep 0.1; done; cat at/file; sleep 3600'),
    ]
    await bed.deploy('POST /v2/pods', { id: '/pair', containers, volumes: [{ name: 'shared' }] })
    const hasFinished = ({ instances }: Any) =>
      instances[0].containers[0].status === 'TASK_FINISHED'
    const { status, instances } = await bed.until('GET /v2/pods/pair::status', hasFinished)
    assert.equal([status, instances[0].containers.length], ['STABLE', 2])
    await bed.until('GET /v1/jobs/pair/logs', (text) => text.includes('hello'))
    assert.is((await bed.ask('GET /v2/apps/pair')).status, 404)
    assert.is((await bed.ask('DELETE /v2/pods/pair')).status, 202)
  })

  test('the events of a token are those of its folder', async () => {
    const bed = bedOf()
    const { token } = await bed.must('POST /v1/tokens', { role: 'read', folders: ['shop'] })
    const { events, gets } = await bed.listen('', { authorization: `token=${token}` })
    const apps = [sleeping('bank/web'), { id: 'shop/web', instances: 0 }]
    await gets({ eventType: 'deployment_success', id: await bed.deploy('PUT /v2/apps', apps) })
    assert.not.match(JSON.stringify(events), 'bank')
  })
}
