/** The ports at which the built-in proxy passes TCP and UDP on. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, createServer as createTcpServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Streams } from '../../../../node/features/ingress/proxy/streams.ts'
import type { RoutingTable } from '../../../../node/features/ingress/table/table.ts'
import { freePorts } from '../../../../scripts/cluster/ports.ts'
import { at, listening, target } from '../../../../scripts/testbed/ingress/instances.ts'

const ports = suite('ingress ports')
const [port] = (await freePorts(1)) as [number]
const table = {
  nodes: { here: { name: 'here', host: '127.0.0.1' } },
  rules: [],
  streams: [],
  secureHosts: [],
}

ports('TCP and UDP are passed on at a port while it has a route', async () => {
  const tcp = await listening(
    createTcpServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket)),
  )
  const [udp, client] = [createSocket('udp4').unref(), createSocket('udp4').unref()]
  udp.on('message', (packet, from) => udp.send(packet, from.port, from.address))
  await once(udp.bind(0, '127.0.0.1'), 'listening')
  const streams = new Streams('127.0.0.1')
  const all: RoutingTable['streams'] = [
    { protocol: 'tcp', port, targets: [target([at(1), tcp])] },
    { protocol: 'udp', port, targets: [target([at(udp.address().port)])] },
    { protocol: 'tcp', port: tcp.port, targets: [] },
  ]
  assert.match(
    (await streams.update({ ...table, streams: all })).join(),
    /^the port tcp \d+ of a route cannot be opened[^,]*$/,
  )
  assert.is(await text(connect(port, '127.0.0.1').end('hello')), 'hello')
  client.send('ping', port, '127.0.0.1')
  assert.is(`${(await once(client, 'message'))[0]}`, 'ping')
  await streams.update(table)
  const [error] = await once(connect(port, '127.0.0.1'), 'error')
  assert.is(error.code, 'ECONNREFUSED')
})

ports.run()
