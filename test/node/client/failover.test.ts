/** Which requests are repeated at another agent. The first address is a server that breaks its connections. */
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Line } from '../../../node/api/lines/line.ts'
import { Progress } from '../../../node/api/lines/progress.ts'
import { Client } from '../../../node/client/client.ts'
import { UnknownOutcome } from '../../../node/client/failure.ts'
import { readAddresses } from '../../../node/client/target.ts'
import { startApi } from '../api/fixture.ts'

const test = suite('client/failover')
const body = { id: 'once', tasks: [{ name: 'a', process: { command: ['true'] } }] }
const submit = { method: 'POST', path: '/v1/jobs', body } as const

async function behind(
  first: RequestListener,
  use: (client: Client) => Promise<void>,
): Promise<void> {
  const api = await startApi()
  const server = createServer(first).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  try {
    await use(new Client(url, undefined, { others: [new URL(api.url)] }))
  } finally {
    server.close().closeAllConnections()
    await api.close()
  }
}

const breaks: { [when: string]: RequestListener } = {
  before: (request) => request.socket.destroy(),
  during: (request, response) => response.write('{', () => request.socket.destroy()),
}

for (const [when, first] of Object.entries(breaks))
  test(`after a break ${when} the answer, a read is repeated and a write is not`, () =>
    behind(first, async (client) => {
      assert.instance(await client.ask(submit).catch((error) => error), UnknownOutcome)
      assert.is(
        ((await client.get('/v1/jobs/once').catch((error) => error)) as UnknownOutcome).status,
        404,
      )
    }))

test('a command is not started twice', () =>
  behind(breaks.before!, async (client) => {
    const opened = client.openWebSocket('/v1/allocations/a/exec', new URLSearchParams(), 'a')
    assert.instance(await opened.catch((error) => error), UnknownOutcome)
  }))

for (const [problem, status] of [
  [{ code: 'not-ready', cause: { code: 'starting' } }, 201],
  [{ code: 'leaving', cause: { code: 'closing' } }, 201],
  [{ code: 'leaving' }, 503],
  [{ code: 'not-ready' }, 503],
] as const)
  test(`a write that is refused with ${JSON.stringify(problem)} ends with ${status}`, () =>
    behind(
      (_request, response) =>
        response.writeHead(503).end(JSON.stringify({ status: 503, ...problem })),
      async (client) =>
        assert.is((await client.ask(submit).catch((error) => error)).status, status),
    ))

test('a path cannot send the token to another address', () =>
  behind(breaks.before!, async (client) => {
    assert.instance(await client.get('//127.0.0.1:1/v1/jobs').catch((error) => error), TypeError)
  }))

test('addresses are separated by commas', () => {
  assert.equal(readAddresses('a:1, https://[::1]:2').map(String), [
    'http://a:1/',
    'https://[::1]:2/',
  ])
  for (const wrong of ['a:1,', 'ftp://a', 'a:b'])
    assert.throws(() => readAddresses(wrong), /HOST:PORT/)
})

test('logs resume early enough for a node that was unreadable or lagged', () => {
  const progress = new Progress({ since: 1000, lookBackMs: 60_000 })
  progress.begin(50_000)
  assert.is(progress.begin(60_000), 1000)
  const line: Line = {
    at: 80_000,
    allocation: 'a',
    slot: 0,
    node: 'n',
    task: 't',
    stream: 'stdout',
    position: '1',
    text: '',
  }
  progress.take([line], 80_000)
  assert.is(progress.begin(90_000), 50_000)
})

test.run()
