/** Every route answers, in the shape that the OpenAPI document gives it. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { indexSchema } from '../../../node/features/backup/bucket/index-file.ts'
import { versionsSchema } from '../../../node/features/deletions/versions.ts'
import { examineSnapshot } from '../../../node/features/doctor/snapshot.ts'
import { limits } from '../../../protocol/base/limits.ts'
import { check } from '../../../protocol/base/schema.ts'
import { snapshotSchema } from '../../../protocol/contract/snapshot.ts'
import { memberNamed, nameOf } from './cluster.ts'
import { Described, type Document } from './described.ts'
import { type Asked, type Running, startApi, webJob } from './fixture.ts'

const routes = suite('routes')
let api: Running
let described: Described
let document: Document

routes.before(async () => {
  api = await startApi()
  described = await Described.of(api)
  document = described.document
})

routes.after(async () => {
  await api.close()
  assert.equal(api.failures, [])
})

/** Calls a route, and holds its answer against the document. */
async function call(
  method: string,
  path: string,
  options: { body?: unknown; headers?: HeadersInit; expect?: number } = {},
): Promise<Asked> {
  const { body, headers, expect = 200 } = options
  const answer = await api.ask(method, path, body, headers)
  assert.is(answer.status, expect, `${method} ${path}: ${answer.text}`)
  described.check(method, path.replace(/\?.*/, ''), answer)
  return answer
}

routes('POST /v1/jobs makes a job', async () => {
  const made = await call('POST', '/v1/jobs', { body: webJob(), expect: 201 })
  const { version, revision } = api.cluster.view().job('web')!
  assert.match(version, /^1-[0-9a-f]{8}$/)
  assert.equal(made.json, { id: 'web', version, copies: 2 })
  assert.is(made.headers.get('location'), '/v1/jobs/web')
  assert.is(made.headers.get('etag'), `"${revision}"`)
  const again = await call('POST', '/v1/jobs', { body: webJob() })
  assert.equal(again.json, made.json)
})

routes('POST /v1/jobs reads YAML by every name of it', async () => {
  const types = ['application/yaml', 'application/x-yaml', 'text/yaml', 'text/yaml; charset=utf-8']
  for (const [i, type] of types.entries()) {
    const body = `id: y${i}\ntasks: [{name: t, process: {command: [x]}}]\n`
    await call('POST', '/v1/jobs', { body, headers: { 'content-type': type }, expect: 201 })
    await call('DELETE', `/v1/jobs/y${i}`)
  }
})

routes('POST /v1/jobs?w= asks for copies', async () => {
  const made = await call('POST', '/v1/jobs?w=3', { body: webJob({ id: 'w' }), expect: 201 })
  assert.is(made.json.copies, 3)
  await call('DELETE', '/v1/jobs/w')
})

routes('POST /v1/jobs?upsert=true replaces', async () => {
  await call('POST', '/v1/jobs', { body: webJob({ id: 'u' }), expect: 201 })
  const changed = { body: webJob({ id: 'u', priority: 60 }) }
  await call('POST', '/v1/jobs', { ...changed, expect: 409 })
  const replaced = await call('POST', '/v1/jobs?upsert=true', changed)
  assert.match(replaced.json.version, /^2-[0-9a-f]{8}$/)
  await call('DELETE', '/v1/jobs/u')
})

routes('what a GET says of a job may be put back: a scale is not undone', async () => {
  await call('POST', '/v1/jobs', { body: webJob({ id: 'kept', count: 3 }), expect: 201 })
  await call('POST', '/v1/jobs/kept/scale', { body: { count: 5 } })
  const { count, spec } = (await call('GET', '/v1/jobs/kept')).json
  assert.equal([count, spec.count], [5, 5])
  await call('DELETE', '/v1/jobs/kept')
})

routes('the document says which bodies are needed, and the headers that count', () => {
  const operation = (method: string, path: string) => described.operationOf(method, path)[1]
  assert.is(operation('POST', '/v1/jobs').requestBody?.required, true)
  assert.is(operation('POST', '/v1/nodes/n1/drain').requestBody?.required, false)
  const headers = operation('PUT', '/v1/jobs/web').parameters.filter((each) => each.in === 'header')
  assert.equal(
    headers.map((each) => each.name),
    ['If-Match', 'If-None-Match'],
  )
})

