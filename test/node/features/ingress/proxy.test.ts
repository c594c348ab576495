/** The built-in proxy, between real clients and real servers. */
import { EventEmitter, once } from 'node:events'
import { createServer, type RequestListener, type ServerResponse } from 'node:http'
import {
  connect as connectHttp2,
  createServer as createHttp2Server,
  type ServerHttp2Stream,
} from 'node:http2'
import { connect, createServer as createTcpServer, type Socket } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Front } from '../../../../node/features/ingress/proxy/front.ts'
import { Router } from '../../../../node/features/ingress/proxy/router.ts'
import type { Rule } from '../../../../node/features/ingress/table/table.ts'
import { until } from '../../../../scripts/cluster/cluster.ts'
import { freePorts } from '../../../../scripts/cluster/ports.ts'
import { ask, askByHttp2, open, seenIn } from '../../../../scripts/testbed/ingress/clients.ts'
import { duties, tableOfDuties } from '../../../../scripts/testbed/ingress/duties.ts'
import {
  at,
  certificateFor,
  listening,
  mirror,
  rule,
} from '../../../../scripts/testbed/ingress/instances.ts'
import { skipIf } from '../../../skip.ts'

const proxy = suite('ingress proxy')
const [http, https] = (await freePorts(2)) as [number, number]
const ca = certificateFor('*.safe.test')
const needsOpenssl = ca === '' && 'there is no openssl'
const table = await tableOfDuties()
const good = await mirror('good')
const log: { [field: string]: unknown }[] = []
const router = new Router({ tlsPort: https, log: (line) => log.push(JSON.parse(line)) })
const requests = new EventEmitter()
const front = new Front((exchange) => {
  router.serve(exchange)
  requests.emit('request')
})
const patienceMs = 30_000

proxy.before(async () => {
  if (ca !== '') front.setCertificates({ '*.safe.test': ca })
  await front.listen(at(http), at(https))
})
proxy.before.each(() => router.update(table, ''))

function route(...rules: Rule[]): void {
  router.update({ ...table, rules }, '')
}

function serving(listener: RequestListener) {
  return listening(createServer(listener))
}

/** The first instance is always tried first. */
function inTurn(first: ReturnType<typeof at>, more: Partial<Rule> = {}): Rule {
  return rule('*', [first, { ...good, isSpare: true }], more)
}

function failsWith(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => 'nothing',
    (error) => error.code,
  )
}

for (const [name, duty] of Object.entries(duties))
  skipIf(/TLS|gRPC/.test(name) && needsOpenssl, proxy)(name, () => duty({ http, https, ca }))

proxy(
  'after an instance has hung up, only an idempotent request is sent again, with its body',
  async () => {
    const rude = await serving((request) =>
      request.resume().on('end', () => request.socket.destroy()),
    )
    route(inTurn(rude))
    for (const client of [ask, askByHttp2]) {
      assert.is(seenIn(await client(http, 'a/', { method: 'PUT', body: 'abc' })).bytes, 3)
      assert.is((await client(http, 'a/', { method: 'POST', body: 'abc' })).status, 502)
      assert.is(
        (await client(http, 'a/', { method: 'PUT', body: Buffer.alloc(100_000) })).status,
        502,
      )
    }
  },
)

proxy('a length with trailing spaces ends the answer, and a short body does not', async () => {
  for (const [length, outcome] of [
    ['2  ', 'nothing'],
    ['3  ', 'ECONNRESET'],
  ]) {
    const answer = `HTTP/1.1 200 OK\r\nContent-Length: ${length}\r\n\r\nhi`
    route(rule('*', [await serving((request) => request.socket.end(answer))]))
    assert.is(await failsWith(ask(http, 'a/')), outcome)
  }
})

proxy('any request waits for an instance that takes a connection', async () => {
  route(rule('*', [at(2)]))
  const arrived = once(requests, 'request')
  const answer = ask(http, 'a/', { method: 'POST', body: Buffer.alloc(500_000) })
  await arrived
  route(inTurn(at(3)))
  assert.is(seenIn(await answer).bytes, 500_000)
})

