/** Metronome, Chronos and Cosmos, with real processes. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Any, Bed } from './bed.ts'

const small = { cpus: 0.01, mem: 32 }

export function testSchedulers(test: Test, bedOf: () => Bed): void {
  test('a job of Metronome runs on demand, and its schedule stays disabled through an update', async () => {
    const bed = bedOf()
    const job = '/service/metronome/v1/jobs/shop.nightly'
    const bodyOf = (cmd: string) => ({ id: 'shop.nightly', run: { cmd, ...small } })
    await bed.must('POST /service/metronome/v1/jobs', bodyOf('sleep 3600'))
    await bed.must(`POST ${job}/schedules`, { id: 's', cron: '0 0 1 1 *', enabled: false })
    const { id } = await bed.must(`POST ${job}/runs`)
    assert.is((await bed.ask(`DELETE ${job}`)).status, 409)
    await bed.must(`POST ${job}/runs/${id}/actions/stop`)
    await bed.must(`PUT ${job}`, bodyOf('true'))
    assert.is((await bed.must('GET /v1/jobs/shop%2Fnightly')).state, 'paused')
    await bed.must(`POST ${job}/runs`)
    const { history } = await bed.until(
      `GET ${job}?embed=history`,
      (each) => each.history.successCount,
    )
    assert.equal(
      history.failedFinishedRuns.map((run: Any) => run.id),
      [id],
    )
    await bed.must('POST /v1/jobs/shop%2Fnightly/resume')
    assert.is((await bed.must(`GET ${job}/schedules/s`)).enabled, true)
    await bed.must(`DELETE ${job}`)
    assert.is((await bed.ask(`GET ${job}`)).status, 404)
  })

  test('a job of Chronos runs at its time, and another one after it', async () => {
    const bed = bedOf()
    const first = { name: 'First_Job', command: 'true', schedule: 'R1//PT1H', ...small, disk: 0 }
    const { schedule: _, ...second } = { ...first, name: 'second', parents: [first.name] }
    assert.is((await bed.ask('POST /v1/scheduler/dependency', second)).status, 422)
    await bed.must('POST /v1/scheduler/iso8601', {
      ...first,
      schedule: 'R/2099-01-01T00:00:00Z/P1D',
    })
    await bed.must('POST /v1/scheduler/dependency', second)
    await bed.must('POST /v1/scheduler/iso8601', first)
    assert.is(
      (await bed.ask('POST /v1/scheduler/iso8601', { ...first, name: 'first-job' })).status,
      409,
    )
    await bed.until('GET /v1/scheduler/jobs/search?name=second', ([job]) => job.successCount === 1)
    assert.match(await bed.must('GET /scheduler/graph/csv'), 'link,First_Job,second')
    await bed.must('DELETE /v1/scheduler/job/First_Job')
    const heir = await bed.must('GET /v1/scheduler/job/second')
    assert.equal([heir.parents, heir.schedule.slice(0, 3)], [undefined, 'R1/'])
  })

  test('a job of Chronos that is used up runs by hand, and a new one has no history', async () => {
    const bed = bedOf()
    const schedule = 'R10/2012-10-01T05:52:00Z/PT2S'
    const job = { name: 'By Hand', command: 'true', schedule, cpus: '0.01', mem: '32', disk: 0 }
    const path = '/v1/scheduler/job/By%20Hand'
    const { headers } = await bed.ask('POST /v1/scheduler/iso8601', job)
    assert.match(headers.get('warning')!, 'only when started manually')
    await bed.must(`PUT ${path}`)
    await bed.until(`GET ${path}`, ({ successCount }) => successCount === 1)
    await bed.must(`DELETE ${path}`)
    await bed.must('POST /v1/scheduler/iso8601', job)
    assert.is((await bed.must(`GET ${path}`)).successCount, 0)
    await bed.must('POST /service/metronome/v1/jobs', {
      id: 'both',
      run: { cmd: 'true', ...small },
    })
    assert.is((await bed.ask('POST /v1/scheduler/iso8601', { ...job, name: 'both' })).status, 409)
  })

  test('Cosmos installs a package of a repository, refuses a framework, and renders one of ours', async () => {
    const bed = bedOf()
    const app = '{"id":"/{{name}}","cmd":"true","instances":0}'
    const plain = {
      ...{ name: 'plain', version: '1', config: { properties: { name: { default: 'plain' } } } },
      marathon: { v2AppMustacheTemplate: btoa(app) },
    }
    const packages = [plain, { ...plain, name: 'frame', framework: true }]
    const server = createServer((_, response) => response.end(JSON.stringify({ packages })))
    await new Promise<void>((resolve) => server.unref().listen(0, '127.0.0.1', resolve))
    const uri = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
    await bed.must('POST /package/repository/add', { name: 'mine', uri })
    const accept = 'application/vnd.dcos.package.install-response+json;charset=utf-8;version=v2'
    const order = { packageName: 'plain', options: { name: 'shop/plain' } }
    const { headers, json } = await bed.ask('POST /package/install', order, { accept })
    assert.equal([headers.get('content-type'), json.appId], [accept, '/shop/plain'])
    assert.equal(
      (await bed.must('POST /package/list', {})).packages.map((each: Any) => each.appId),
      ['/shop/plain'],
    )
    assert.is(
      (await bed.ask('POST /package/install', { packageName: 'frame' })).json.type,
      'FrameworkNotSupported',
    )
    await bed.must('POST /package/uninstall', { packageName: 'plain' })
    assert.is((await bed.ask('GET /v2/apps/shop/plain')).status, 404)
    const ours = {
      packageName: 'redis',
      options: { service: { name: 'cache' }, redis: { disk: 99 } },
    }
    const [job] = (await bed.must('POST /package/render', ours)).marathonJson.jobs
    assert.equal([job.id, job.volumes[0].size], ['cache', 99])

    const { results } = await bed.must('POST /package/list-versions', { packageName: 'postgres' })
    assert.ok(Object.keys(results).length > 1)
    for (const packageVersion of Object.keys(results)) {
      const order = { packageName: 'postgres', packageVersion }
      const [{ labels }] = (await bed.must('POST /package/render', order)).marathonJson.jobs
      assert.is(labels['package.version'], packageVersion)
    }
  })
}