routes('GET /v1/jobs lists, filters and pages', async () => {
  await call('POST', '/v1/jobs', { body: webJob({ id: 'a', type: 'batch' }), expect: 201 })
  const ids = async (query: string) =>
    (await call('GET', `/v1/jobs${query}`)).json.items.map((job: { id: string }) => job.id)
  assert.equal(await ids(''), ['a', 'web'])
  assert.equal(await ids('?type=batch'), ['a'])
  assert.equal(await ids('?state=pending'), [])
  assert.equal(await ids('?node=n1'), ['a', 'web'])
  const first = (await call('GET', '/v1/jobs?limit=1')).json
  assert.is(first.items.length, 1)
  const second = (await call('GET', `/v1/jobs?limit=1&cursor=${first.cursor}`)).json
  assert.is(second.items[0].id, 'web')
  assert.is(second.cursor, undefined)
  await call('DELETE', '/v1/jobs/a')
})

routes('GET /v1/jobs?brief=true leaves out the specs, and tells what a list shows', async () => {
  const full = (await call('GET', '/v1/jobs')).json.items[0]
  const [brief] = (await call('GET', '/v1/jobs?brief=true')).json.items
  const { spec, ...rest } = full
  assert.equal(brief, rest)
  assert.is(spec.id, 'web')
  const { priority, labels, services, checked, resources } = brief
  assert.equal(
    { priority, labels, services, checked, resources },
    {
      priority: 50,
      labels: {},
      services: ['web'],
      checked: false,
      resources: spec.tasks[0].resources,
    },
  )
})

routes('GET /v1/jobs/:id has the version, and that of the count, as its ETag', async () => {
  const { json, headers } = await call('GET', '/v1/jobs/web')
  assert.is(headers.get('etag'), `"${api.cluster.view().job('web')!.revision}"`)
  assert.ok(headers.get('etag')!.startsWith(`"${json.version}+`))
  const { id, type, count, state, running, healthy, waiting } = json
  assert.equal(
    { id, type, count, state, running, healthy, waiting },
    { id: 'web', type: 'service', count: 3, state: 'running', running: 3, healthy: 3, waiting: 0 },
  )
  assert.is(json.spec.tasks[0].name, 'server')
})

routes('PUT /v1/jobs/:id replaces what is there, as it was seen', async () => {
  const version = (await call('GET', '/v1/jobs/web')).json.version
  const body = webJob({ priority: 70 })
  const headers = { 'if-match': `"${version}"` }
  const put = await call('PUT', '/v1/jobs/web', { body, headers })
  assert.not.equal(put.json.version, version)
  await call('PUT', '/v1/jobs/web', { body: webJob(), headers, expect: 409 })
  await call('PUT', '/v1/jobs/none', { body: webJob({ id: 'none' }), expect: 404 })
  const onlyNew = { 'if-none-match': '*' }
  await call('PUT', '/v1/jobs/none', { body: { tasks: [] }, headers: onlyNew, expect: 422 })
  const { id: _, ...withoutId } = webJob() as { id: string }
  await call('PUT', '/v1/jobs/new', { body: withoutId, headers: onlyNew, expect: 201 })
  await call('PUT', '/v1/jobs/new', {
    body: webJob({ id: 'new', count: 1 }),
    headers: onlyNew,
    expect: 409,
  })
  await call('DELETE', '/v1/jobs/new')
})

routes('POST /v1/jobs/:id/scale changes the count alone', async () => {
  const before = (await call('GET', '/v1/jobs/web')).json
  await call('POST', '/v1/jobs/web/scale', { body: { count: 5 } })
  const after = (await call('GET', '/v1/jobs/web')).json
  assert.is(after.count, 5)
  assert.is(after.version, before.version)
  await call('POST', '/v1/jobs/web/scale', { body: { count: 3 } })
})

routes('a job is given as a file, and a plan is made of one', async () => {
  const { text } = await call('GET', '/v1/jobs/web/file')
  assert.match(text, /^id: web\n/)
  const changed = await call('GET', '/v1/jobs/web/file?count=7&memory=300')
  assert.match(changed.text, /^id: web\ncount: 7\n[\s\S]*memory: 300\n/)
  const plan = await call('POST', '/v1/plan', { body: webJob({ id: 'other' }) })
  assert.equal([plan.json.job, plan.json.effect], ['other', 'create'])
})

