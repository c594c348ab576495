/** A request that arrives while the API closes gets a problem with a code, so the client knows that nothing changed. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { startApi } from './fixture.ts'

test('a request on an open connection is refused with the code leaving', async () => {
  const api = await startApi(['n1'])
  const { port, host } = new URL(api.url)
  const socket = connect(Number(port), '127.0.0.1')
  // The second request has begun, so the connection is not idle.
  socket.write(`GET /healthz HTTP/1.1\r\nHost: ${host}\r\n\r\nDELETE /v1/variables/x HTTP/1.1\r\n`)
  await once(socket, 'readable')
  const closed = api.close()
  socket.write(`Host: ${host}\r\n\r\n`)
  assert.match(await text(socket), /HTTP\/1.1 503 .*"code":"leaving"/s)
  await closed
})

test.run()