proxy(
  'a request goes on when its instance or node leaves the table, and moves when the address is gone',
  async () => {
    const held: ServerResponse[] = []
    const slow = await serving((_, response) => held.push(response))
    const nodesAt = (host: string) => ({ ...table.nodes, other: { name: 'other', host } })
    for (const [nodes, expected] of [
      [nodesAt(slow.host), 'slow'],
      [table.nodes, 'slow'],
      [nodesAt('127.0.0.9'), 'good'],
    ] as const) {
      router.update(
        { ...table, nodes: nodesAt(slow.host), rules: [rule('*', [{ ...slow, node: 'other' }])] },
        '',
      )
      const answer = ask(http, 'a/')
      await until(() => held.length > 0, 'the request has come', patienceMs)
      router.update({ ...table, nodes, rules: [rule('*', [good])] }, '')
      held.pop()!.end('{"name":"slow"}')
      assert.is(seenIn(await answer).name, expected)
    }
  },
)

proxy('an instance that does not answer in time is left, and the log has no query', async () => {
  const left = Promise.withResolvers<void>()
  const mute = await serving((_, response) => response.on('close', left.resolve))
  route(inTurn(mute, { timeoutMs: 1000 }))
  assert.is((await ask(http, 'a/late?password=x')).status, 504)
  await left.promise
  await until(() => log.at(-1)?.path === '/late', 'it is noted', patienceMs)
  const { at: _, ms: __, ...entry } = log.at(-1)!
  const asked = { client: '127.0.0.1', method: 'GET', host: 'a', path: '/late' }
  assert.equal(entry, {
    ...asked,
    status: 504,
    bytes: 0,
    instance: `127.0.0.1:${mute.port}`,
    attempts: 1,
    problem: 'timeout',
  })
})

proxy('half an answer does not look whole, in any version of HTTP', async () => {
  const first = await serving((_, response) => response.write('half', () => response.destroy()))
  const second = await listening(
    createHttp2Server().on('stream', (stream: ServerHttp2Stream) => {
      stream.on('error', () => undefined).respond()
      stream.write('half', () => stream.destroy(new Error('gone')))
    }),
  )
  for (const each of [rule('*', [first]), rule('*', [second], { protocol: 'http2' })]) {
    route(each)
    assert.is(await failsWith(ask(http, 'a/', { method: 'POST' })), 'ECONNRESET')
    assert.is(await failsWith(askByHttp2(http, 'a/')), 'ERR_HTTP2_STREAM_ERROR')
  }
})

proxy('half a request does not look whole', async () => {
  const outcomes: Promise<string>[] = []
  route(rule('*', [await serving((request) => outcomes.push(failsWith(buffer(request))))]))
  const session = connectHttp2(`http://127.0.0.1:${http}`)
  session
    .request({ ':method': 'POST' })
    .on('error', () => undefined)
    .write('half')
  await until(() => outcomes.length === 1, 'the request has begun', patienceMs)
  session.destroy()
  assert.is(await outcomes[0], 'ECONNRESET')
})

proxy(
  'the head of a stream comes at once with its bytes, and a client that leaves ends the stream',
  async () => {
    const left = Promise.withResolvers<void>()
    route(
      rule('*', [
        await serving((_, response) =>
          response.on('close', left.resolve).setHeader('name', '\xe4').write('', 'latin1'),
        ),
      ]),
    )
    const answer = await open(http, 'a/')
    assert.is(answer.headers.name, '\xe4')
    answer.destroy()
    await left.promise
  },
)

proxy('a long answer reaches a client that reads late', async () => {
  route(rule('*', [await serving((_, response) => response.end(Buffer.alloc(8_000_000, 'x')))]))
  const answer = await open(http, 'a/')
  await until(() => answer.socket.isPaused(), 'the client is behind', patienceMs)
  assert.is((await buffer(answer)).length, 8_000_000)
  assert.is((await askByHttp2(http, 'a/')).text.length, 8_000_000)
})

proxy('an answer may end with its connection, or have a length and no body', async () => {
  const body = 'x'.repeat(200_000)
  const cases = [
    ['GET', `HTTP/1.0 200 OK\r\n\r\n${body}`, 200, body.length],
    ['GET', `HTTP/1.0 200 OK\r\ncontent-length: ${body.length}\r\n\r\n${body}`, 200, body.length],
    ['GET', 'HTTP/1.1 304 Not Modified\r\ncontent-length: 5\r\n\r\n', 304, 0],
    ['HEAD', 'HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\n', 200, 0],
  ] as const
  for (const [method, answer, ...expected] of cases) {
    route(
      rule('*', [
        await listening(createTcpServer((socket) => socket.once('data', () => socket.end(answer)))),
      ]),
    )
    for (const client of [ask, askByHttp2]) {
      const { status, text } = await client(http, 'a/', { method })
      assert.equal([status, text.length], expected)
    }
  }
})

