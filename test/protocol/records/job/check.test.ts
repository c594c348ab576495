import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check, list } from '../../../../protocol/base/schema.ts'
import { checkSchema, goodStatuses } from '../../../../protocol/records/job/check.ts'
import { taskSchema } from '../../../../protocol/records/job/task.ts'

const test = suite('checks in a job')

const rows: [spec: object, issue: string | undefined][] = [
  [{ type: 'http', for: 'readiness', status: '200-299', body: 'ok', method: 'POST' }, undefined],
  [{ type: 'http', status: 204, headers: { Host: 'shop.example' } }, undefined],
  [{ type: 'grpc', for: 'startup', service: 'shop.Cart' }, undefined],
  [{ type: 'http', status: '299-200' }, '[0].status must begin with the smaller status'],
  [{ type: 'http', status: '2xx' }, '[0].status must be a status, or a range such as 200-299'],
  [
    { type: 'http', headers: { a: 'b\r\nc: d' } },
    '[0].headers.a must have printable ASCII characters only',
  ],
  [
    { type: 'http', method: 'HEAD', body: 'ok' },
    '[0].body cannot be used with HEAD, whose response has no body',
  ],
  [{ type: 'tcp', body: 'ok' }, '[0].body is only for a check of type http'],
  [{ type: 'http', service: 'shop.Cart' }, '[0].service is only for a check of type grpc'],
]
for (const [spec, issue] of rows)
  test(`${JSON.stringify(spec)}: ${issue ?? 'accepted'}`, () => {
    const checked = check(list(checkSchema, 1), [{ port: 'http', ...spec }])
    const [first] = checked.ok ? [] : checked.issues
    assert.is(first && `${first.path} ${first.message}`, issue)
  })

test('a port for UDP is not asked for a connection', () => {
  const ports = [{ name: 'dns', protocol: 'udp' }]
  const process = { command: ['dnsmasq'] }
  const task = { name: 'main', process, ports, checks: [{ type: 'tcp', port: 'dns' }] }
  const checked = check(taskSchema, task)
  const issue = 'names a UDP port, which only a `command` can check'
  assert.equal(!checked.ok && checked.issues, [{ path: '.checks[0].port', message: issue }])
})

test('one status, a range, and the default', () => {
  assert.equal(goodStatuses(204), { from: 204, to: 204 })
  assert.equal(goodStatuses('200-299'), { from: 200, to: 299 })
  assert.equal(goodStatuses(undefined), { from: 200, to: 399 })
})

test.run()
