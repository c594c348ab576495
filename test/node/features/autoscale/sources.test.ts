/** Queues and queries, asked of real servers. `scripts/trial.ts autoscale` has a real Redis and Prometheus. */
import { createServer } from 'node:http'
import { createServer as createTcpServer } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readSource } from '../../../../node/features/autoscale/sources.ts'
import type { ServiceView } from '../../../../protocol/contract/service.ts'
import type { Source } from '../../../../protocol/records/job/autoscale.ts'
import { listening } from '../../../../scripts/testbed/ingress/instances.ts'

const sources = suite('node/features/autoscale/sources')

const vector = (...values: string[]) => ({
  data: { resultType: 'vector', result: values.map((value) => ({ value: [1, value] })) },
})
const answers: { [path: string]: unknown } = {
  '/length': 7,
  '/json': { queues: [{ messages: 12 }], private: 'hidden' },
  '/api/v1/query?query=sum%28lag%29': vector('2.5'),
  '/api/v1/query?query=none': vector(),
  '/api/v1/query?query=part': { ...vector('1'), warnings: ['a store is down'] },
  '/api/v1/query?query=-1': vector('-1'),
  '/api/v1/query?query=lag': vector('1', '2'),
  '/api/v1/query?query=0%2F0': vector('NaN'),
  '/api/v1/query?query=3': { data: { resultType: 'scalar', result: [1, '3'] } },
}
const http = await listening(
  createServer(({ url = '', headers }, response) => {
    if (url === '/guarded')
      answers[url] = headers.authorization === 'Basic bWU6c2VzYW1l' ? 1 : undefined
    if (url === '/moved') response.writeHead(302, { location: '/length' }).end()
    else
      response.writeHead(answers[url] === undefined ? 404 : 200).end(JSON.stringify(answers[url]))
  }),
)
const redis = await listening(
  createTcpServer((socket) =>
    socket
      .on('error', () => undefined)
      .once('data', (asked) => {
        const expected =
          '*2\r\n$4\r\nAUTH\r\n$6\r\nsesame\r\n*2\r\n$4\r\nLLEN\r\n$7\r\nbüro\r\n\r\n'
        socket.write(String(asked) === expected ? '+OK\r\n:42\r\n' : '-NOAUTH say hidden\r\n')
      }),
  ),
)

const services: { [name: string]: object[] } = {
  web: [{ ...http, healthy: true, portName: 'http' }],
  both: [
    { ...http, healthy: true, portName: 'http' },
    { ...redis, healthy: true, portName: 'redis' },
  ],
  ill: [{ ...http, healthy: false, portName: 'http' }],
}
const around = {
  view: {
    service: (name: string) => services[name] && ({ endpoints: services[name] } as ServiceView),
  },
  secret: () => 'sesame',
}
const password = { secret: 'key' }

const cases: [object, number | RegExp][] = [
  [{ path: '/length' }, 7],
  [{ path: '/length', service: undefined, url: `http://127.0.0.1:${http.port}/` }, 7],
  [{ path: '/json', field: 'queues.0.messages' }, 12],
  [{ path: '/json', field: 'length' }, /has no field length$/],
  [{ path: '/json', field: 'private' }, /^web: the response is not a number$/],
  [{ path: '/guarded', user: 'me', password }, 1],
  [{ path: '/moved' }, /status 302/],
  [{ path: '/length', service: 'ill' }, /no healthy instance/],
  [{ path: '/length', service: 'both' }, /several ports/],
  [{ promql: 'sum(lag)' }, 2.5],
  [{ promql: 'none' }, /no series: add `or vector/],
  [{ promql: 'part' }, /may be incomplete/],
  [{ promql: '-1' }, /below 0/],
  [{ promql: '3' }, 3],
  [{ promql: 'lag' }, /2 series/],
  [{ promql: '0/0' }, /not a number/],
  [{ list: 'büro\r\n', service: 'both', port: 'redis', password }, 42],
  [{ list: 'orders', service: 'both', port: 'redis' }, /the error NOAUTH$/],
]

for (const [given, expected] of cases)
  sources(JSON.stringify(given), async () => {
    const source = { target: 1, service: 'web', ...given } as Source
    const read = await readSource(source, around).catch((error: Error) => error.message)
    if (typeof expected === 'number') assert.is(read, expected)
    else assert.match(String(read), expected)
  })

sources.run()