routes('POST /v1/jobs/:id/plan changes nothing', async () => {
  const command = { tasks: [{ name: 'server', process: { command: ['other'] } }], services: [] }
  const plan = await call('POST', '/v1/jobs/web/plan', { body: webJob({ ...command, count: 4 }) })
  assert.is(plan.json.effect, 'change')
  assert.equal(plan.json.allocations, {
    added: 1,
    removed: 0,
    replaced: 3,
    changed: 0,
    kept: 0,
    waiting: 0,
  })
  assert.is((await call('GET', '/v1/jobs/web')).json.count, 3)
})

routes('GET /v1/jobs/:id/allocations, /history, /why', async () => {
  const allocations = (await call('GET', '/v1/jobs/web/allocations?state=running')).json.items
  assert.equal(
    allocations.map((each: { slot: number; node: string }) => [each.slot, each.node]),
    [
      [0, 'n1'],
      [1, 'n2'],
      [2, 'n3'],
    ],
  )
  const history = (await call('GET', '/v1/jobs/web/history')).json.items
  assert.is(history[0].outcome, 'current')
  assert.is(history[0].node, 'n1')
  const why = (await call('GET', '/v1/jobs/web/why')).json
  const known = api.cluster.view().why('web')!
  assert.is(why.steward.node, nameOf(known.steward!))
  assert.type(why.slots[0].candidates[0].score, 'number')
  assert.is(why.slots[0].candidates[0].score, known.slots[0]!.candidates[0]!.score)
})

routes('GET /v1/deployments and those of one job', async () => {
  const { items } = (await call('GET', '/v1/deployments')).json
  const newest = items.find(({ job }: { job: string }) => job === 'web')
  assert.is(newest.node, 'n1')
  const own = (await call('GET', '/v1/jobs/web/deployments')).json.items
  assert.equal(own[0], newest)
  assert.equal(
    own.map(({ version }: { version: string }) => version.split('-')[0]),
    ['2', '1'],
  )
  assert.equal((await call('GET', '/v1/deployments?folder=shop/')).json.items, [])
  await call('GET', '/v1/jobs/nosuch/deployments', { expect: 404 })
})

routes('POST /v1/jobs/:id/promote, /pause, /resume, /restart, /rollback', async () => {
  const job = (command: string) => ({
    id: 'rolled',
    count: 2,
    update: { canary: 1 },
    tasks: [{ name: 'server', process: { command: [command] } }],
  })
  const act = async (verb: string) => {
    assert.is((await call('POST', `/v1/jobs/rolled/${verb}`)).json.id, 'rolled')
    await call('POST', `/v1/jobs/nosuch/${verb}`, { expect: 404 })
  }
  const state = () => api.cluster.view().job('rolled')!.deployment!.state
  const running = () => api.cluster.agents.running('rolled')
  api.cluster.submit(job('old'))
  api.cluster.submit(job('new'))
  assert.is(state(), 'awaiting-promotion')
  await act('pause')
  assert.is(state(), 'paused')
  await act('resume')
  await act('promote')
  assert.equal(running(), ['new', 'new'])
  await act('rollback')
  assert.equal(api.cluster.view().job('rolled')!.spec.tasks[0]!.process!.command, ['old'])
  const { version } = api.cluster.view().job('rolled')!
  await act('restart')
  assert.is.not(api.cluster.view().job('rolled')!.version, version)
  await call('POST', '/v1/jobs/rolled/rollback', { body: { version: 3 }, expect: 422 })
  await call('DELETE', '/v1/jobs/rolled')
})

routes('POST /v1/jobs/:id/dispatch and /cancel, GET /v1/jobs/:id/runs', async () => {
  const tasks = [{ name: 'main', process: { command: ['report'] } }]
  api.cluster.submit({ id: 'report', type: 'batch', parameters: { required: ['date'] }, tasks })
  const body = { parameters: { date: 'today' } }
  const { id } = (await call('POST', '/v1/jobs/report/dispatch', { body, expect: 201 })).json
  await call('POST', '/v1/jobs/nosuch/dispatch', { expect: 404 })
  await call('POST', '/v1/jobs/report/dispatch', { body: { payload: '?' }, expect: 422 })
  const lastRun = async () => (await call('GET', '/v1/jobs/report/runs')).json.items[0]
  assert.is((await lastRun()).node, nameOf(api.cluster.running(id)[0]!.member))
  assert.is((await call('POST', `/v1/jobs/${id}/cancel`)).json.id, id)
  assert.is((await lastRun()).state, 'cancelled')
  await call('POST', '/v1/jobs/nosuch/cancel', { expect: 404 })
  for (const job of [id, 'report']) await call('DELETE', `/v1/jobs/${job}`)
})

