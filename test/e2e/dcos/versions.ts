/** What an app keeps through many changes and faults: its versions, its ports and its volumes. */
import { hash } from 'node:crypto'
import { rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../../../scripts/cluster/cluster.ts'
import { untilAgreed } from '../../../scripts/testbed/client/shapes.ts'
import { type Any, type Bed, patienceMs, sleeping } from './bed.ts'

const idle = (id: string, more: object = {}) => sleeping(id, { instances: 0, ...more })

export function testVersions(test: Test, bedOf: () => Bed): void {
  test('neither scales nor the same definition again push a version out', async () => {
    const bed = bedOf()
    const put = (body: object) => bed.must('PUT /v2/apps/old?force=true', body)
    const first = await put(idle('old', { cpus: 100, env: { V: '1' } }))
    const second = await put({ env: { V: '2' } })
    const { gets } = await bed.listen()
    const again = await put({ env: { V: '2' } })
    assert.equal([again.version, (await bed.app('old')).version], [second.version, second.version])
    await gets({ eventType: 'deployment_success', id: again.deploymentId })
    for (let i = 0; i < 18; i++) await put({ instances: 1 - (i % 2) })
    await put({ version: first.version })
    assert.equal((await bed.app('old')).env, { V: '1' })
  })

  test('kubectl has each change through Marathon as a revision', async () => {
    const bed = bedOf()
    const apps = '/apis/apps/v1/namespaces/default'
    const container = { name: 'main', image: 'a' }
    const metadata = { name: 'both-sides', labels: { app: 'both' } }
    const template = { metadata: { labels: metadata.labels }, spec: { containers: [container] } }
    const spec = { replicas: 0, selector: { matchLabels: metadata.labels }, template }
    await bed.must(`POST ${apps}/deployments`, {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec,
    })
    for (const V of ['1', '2', '3'])
      await bed.must('PUT /v2/apps/both-sides?force=true', {
        ...(await bed.app('both-sides')),
        env: { V },
      })
    const { items } = await bed.must(`GET ${apps}/replicasets?labelSelector=app%3Dboth`)
    const revisionOf = ({ metadata, spec }: Any) => {
      const [{ env }] = spec.template.spec.containers
      return `${metadata.annotations['deployment.kubernetes.io/revision']}:${env?.[0].value ?? ''}`
    }
    assert.equal(items.map(revisionOf).sort(), ['1:', '2:1', '3:2', '4:3'])
  })

  test('the way back from a restart that hangs keeps the old task', async () => {
    const bed = bedOf()
    const gate = join(bed.cluster.directory, 'gate')
    writeFileSync(gate, '')
    const command = { value: `test -e up || { test -e ${gate} && touch up; }` }
    const healthChecks = [{ protocol: 'COMMAND', command, delaySeconds: 0 }]
    await bed.deploy('POST /v2/apps', sleeping('stuck', { healthChecks }))
    const [{ id }] = (await bed.app('stuck')).tasks
    rmSync(gate)
    const { deploymentId } = await bed.must('POST /v2/apps/stuck/restart')
    await bed.until('GET /v2/apps/stuck/tasks', ({ tasks }) => tasks.length === 2)
    await bed.deploy(`DELETE /v2/deployments/${deploymentId}`)
    await bed.until(
      'GET /v2/apps/stuck/tasks',
      ({ tasks }) => tasks.length === 1 && tasks[0].id === id,
    )
    // This is the path that go-marathon makes of the id of a task.
    assert.is((await bed.must(`DELETE /v2/apps/stuck.0/tasks/${id}`)).task.id, id)
    await bed.must('DELETE /v2/apps/stuck?force=true')
  })

  test('a version that fails is tried until it works, while the old one serves at a renamed port', async () => {
    const bed = bedOf()
    const gate = join(bed.cluster.directory, 'database')
    const healthChecks = [
      { protocol: 'COMMAND', command: { value: 'test -e up' }, delaySeconds: 0 },
    ]
    const app = (cmd: string, name: string) =>
      sleeping('tries', {
        cmd,
        healthChecks,
        portDefinitions: [{ name }],
        maxLaunchDelaySeconds: 1,
        backoffSeconds: 0,
      })
    await bed.deploy('POST /v2/apps', app('touch up; sleep 3600', 'first'))
    const [old] = (await bed.app('tries')).tasks
    const { events, gets } = await bed.listen()
    const { deploymentId: id } = await bed.must(
      'PUT /v2/apps/tries',
      app(`test -e ${gate} && touch up && sleep 3600`, 'second'),
    )
    const failed = () =>
      new Set(
        events.filter((each) => each.taskStatus === 'TASK_FAILED').map(({ taskId }) => taskId),
      )
    await until(() => failed().size >= 3, 'three tasks have failed', patienceMs)
    const { endpoints } = await bed.must('GET /v1/services/tries')
    assert.equal(
      endpoints.filter(({ healthy }: Any) => healthy).map(({ port }: Any) => port),
      old.ports,
    )
    assert.equal(
      (await bed.app('tries')).tasks.find((task: Any) => task.id === old.id).ports,
      old.ports,
    )
    writeFileSync(gate, '')
    await gets({ eventType: 'deployment_success', id })
    await bed.must('DELETE /v2/apps/tries')
  })

  test('a restart gets a file that has changed, a scale does not, and a way back has the old one', async () => {
    const bed = bedOf()
    let text = 'one'
    const server = createServer((_, response) => response.end(text))
    await new Promise<void>((resolve) => server.unref().listen(0, '127.0.0.1', resolve))
    const uris = [`http://127.0.0.1:${(server.address() as AddressInfo).port}/latest`]
    const hasAfter = async (wanted: string, line: string, body?: object) => {
      const answer = await bed.must(`${line}?force=true`, body)
      const { spec } = await bed.must('GET /v1/jobs/latest')
      assert.is(spec.tasks[0].artifacts[0].sha256, hash('sha256', wanted), line)
      return answer
    }
    const { version } = await hasAfter(
      'one',
      'PUT /v2/apps/latest',
      idle('latest', { cpus: 100, uris }),
    )
    text = 'two'
    await hasAfter('one', 'PUT /v2/apps/latest', { instances: 1 })
    await hasAfter('two', 'POST /v2/apps/latest/restart')
    await hasAfter('one', 'PUT /v2/apps/latest', { version })
    await hasAfter('two', 'PUT /v2/apps/latest', { env: { A: '1' } })
    server.close().closeAllConnections()
    await hasAfter('two', 'POST /v2/apps/latest/restart')
  })

  test('an agent that is frozen while it reads a file writes nothing afterwards', async () => {
    const bed = bedOf()
    const { pid } = bed.cluster.agents[0]!
    const server = createServer(async (_, response) => {
      process.kill(pid, 'SIGSTOP')
      await pause(3100)
      process.kill(pid, 'SIGCONT')
      response.end()
    })
    await new Promise<void>((resolve) => server.unref().listen(0, '127.0.0.1', resolve))
    const uris = [`http://127.0.0.1:${(server.address() as AddressInfo).port}/slow`]
    const { status } = await bed.ask('POST /v2/apps', idle('late', { uris }))
    assert.equal([status, (await bed.ask('GET /v2/apps/late')).status], [503, 404])
  })

  test('a service port stays with its name, and one that is given twice is told of', async () => {
    const bed = bedOf()
    const ports = async (...names: string[]) => {
      await bed.must(
        'PUT /v2/apps/ports',
        idle('ports', { portDefinitions: names.map((name) => ({ name })) }),
      )
      return (await bed.app('ports')).portDefinitions.map(({ port }: Any) => port)
    }
    const [http] = await ports('http')
    const [admin, moved] = await ports('admin', 'http')
    assert.equal([moved, admin === http], [http, false])
    const { headers } = await bed.ask('POST /v2/apps', idle('rival', { ports: [http] }))
    assert.match(headers.get('warning')!, `/ports has the service port ${http}`)
  })

  test('a persistent volume cannot be dropped, and outlives its app with a warning', async () => {
    const bed = bedOf()
    const keeping = (containerPath: string) =>
      sleeping('keeps', {
        container: { type: 'MESOS', volumes: [{ containerPath, persistent: { size: 1 } }] },
      })
    await bed.deploy('POST /v2/apps', keeping('data'))
    assert.match((await bed.ask('PUT /v2/apps/keeps', keeping('other'))).text, 'would lose')
    assert.match((await bed.ask('DELETE /v2/apps/keeps')).headers.get('warning')!, 'stay')
    const { headers } = await bed.ask('POST /v2/apps?dryRun=true', keeping('data'))
    assert.match(headers.get('warning')!, 'the data of an earlier /keeps')
  })

  test('a deployment with nothing to do has its event, and the root leads to the right door', async () => {
    const bed = bedOf()
    const { gets } = await bed.listen()
    await bed.must('POST /v2/groups', { id: 'empty' })
    const { deploymentId: id } = await bed.must('DELETE //v2/groups/empty')
    await gets({ eventType: 'deployment_success', id })
    assert.ok((await bed.must('GET /metrics', undefined, { accept: 'application/json' })).gauges)
    const { text } = await bed.ask('POST /v1/jobs', { id: 'a', run: { cmd: 'true', cpus: 1 } })
    assert.match(text, '/service/metronome')
    const dry = await bed.ask('DELETE /service/metronome/v1/jobs/both?dryRun=true')
    const labels = { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'a.test' }
    await bed.must('POST /v2/apps', idle('first/site', { labels }))
    const { headers } = await bed.ask('POST /v2/apps', idle('second/site', { labels }))
    assert.equal([dry.status, /gives no route/.test(headers.get('warning')!)], [400, true])
  })

  test('writes that meet all get through, at whichever agent', async () => {
    const bed = bedOf()
    const [first, second] = [bed.cluster.agents[0]!, await bed.cluster.add()]
    await bed.cluster.whole()
    await untilAgreed(bed.cluster.agents)
    await bed.must('POST /v2/apps', idle('meet'))
    const fields = { cpus: 2, mem: 3, disk: 4, backoffSeconds: 5, maxLaunchDelaySeconds: 6 }
    const put = async ([name, value]: [string, number], i: number) => {
      const answer = await [first, second][i % 2]!.request('PUT', '/v2/apps/meet?force=true', {
        [name]: value,
      })
      assert.ok(answer.headers.has('marathon-deployment-id'), await answer.text())
    }
    await Promise.all(Object.entries(fields).map(put))
    await bed.until('GET /v2/apps/meet', ({ app }) =>
      Object.entries(fields).every(([name, value]) => app[name] === value),
    )
  })

  test('the tasks of a node that dies are told of, and one that is wiped goes on elsewhere', async () => {
    const bed = bedOf()
    const constraints = [['hostname', 'CLUSTER', 'n2']]
    const container = {
      type: 'MESOS',
      volumes: [{ containerPath: 'data', persistent: { size: 1 } }],
    }
    await bed.deploy(
      'POST /v2/apps',
      sleeping('waits', { constraints, unreachableStrategy: 'disabled' }),
    )
    await bed.deploy('POST /v2/apps', sleeping('resident', { constraints, container }))
    await bed.deploy('PUT /v2/apps/resident', { constraints: [] })
    const [[waits], [resident]] = [
      (await bed.app('waits')).tasks,
      (await bed.app('resident')).tasks,
    ]
    const { gets } = await bed.listen()
    await bed.cluster.agents[1]!.killMachine()
    await gets({ taskId: waits.id, taskStatus: 'TASK_UNREACHABLE' })
    const alone = await bed.ask('PUT /v2/apps/meet?force=true', { mem: 7 })
    assert.match(alone.headers.get('warning')!, 'reaches only 1 of 2')
    assert.match((await bed.ask(`DELETE /v2/apps/waits/tasks/${waits.id}`)).text, 'does not answer')
    await bed.must('POST /v2/tasks/delete?wipe=true', { ids: [resident.id] })
    await bed.until('GET /v2/apps/resident', ({ app }) => app.tasksRunning === 1)
    await bed.must('PUT /v2/apps/waits?force=true', { constraints: [], unreachableStrategy: {} })
    await bed.until('GET /v2/apps/waits', ({ app }) => app.tasksRunning === 1)
  })
}
