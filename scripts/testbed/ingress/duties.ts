/** What every proxy has to do with a routing table. The tests try the built-in one, and the trial the others. */
import { once } from 'node:events'
import { Client, credentials, type StatusObject } from '@grpc/grpc-js'
import * as assert from 'uvu/assert'
import { WebSocket } from 'ws'
import type { RoutingTable } from '../../../node/features/ingress/table/table.ts'
import { ask, askByHttp2, seenIn } from './clients.ts'
import { at, chat, grpcEcho, mirror, rule, target } from './instances.ts'

export interface Site {
  readonly http: number
  readonly https: number
  /** The key and the certificate of `*.safe.test`. */
  readonly ca: string
}

const longHost = `${'long.'.repeat(40)}test`

export async function tableOfDuties(): Promise<RoutingTable> {
  const [a, b, rpc] = await Promise.all([mirror('a'), mirror('b'), grpcEcho()])
  const rules = [
    rule('*.safe.test', [rpc], { path: '/test.Echo', protocol: 'http2', needsTls: true }),
    rule('*.safe.test', [a], { needsTls: true }),
    rule('*.shop.test', [b]),
    rule('api.shop.test', [a], { path: '/v1' }),
    rule('canary.test', [], { targets: [target([a], 0.8), target([b], 0.2)] }),
    rule('empty.test', []),
    rule(longHost, [b]),
    rule('half.test', [at(1), a]),
    rule('shop.test', [a], { path: '/api/x', isExact: true }),
    rule('shop.test', [b], { path: '/api', stripsPath: true, maxBodyBytes: 1000 }),
    rule('shop.test', [a]),
  ]
  const nodes = { here: { name: 'here', host: '127.0.0.1' } }
  return {
    self: 'here',
    nodes,
    rules,
    streams: [],
    secureHosts: [{ host: '*.safe.test', isAcme: false }],
  }
}

export async function chatThrough(
  client: Client,
  path = chat.path,
): Promise<{ heard: string[]; status: StatusObject }> {
  const call = client.makeBidiStreamRequest(path, chat.requestSerialize, chat.responseDeserialize)
  const heard: string[] = []
  // The second message is sent only when the first has come back, so a proxy that gathers them would hang.
  call.on('data', (message) =>
    heard.push(`${message}`) === 1 ? call.write(Buffer.from('two')) : call.end(),
  )
  call.on('error', () => undefined).write(Buffer.from('one'))
  const status = await new Promise<StatusObject>((resolve) => call.on('status', resolve))
  client.close()
  return { heard, status }
}

export const duties: { readonly [duty: string]: (site: Site) => Promise<void> } = {
  async 'a request goes where its host and path lead'({ http }) {
    const expected = {
      [longHost]: 'b /',
      ...{
        'shop.test/apis?q=1': 'a /apis?q=1',
        'SHOP.test:80/api/y?q=1': 'b /y?q=1',
        'shop.test/api': 'b /',
      },
      ...{
        'shop.test/api/x': 'a /api/x',
        'x.shop.test/': 'b /',
        'api.shop.test/v1/a%20b': 'a /v1/a%20b',
      },
    }
    for (const [url, reached] of Object.entries(expected)) {
      const seen = seenIn(await ask(http, url))
      assert.is(`${seen.name} ${seen.url}`, reached)
    }
    const refused = {
      'api.shop.test/v2': 404,
      'x.y.shop.test': 404,
      'other.test': 404,
      'empty.test': 503,
    }
    for (const [url, status] of Object.entries(refused))
      assert.is((await ask(http, url)).status, status, url)
  },

  async 'an instance is told who asks, whatever the client says'({ http }) {
    const lies = {
      'x-forwarded-for': '10.0.0.1',
      'x-forwarded-proto': 'https',
      'x-real-ip': '10.0.0.1',
      forwarded: 'for=10.0.0.1',
    }
    const answer = await ask(http, 'shop.test/api/y', { headers: lies })
    const { headers } = seenIn(answer)
    assert.equal(
      [
        'host',
        'x-forwarded-for',
        'x-forwarded-proto',
        'x-forwarded-prefix',
        'x-real-ip',
        'forwarded',
      ].map((name) => headers[name]),
      ['shop.test', '127.0.0.1', 'http', '/api', '127.0.0.1', undefined],
    )
    assert.equal(answer.headers['set-cookie'], ['a=1', 'b=2'])
  },

  async 'bodies arrive, up to the limit of their route'({ http }) {
    const post = (url: string, bytes: number) =>
      ask(http, url, { method: 'POST', body: Buffer.alloc(bytes) })
    assert.is(seenIn(await post('shop.test', 3_000_000)).bytes, 3_000_000)
    assert.is(seenIn(await post('shop.test/api', 1000)).bytes, 1000)
    assert.is((await post('shop.test/api', 1001)).status, 413)
  },

  async 'an instance that takes no connection fails no request'({ http }) {
    for (let i = 0; i < 8; i++) assert.is(seenIn(await ask(http, 'half.test')).name, 'a')
  },

  async 'a canary gets its share'({ http }) {
    let count = 0
    for (let i = 0; i < 309; i++)
      count += Number(seenIn(await ask(http, 'canary.test')).name === 'b')
    // 62 are expected. By chance it is outside once in a thousand million times.
    assert.ok(count > 20 && count < 110, `the canary got ${count} of 309`)
  },

  async 'a route with TLS speaks both versions of HTTP, and redirects the others'({
    http,
    https,
    ca,
  }) {
    for (const client of [ask, askByHttp2]) {
      const seen = seenIn(await client(https, 'a.safe.test/x', { ca, method: 'POST', body: 'abc' }))
      assert.equal([seen.headers['x-forwarded-proto'], seen.bytes], ['https', 3])
    }
    const { headers } = await ask(http, 'a.safe.test/x?y')
    assert.is(headers.location, `https://a.safe.test:${https}/x?y`)
  },

  async 'a WebSocket goes through'({ http }) {
    const socket = new WebSocket(`ws://127.0.0.1:${http}/`, { headers: { host: 'shop.test' } })
    await once(socket, 'open')
    socket.send(Buffer.alloc(300_000))
    assert.is((await once(socket, 'message'))[0].length, 300_000)
    socket.close(4000)
    assert.is((await once(socket, 'close'))[0], 4000)
  },

  async 'gRPC streams both ways, and keeps its trailers'({ https, ca }) {
    const names = {
      'grpc.ssl_target_name_override': 'a.safe.test',
      'grpc.default_authority': 'a.safe.test',
      'grpc.enable_http_proxy': 0,
    }
    const client = () =>
      new Client(`127.0.0.1:${https}`, credentials.createSsl(Buffer.from(ca)), names)
    const { heard, status } = await chatThrough(client())
    assert.equal(
      [heard, status.code, status.details, status.metadata.get('last-word')],
      [['one', 'two'], 5, 'nothing more', ['bye']],
    )
    assert.is((await chatThrough(client(), '/test.Echo/Unknown')).status.code, 12)
  },
}