routes('history outlives its job', async () => {
  await call('POST', '/v1/jobs', { body: webJob({ id: 'gone' }), expect: 201 })
  await call('DELETE', '/v1/jobs/gone')
  assert.is((await call('GET', '/v1/jobs/gone/history')).json.items[0].deleted, true)
  assert.is((await call('GET', '/v1/jobs/gone/allocations')).json.items[0].state, 'complete')
  assert.ok((await call('GET', '/v1/stopped-jobs')).json.items.length > 0)
  assert.is((await call('GET', '/v1/stopped-jobs/gone')).json.spec.id, 'gone')
})

routes('GET /v1/nodes, by id, name or a part of the id', async () => {
  const { items } = (await call('GET', '/v1/nodes')).json
  assert.is(items.length, 3)
  for (const name of ['n2', memberNamed('n2'), 'Testn2'])
    assert.is((await call('GET', `/v1/nodes/${name}`)).json.name, 'n2')
  assert.is((await call('GET', '/v1/nodes?state=down')).json.items.length, 0)
})

routes('POST /v1/nodes/:id/drain, and back; cordon, labels and forget', async () => {
  await call('POST', '/v1/nodes/n2/cordon', { body: { cordoned: false } })
  await call('POST', '/v1/nodes/n2/labels', { body: { disk: 'ssd', zone: null } })
  await call('POST', '/v1/nodes/n2/drain')
  assert.is((await call('GET', '/v1/nodes/n2')).json.draining, true)
  await call('POST', '/v1/nodes/n2/drain', { body: { draining: false } })
  assert.is((await call('GET', '/v1/nodes/n2')).json.draining, false)
  assert.not(api.cluster.running('web').some(({ member }) => member === memberNamed('n2')))
  api.cluster.start('n4')
  api.cluster.settle()
  await call('POST', '/v1/nodes/n4/forget', { expect: 409 })
  api.cluster.powerOff('n4')
  await call('POST', '/v1/nodes/n4/forget')
})

routes('GET /v1/allocations, one, its figures and its logs', async () => {
  const { items } = (await call('GET', '/v1/allocations?job=web&node=n1&state=running')).json
  const here = api.cluster.running('web').filter(({ member }) => member === memberNamed('n1'))
  assert.equal(
    items.map(({ id }: { id: string }) => id),
    here.map(({ body }) => body.id),
  )
  const { id } = items[0]
  assert.is((await call('GET', `/v1/allocations/${id}`)).json.ports.http, items[0].ports.http)
  assert.is((await call('GET', `/v1/allocations/${id}/stats`)).json.tasks.length, 1)
  assert.is((await call('GET', '/v1/usage?node=n1')).json.items[0].allocation, id)
  assert.is((await call('GET', '/v1/nodes/n1/watchers')).json.items.length, 2)
  assert.ok((await call('GET', '/v1/nodes/n1/usage')).json.samples.length > 0)
  await call('GET', `/v1/allocations/${id}/exec?command=ls`, { expect: 426 })
  await call('GET', `/v1/allocations/${id}/files?path=nosuch`, { expect: 404 })
  await call('PUT', `/v1/allocations/${id}/files`, { body: {}, expect: 415 })
  for (const line of ['one', 'two', 'three'])
    api.cluster.output.write({ allocation: id, task: 'server' }, line)
  const logs = async (query: string) =>
    (await call('GET', `/v1/allocations/${id}/logs${query}`)).text
  assert.is(await logs(''), 'one\ntwo\nthree\n')
  assert.is(await logs('?tail=1&task=server&stream=stdout'), 'three\n')
  await call('GET', `/v1/allocations/${id}/logs?format=json`)
  assert.match((await call('GET', '/v1/jobs/web/logs?slot=0&tail=1')).text, /three\n$/)
})