proxy('the name of a download keeps its bytes', async () => {
  const name = Buffer.from('attachment; filename="é漢.txt"').toString('latin1')
  const answer = `HTTP/1.1 200 OK\r\ncontent-length: 2\r\ncontent-disposition: ${name}\r\n\r\nok`
  const server = createTcpServer((socket) =>
    socket.once('data', () => socket.end(answer, 'latin1')),
  )
  route(rule('*', [await listening(server)]))
  assert.is((await ask(http, 'a/')).headers['content-disposition'], name)
})

proxy(
  'the refusal of an upload arrives, though the instance hangs up without reading',
  async () => {
    const client = connect(http, '127.0.0.1').setNoDelay()
    // The proxy gets more of the upload just before the refusal, so it writes before it reads.
    const refuse = (socket: Socket) => {
      client.write('more')
      socket.write('HTTP/1.1 401 Unauthorized\r\ncontent-length: 0\r\n\r\n')
      socket.resetAndDestroy()
    }
    const server = createTcpServer({ noDelay: true }, (socket) =>
      socket.once('data', () => setImmediate(refuse, socket)),
    )
    route(rule('*', [await listening(server)]))
    client.write('POST / HTTP/1.1\r\nhost: a\r\ncontent-length: 100\r\n\r\nsome')
    assert.match(await text(client), /^HTTP\/1.1 401/)
  },
)

proxy('binary values of gRPC stay apart', async () => {
  const seen: string[] = []
  const server = createHttp2Server().on(
    'stream',
    (stream: ServerHttp2Stream, ...[, , raw]: unknown[]) => {
      seen.push(...(raw as string[]))
      stream.respond({}, { endStream: true })
    },
  )
  route(rule('*', [await listening(server)], { protocol: 'http2' }))
  await askByHttp2(http, 'a/', { headers: { 'm-bin': ['AQ', 'Ag'] as never } })
  assert.match(seen.join(' '), 'm-bin AQ m-bin Ag')
})

proxy('HTTP/2 carries as many cookies as a browser keeps, in both directions', async () => {
  const cookie = Array.from({ length: 180 }, (_, i) => `c${i}=1`)
  route(rule('*', [good]))
  const answer = await askByHttp2(http, 'a/', { headers: { cookie: cookie as never } })
  assert.is(seenIn(answer).headers.cookie, cookie.join('; '))
  const server = createHttp2Server().on('stream', (stream: ServerHttp2Stream) =>
    stream.respond({ 'set-cookie': cookie }, { endStream: true }),
  )
  route(rule('*', [await listening(server)], { protocol: 'http2' }))
  assert.equal((await ask(http, 'a/')).headers['set-cookie'], cookie)
})

proxy('an authenticator may send as large headers as an instance', async () => {
  const verifier = await serving((_, response) =>
    response.setHeader('token', 'x'.repeat(20_000)).end(),
  )
  const authenticator = { path: '/', instances: [verifier] }
  route(rule('*', [good], { guards: [{ forwardAuth: { url: 'http://auth/' }, authenticator }] }))
  assert.is((await ask(http, 'a/')).status, 200)
})

proxy('an instance that has all the streams that it allows gets another connection', async () => {
  const held: ServerHttp2Stream[] = []
  const server = createHttp2Server({ settings: { maxConcurrentStreams: 1 } })
  route(
    rule(
      '*',
      [await listening(server.on('stream', (stream: ServerHttp2Stream) => held.push(stream)))],
      { protocol: 'http2' },
    ),
  )
  const answers = []
  for (const count of [1, 2, 3]) {
    answers.push(ask(http, 'a/'))
    await until(() => held.length === count, 'the request has come', patienceMs)
  }
  for (const stream of held) stream.respond({}, { endStream: true })
  await Promise.all(answers)
})

proxy('a body without a length has the limit, too', async () => {
  const headers = { 'transfer-encoding': 'chunked' }
  assert.is(
    (await ask(http, 'shop.test/api', { method: 'POST', headers, body: Buffer.alloc(1001) }))
      .status,
    413,
  )
})

proxy('tricks with paths lead nowhere', async () => {
  for (const path of [
    '/v1/../admin',
    '/v1/%2E%2e/admin',
    '/v1/..%2fadmin',
    '/v1/..;/admin',
    '/v1/..',
  ])
    assert.is((await ask(http, `api.shop.test${path}`)).status, 400, path)
})

