import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer } from 'node:net'
import { Server, ServerCredentials, type ServerUnaryCall, type sendUnaryData } from '@grpc/grpc-js'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkGrpc } from '../../../../node/tasks/runtime/grpc-check.ts'

const test = suite('grpc checks')

const host = '127.0.0.1'
/** The numbers of the standard, by the service that is asked about. */
const states: { [service: string]: number } = {
  '': 1,
  [`shop.${'x'.repeat(200)}`]: 1,
  'shop.Cart': 2,
  odd: 0,
}

interface Request {
  readonly service: string
}

/** A server of the usual library. The messages are read and written by hand, as they have one field each. */
async function withGrpcServer(body: (port: number) => Promise<void>): Promise<void> {
  const server = new Server()
  const check = {
    path: '/grpc.health.v1.Health/Check',
    requestStream: false,
    responseStream: false,
    requestDeserialize: (bytes: Buffer) => ({
      service: bytes.subarray(bytes.length < 130 ? 2 : 3).toString(),
    }),
    requestSerialize: ({ service }: Request) => Buffer.from(service),
    responseSerialize: (state: number) => Buffer.from(state === 0 ? [] : [8, state]),
    responseDeserialize: (bytes: Buffer) => bytes[1] ?? 0,
  }
  server.addService(
    { check },
    {
      check(
        { request: { service } }: ServerUnaryCall<Request, number>,
        answer: sendUnaryData<number>,
      ) {
        const state = states[service]
        if (state === undefined) answer({ code: 5, details: `no service ${service}` })
        else answer(null, state)
      },
    },
  )
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync(`${host}:0`, ServerCredentials.createInsecure(), (error, bound) =>
      error ? reject(error) : resolve(bound),
    ),
  )
  try {
    await body(port)
  } finally {
    server.forceShutdown()
  }
}

test('says what the health service answers', () =>
  withGrpcServer(async (port) => {
    const table: [service: string, passing: boolean, output: string][] = [
      ['', true, 'SERVING'],
      [`shop.${'x'.repeat(200)}`, true, 'SERVING'],
      ['shop.Cart', false, 'NOT_SERVING'],
      ['odd', false, 'UNKNOWN'],
      ['nowhere', false, 'gRPC status 5: no service nowhere'],
    ]
    for (const [service, passing, output] of table)
      assert.equal(await checkGrpc(service, { host, port }, 60_000), { passing, output })
  }))

test('fails where nobody, or somebody else, listens', async () => {
  const closed = await portOf(createServer(), async (port) => port)
  const nobody = await checkGrpc('', { host, port: closed }, 60_000)
  assert.match(nobody.output, /ECONNREFUSED/)
  const silent = await portOf(createServer(), (port) => checkGrpc('', { host, port }, 200))
  assert.equal(silent, { passing: false, output: 'no answer within 200 ms' })
  const http1 = createHttpServer((_, response) => response.end('hello'))
  const other = await portOf(http1, (port) => checkGrpc('', { host, port }, 60_000))
  assert.is(other.passing, false)
})

async function portOf<T>(
  server: ReturnType<typeof createServer>,
  use: (port: number) => Promise<T>,
): Promise<T> {
  await new Promise<void>((resolve) => server.listen(0, host, resolve))
  try {
    return await use((server.address() as AddressInfo).port)
  } finally {
    server.close()
  }
}

test.run()