routes('POST /v1/allocations/:id/stop', async () => {
  const { items } = (await call('GET', '/v1/allocations?job=web&node=n3&state=running')).json
  await call('POST', `/v1/allocations/${items[0].id}/stop`)
  assert.is(api.cluster.running('web').length, 3, 'its slot is placed again')
  assert.is((await call('GET', `/v1/allocations/${items[0].id}`)).json.state, 'complete')
})

routes('GET /v1/services and one', async () => {
  const { items } = (await call('GET', '/v1/services')).json
  assert.is(items[0].name, 'web')
  assert.is((await call('GET', '/v1/services/http_sd')).json.length, 3)
  assert.equal((await call('GET', '/v1/service-changes')).json, { items: [] })
  const { source, endpoints } = (await call('GET', '/v1/services/web')).json
  assert.equal([source, endpoints[0].host], ['replica', '127.0.0.1'])
})

routes('PUT and DELETE /v1/secrets/:name, GET /v1/secrets', async () => {
  const path = '/v1/secrets/shop%2Fdb'
  await call('PUT', path, { body: { value: 'hunter2' }, expect: 201 })
  assert.is((await call('PUT', path, { body: { value: 'hunter2' } })).json.id, 'shop/db')
  const listed = await call('GET', '/v1/secrets')
  const [{ at, ...rest }] = listed.json.items
  const { key } = api.backend.sealer
  const node = { node: 'n1', nodeId: memberNamed('n1') }
  const { version } = api.cluster.view().secret('shop/db')!
  assert.equal(rest, { name: 'shop/db', version, ...node, key, standing: 'current', jobs: [] })
  assert.ok(api.cluster.agents.now - at < 60_000)
  for (const value of [7, 'hunter2\0', `hunter2${'x'.repeat(16_384)}`, 'ä'.repeat(8193)]) {
    const refused = await call('PUT', path, { body: { value }, expect: 422 })
    assert.match(
      refused.json.errors[0].message,
      /^must (be a string|have at most|not contain a null)/,
    )
    assert.not(refused.text.includes('hunter2'), 'a refusal does not repeat the value')
  }
  await call('DELETE', path)
  await call('DELETE', path, { expect: 404 })
})

routes('a secret is guarded by its ETag, as a job is', async () => {
  const path = '/v1/secrets/guarded'
  const body = { value: 'x' }
  const put = (headers: HeadersInit, expect: number) => call('PUT', path, { body, headers, expect })
  await put({ 'if-match': '*' }, 404)
  const made = await put({ 'if-none-match': '*' }, 201)
  await put({ 'if-none-match': '*' }, 409)
  const etag = made.headers.get('etag')!
  assert.is((await call('GET', path)).headers.get('etag'), etag)
  await put({ 'if-match': etag }, 200)
  await put({ 'if-match': etag }, 409)
  await call('DELETE', path, { headers: { 'if-match': etag }, expect: 409 })
  await call('DELETE', path)
  await call('GET', path, { expect: 404 })
})

routes('GET /v1/cluster', async () => {
  const { members, digest, self, name } = (await call('GET', '/v1/cluster')).json
  assert.equal(members, { alive: 3, suspect: 0, down: 1, left: 0 })
  assert.is(digest, api.cluster.view().digest())
  assert.equal([self, name], [memberNamed('n1'), 'n1'])
  assert.equal((await call('GET', '/v1/cluster/agents')).json.items, [])
  assert.is((await call('GET', '/v1/failures')).json.periods.length, 48)
})

routes('snapshots and backups open with more records than a replica takes writes for', async () => {
  const many = (item: unknown): unknown[] => Array(limits.records + 1).fill(item)
  const snapshot = (await call('GET', '/v1/snapshot')).json
  const record = { ...snapshot.records[0], body: null }
  snapshot.records = many(record)
  assert.ok(check(snapshotSchema, snapshot).ok)
  assert.not('wrong' in examineSnapshot(snapshot))
  const { key, stamp, author, counter } = record
  const versions = many({ key, stamp, author, counter, isDeleted: true })
  assert.ok(check(versionsSchema, { members: [], versions }).ok)
  const index = { format: 'starling-bucket-backup/1', id: 'a', files: [], volumes: [] }
  const items = many({ kind: 'variable', name: 'a', value: 'b' })
  assert.ok(check(indexSchema, { ...index, items }).ok)
})

