import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Connection,
  OpenRequests,
  parseConnections,
  untilAnswered,
} from '../../../../node/tasks/stopping/open-requests.ts'

const open = suite('open requests')

const idle: Connection = {
  port: 80,
  peer: '10.0.0.1:4000',
  received: 100,
  sent: 500,
  queued: 0,
  sinceReceived: 9000,
  sinceSent: 8990,
}
const isOpen = (change: Partial<Connection>, routed: number[] = []) =>
  new OpenRequests(routed).areAmong([{ ...idle, ...change }])

open('a connection has a request if the client has spoken last, or the answer is under way', () => {
  assert.ok(isOpen({ sent: 0, sinceSent: 9000 }))
  assert.ok(isOpen({ sinceReceived: 3000 }))
  assert.ok(isOpen({ sinceSent: 400 }))
  assert.ok(isOpen({ queued: 4096 }))
})

open('an idle connection has none, unless the ingress would have closed it', () => {
  assert.not(isOpen({}))
  assert.not(isOpen({ received: 0, sent: 0 }))
  assert.not(isOpen({ sinceReceived: 20, sinceSent: 15 }))
  assert.ok(isOpen({}, [80]))
})

open('a client that goes on asking is waited for only until its first answer', () => {
  const requests = new OpenRequests([])
  const asking = { ...idle, sinceReceived: 5, sinceSent: 10 }
  assert.ok(requests.areAmong([asking]))
  assert.ok(requests.areAmong([{ ...asking, received: 200 }]), 'an upload')
  assert.not(requests.areAmong([{ ...asking, received: 300, sent: 900 }]))
})

open('the counters are read from what ss prints', () => {
  const listed = `0      12     [::ffff:10.0.0.2]:80 [::ffff:10.0.0.1]:4000
\t cubic rto:204 bytes_sent:512 bytes_acked:500 bytes_received:100 segs_out:2 lastsnd:8990 lastrcv:9000 lastack:8
3      0      10.0.0.2:81 10.0.0.1:4001
\t cubic rto:204 bytes_received:3
`
  const counted = { received: 3, sent: 0, queued: 3, sinceReceived: 0, sinceSent: 0 }
  assert.equal(parseConnections(listed), [
    { ...idle, peer: '[::ffff:10.0.0.1]:4000', queued: 12 },
    { port: 81, peer: '10.0.0.1:4001', ...counted },
  ])
})

open('a request that is never answered holds a stop only until the limit', async () => {
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const client = connect(port, '127.0.0.1')
  client.write('a request')
  const [accepted] = await once(server, 'connection')
  await once(accepted, 'data')
  const begun = performance.now()
  await untilAnswered([{ namespace: 'self', ports: [port], routed: [] }], 400)
  if (process.platform === 'linux') assert.ok(performance.now() - begun >= 399)
  for (const socket of [client, accepted]) socket.destroy()
  server.close()
})

open.run()
