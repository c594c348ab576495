/** What is wrong is refused with a problem that says what and where, and changes nothing. */
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { describeApi } from '../../../node/http/openapi.ts'
import { problems } from '../../../node/http/problem.ts'
import { limits } from '../../../protocol/base/limits.ts'
import type { ProblemCode } from '../../../protocol/contract/request.ts'
import { memberNamed, type TestCluster } from './cluster.ts'
import { type Running, startApi, webJob } from './fixture.ts'
import { refused } from './refused.ts'

const refusals = suite('refusals')
let api: Running

refusals.before(async () => {
  api = await startApi()
  await api.ask('POST', '/v1/jobs', webJob())
})

refusals.after(async () => {
  await api.close()
  assert.equal(api.failures, [])
})

function state(): string {
  return api.cluster.view().digest()
}

for (const each of refused)
  refusals(each.name, async () => {
    const before = state()
    const { method = 'POST', path = '/v1/jobs', body, headers } = each
    const answer = await api.ask(method, path, body, headers)
    assert.is(answer.status, each.status, answer.text)
    assert.match(answer.headers.get('content-type')!, /^application\/problem\+json/)
    const { type, title, status, detail, instance, code, errors } = answer.json
    assert.equal([code, status], [each.code, each.status])
    assert.is(type, `urn:starling:problem:${code}`)
    assert.is(instance, path.replace(/\?.*/, ''))
    assert.ok(title.length > 0 && detail.length > 0)
    assert.not.match(answer.text, /\.ts:|node_modules/)
    if (each.detail) assert.match(detail, each.detail)
    if (each.field !== undefined)
      assert.ok(
        errors.some((error: { path: string }) => error.path === each.field),
        answer.text,
      )
    assert.is(state(), before, 'nothing changed')
  })

refusals('405 says what is allowed', async () => {
  const { headers } = await api.ask('PATCH', '/v1/jobs/web')
  assert.is(headers.get('allow'), 'PUT, DELETE, GET')
})

interface RefusedByCore {
  code: ProblemCode
  status: number
  retryAfter?: string
  copies?: number
  cause(cluster: TestCluster): void
}

const n1 = memberNamed('n1')

const refusedByCore: RefusedByCore[] = [
  {
    code: 'too-few-copies',
    status: 503,
    copies: 1,
    cause: ({ agents }) => agents.powerOff(memberNamed('n2')),
  },
  { code: 'storage-failed', status: 507, cause: ({ agents }) => agents.fillDisk(n1, true) },
  {
    code: 'overloaded',
    status: 503,
    retryAfter: '1',
    cause({ agents }) {
      // No time passes, so none of these writes is confirmed.
      for (let i = 0; i < limits.pendingWrites; i++)
        agents.ask(n1, { type: 'set-variables', changes: { [`busy${i}`]: 'yes' }, copies: 2 })
    },
  },
  {
    code: 'leaving',
    status: 503,
    retryAfter: '5',
    cause: ({ agents }) => agents.tell(n1, { type: 'leave-requested', keepTasks: true }),
  },
]

for (const { code, status, retryAfter = null, copies, cause } of refusedByCore)
  refusals(`what the core refuses: ${code}`, async () => {
    const own = await startApi(['n1', 'n2'])
    cause(own.cluster)
    const answer = await own.ask('POST', '/v1/jobs?w=2', webJob())
    await own.close()
    assert.equal([answer.status, answer.json.code, answer.json.copies], [status, code, copies])
    assert.is(answer.headers.get('retry-after'), retryAfter)
    assert.equal(own.failures, [])
  })

refusals('the write during which the disk fails has the cause may-be-stored', async () => {
  const own = await startApi(['n1', 'n2'])
  own.cluster.agents.fillDisk(n1, true)
  const first = await own.ask('POST', '/v1/jobs', webJob())
  const second = await own.ask('POST', '/v1/jobs', webJob())
  await own.close()
  assert.equal([first.status, first.json.cause], [507, { code: 'may-be-stored' }])
  assert.equal([second.status, second.json.cause], [507, undefined])
})

refusals('logs that are not kept are a 404, an unknown task a 400', async () => {
  const [first] = (await api.ask('GET', '/v1/jobs/web/allocations')).json.items
  const logs = await api.ask('GET', `/v1/allocations/${first.id}/logs`)
  assert.equal([logs.status, logs.json.code], [404, 'not-found'])
  const task = await api.ask('GET', `/v1/allocations/${first.id}/logs?task=nope`)
  assert.equal([task.status, task.json.errors[0].path], [400, '?task'])
})

async function raw(sent: string): Promise<string> {
  const { hostname, port } = new URL(api.url)
  const socket = connect(Number(port), hostname)
  socket.write(sent)
  return text(socket)
}

refusals('what is not HTTP is told so', async () => {
  assert.match(await raw('hello\r\n\r\n'), /^HTTP\/1.1 400 [\s\S]*"code":"malformed"/)
  const long = `GET /v1/jobs HTTP/1.1\r\nhost: localhost\r\nx: ${'y'.repeat(20_000)}\r\n\r\n`
  assert.match(await raw(long), /^HTTP\/1.1 400 [\s\S]*headers are too large/)
  assert.match(
    await raw('GET /v1/jobs/%zz HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n'),
    /^HTTP\/1.1 400 [\s\S]*"code":"malformed"/,
  )
})

refusals('a rebound name is refused', async () => {
  const answer = await raw(
    'GET /v1/jobs HTTP/1.1\r\nhost: evil.example\r\nconnection: close\r\n\r\n',
  )
  assert.match(answer, /^HTTP\/1.1 403 [\s\S]*"code":"cross-site"/)
})

refusals('every problem is in the document', () => {
  const document = describeApi([], '1')
  assert.ok(JSON.stringify(document).includes('"Problem"'))
  for (const { status, title } of Object.values(problems)) assert.ok(status >= 400 && title !== '')
})

refusals.run()