routes('GET /v1/snapshot holds all', async () => {
  const snapshot = (await call('GET', '/v1/snapshot')).json
  assert.equal(check(snapshotSchema, snapshot).ok && [], [])
  assert.ok(snapshot.records.some(({ key }: { key: string }) => key === 'job/web/spec'))
  assert.is(snapshot.nodes.length, 4)
  assert.is(snapshot.jobs[0].id, 'web')
  assert.is(snapshot.jobs[0].history.at(-1).field, 'spec')
  assert.ok(snapshot.allocations.length >= 3)
})

routes('GET, POST and DELETE /v1/volumes', async () => {
  const { cluster } = api
  const current = async (job: string) => {
    const { items } = (await call('GET', `/v1/volumes?job=${job}`)).json
    return items.find(({ state }: { state: string }) => state !== 'left-behind')
  }
  cluster.leaveVolumes('db')
  const volume = await current('db')
  const node = nameOf(cluster.view().volumes()[0]!.member)
  assert.equal([volume.job, volume.slot, volume.node, volume.state], ['db', 0, node, 'free'])
  assert.equal((await call('GET', '/v1/volumes?folder=shop')).json.items, [])
  await call('POST', `/v1/volumes/${volume.id}/accept`, { expect: 409 })
  await call('POST', `/v1/volumes/${volume.id}/give`, { body: { job: 'kept' } })
  assert.is((await current('kept')).id, volume.id)
  cluster.start('n5')
  cluster.submit(
    webJob({
      id: 'kept',
      count: 1,
      services: [],
      volumes: [{ name: 'data', size: 100, copies: 1 }],
    }),
  )
  await call('POST', `/v1/volumes/${volume.id}/move`, { body: { to: 'none' }, expect: 404 })
  await call('POST', `/v1/volumes/${volume.id}/move`, { body: { to: 'n5' } })
  const moved = await current('kept')
  assert.is(moved.node, 'n5')
  const outcome = { at: cluster.agents.now, archives: ['a'.repeat(64)] }
  cluster.agents.tell(memberNamed('n5'), { type: 'volume-copied', volume: moved.id, outcome })
  cluster.settle()
  cluster.powerOff('n5')
  await call('POST', `/v1/volumes/${moved.id}/recover`)
  await call('DELETE', '/v1/jobs/kept')
  await call('DELETE', `/v1/volumes/${volume.id}`)
  assert.not(
    cluster
      .view()
      .volumes()
      .some(({ id }) => id === volume.id),
  )
  await call('DELETE', '/v1/volumes/none', { expect: 404 })
})

routes('GET /v1/events, /metrics, /healthz, /readyz, and the schemas', async () => {
  assert.match((await call('GET', '/v1/events?follow=false&tail=1')).text, /^event: /m)
  assert.match((await call('GET', '/metrics')).text, /^starling_jobs 1$/m)
  assert.equal((await call('GET', '/healthz')).json, { status: 'ok' })
  assert.equal((await call('GET', '/readyz')).json, { status: 'ok' })
  const troubles = ['the Docker engine does not answer']
  const conditions = [{ code: 'engine-dead', message: troubles[0] }]
  api.backend.currentConditions = conditions
  assert.equal((await call('GET', '/readyz')).json, { status: 'degraded', troubles, conditions })
  api.backend.currentConditions = []
  api.backend.isReady = false
  await call('GET', '/readyz', { expect: 503 })
  api.backend.isReady = true
  for (const path of ['/openapi.json', '/v1/job-schema.json']) await call('GET', path)
})

routes('a node without Docker refuses requests about images and Docker volumes', async () => {
  await call('POST', '/v1/nodes/n1/images?image=redis', { expect: 404 })
  await call('DELETE', '/v1/nodes/n1/engine-volumes/data', { expect: 404 })
  await call('GET', '/v1/image-digest?source=1', { expect: 400 })
})

routes('a port of an unknown instance is not forwarded', async () => {
  await call('GET', '/v1/allocations/none.0.00000000/forward?port=80', { expect: 404 })
})

routes('HEAD answers where GET does', async () => {
  const { status, text } = await api.ask('HEAD', '/v1/jobs/web')
  assert.equal([status, text], [200, ''])
})

routes('every route of the document was called here', () => {
  const all = Object.entries(document.paths).flatMap(([path, item]) =>
    Object.keys(item).map((method) => `${method.toUpperCase()} ${path}`),
  )
  assert.equal([...described.called].sort(), all.sort())
})

routes.run()
