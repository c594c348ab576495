import { once } from 'node:events'
import { connect } from 'node:net'
import { fastify } from 'fastify'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { httpLimits } from '../../../node/base/limits.ts'
import { limitConnections } from '../../../node/http/connection-limit.ts'
import { answerProblem } from '../../../node/http/error-response.ts'
import { until } from '../../../scripts/cluster/wait.ts'

const test = suite('node/http/connection-limit')

test('a client above the limit gets Retry-After, and is served once another has left', async () => {
  const app = fastify({ keepAliveTimeout: 600_000, forceCloseConnections: true })
  limitConnections(app)
  app.setErrorHandler((error, request, reply) => answerProblem(error, request, reply))
  app.get('/', () => 'ok')
  const { port } = new URL(await app.listen({ host: '127.0.0.1', port: 0 }))
  const sockets = []
  const open = () => sockets[sockets.push(connect(Number(port), '127.0.0.1')) - 1]
  const ask = async (socket) => {
    socket.write('GET / HTTP/1.1\r\nhost: localhost\r\n\r\n')
    return String(await once(socket, 'data'))
  }
  try {
    for (let i = 0; i < httpLimits.connections; i++) assert.match(await ask(open()), '200 OK')
    const refusal = await ask(open())
    for (const part of [' 503 ', /retry-after: \d/, 'connection: close'])
      assert.match(refusal, part)
    assert.match(await ask(sockets[1]), '200 OK')
    sockets[0].destroy()
    await until(async () => (await ask(open())).includes('200 OK'), 'a new client is served')
  } finally {
    for (const socket of sockets) socket.destroy()
    await app.close()
  }
})

test.run()