proxy('tricks with headers and upgrades lead nowhere', async () => {
  const headers = {
    connection: 'upgrade, x-forwarded-for, hop',
    upgrade: 'h2c',
    hop: '1',
    x_forwarded_for: '1',
    proxy: '1',
  }
  const answer = await ask(http, 'shop.test', { headers })
  const names = Object.keys(seenIn(answer).headers).sort().join(' ')
  assert.is(names, 'connection host x-forwarded-for x-forwarded-host x-forwarded-proto x-real-ip')
})

skipIf(needsOpenssl, proxy)(
  'a client that is asked for another key share gets HTTP/2 all the same',
  async () => {
    const wish = {
      servername: 'new.safe.test',
      ALPNProtocols: ['h2'],
      ecdhCurve: 'brainpoolP256r1tls13:X25519',
    }
    const socket = connectTls(https, '127.0.0.1', { ...wish, ca })
    await once(socket, 'secureConnect')
    assert.is(socket.alpnProtocol, 'h2')
    socket.destroy()
  },
)

skipIf(needsOpenssl, proxy)(
  'the default certificate does not hide one with another type of key',
  async () => {
    const own = certificateFor('rsa.test', 'rsa')
    front.setCertificates({ '*.safe.test': ca, 'rsa.test': own, '*': certificateFor('default') })
    // The handshake comes in pieces.
    const relay = await listening(
      createTcpServer((client) => {
        const server = connect(https, '127.0.0.1').setNoDelay()
        for (const each of [client, server]) each.on('error', () => undefined)
        server.pipe(client).once('close', () => server.destroy())
        client.on('data', async (bytes: Buffer) => {
          client.pause()
          for (let at = 0; at < bytes.length; at += 3) {
            server.write(bytes.subarray(at, at + 3))
            await nextTurn()
          }
          client.resume()
        })
      }),
    )
    const served = []
    for (const port of [https, relay.port])
      for (const servername of ['rsa.test', 'other.test', undefined]) {
        const socket = connectTls(port, '127.0.0.1', { servername, rejectUnauthorized: false })
        await once(socket, 'secureConnect')
        served.push(socket.getPeerCertificate().subject.CN)
        socket.destroy()
      }
    front.setCertificates({ '*.safe.test': ca })
    assert.equal(served, Array(2).fill(['rsa.test', 'default', 'default']).flat())
  },
)

proxy('an instance may refuse a WebSocket', async () => {
  route(rule('*', [await serving((_, response) => response.writeHead(403).end('no'))]))
  const { status, text } = await ask(http, 'a/', {
    headers: { connection: 'upgrade', upgrade: 'websocket' },
  })
  assert.equal([status, text], [403, 'no'])
})

proxy('a challenge of ACME is answered only for the hosts that ask for a certificate', async () => {
  router.update({ ...table, secureHosts: [{ host: 'a.safe.test', isAcme: true }] }, 'print')
  assert.is((await ask(http, 'a.safe.test/.well-known/acme-challenge/token')).text, 'token.print')
  assert.is(seenIn(await ask(http, 'shop.test/.well-known/acme-challenge/token')).name, 'a')
})

proxy('the challenge of another ACME client goes to its own route', async () => {
  const path = '/.well-known/acme-challenge/theirs'
  const solver = {
    ...rule('c.test', [await serving((_, response) => response.end('solved'))]),
    path,
  }
  router.update(
    { ...table, rules: [solver], secureHosts: [{ host: 'c.test', isAcme: true }] },
    'print',
  )
  assert.is((await ask(http, `c.test${path}`)).text, 'solved')
  assert.is((await ask(http, 'c.test/.well-known/acme-challenge/ours')).text, 'ours.print')
})

proxy('a proxy that drains takes no connection, and finishes its requests', async () => {
  const held: ServerResponse[] = []
  route(rule('*', [await serving((_, response) => held.push(response))]))
  const answers = Promise.all([ask(http, 'a/'), askByHttp2(http, 'a/')])
  await until(() => held.length === 2, 'both have come', patienceMs)
  const drained = front.drain()
  assert.is(await failsWith(ask(http, 'a/')), 'ECONNREFUSED')
  for (const response of held) response.end('done')
  assert.equal(
    (await answers).map(({ text }) => text),
    ['done', 'done'],
  )
  await drained
})

// Idle connections to instances would keep this process for a while.
proxy.after(() => void setTimeout(() => process.exit(), 200).unref())

proxy.run()
