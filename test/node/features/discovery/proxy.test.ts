/** The proxy between real sockets on the loopback, whose address takes the place of a service's. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Balancer } from '../../../../node/features/discovery/balancer.ts'
import { dial } from '../../../../node/features/discovery/dial.ts'
import { ServiceProxy } from '../../../../node/features/discovery/proxy.ts'
import type { Instance, NameTable } from '../../../../node/features/discovery/table.ts'
import { until } from '../../../../scripts/cluster/cluster.ts'

const proxying = suite('service proxy')
const host = '127.0.0.1'
const boundMs = 10_000
const nodes = { a: { name: 'a', host }, b: { name: 'b', host } }

async function listening(
  onClient: (client: Socket) => void,
  pauseOnConnect = false,
): Promise<Server & { port: number }> {
  const server = createServer({ allowHalfOpen: true, pauseOnConnect }, (client) => {
    client.on('error', () => undefined)
    onClient(client)
  })
  await once(server.listen(0, host), 'listening')
  return Object.assign(server, { port: (server.address() as AddressInfo).port })
}

/** A service with these instances. */
async function service(...instances: Instance[]) {
  const balancer = new Balancer()
  const proxy = new ServiceProxy(balancer)
  const door = await listening((client) => void proxy.accept(client), true)
  const ports = { [door.port]: instances }
  const services = [{ name: 'web', address: host, ports }]
  const update = (present: NameTable['nodes']) => {
    balancer.update({ services, nodes: present })
    proxy.endTo(({ node }) => !(node in present))
  }
  update(nodes)
  return { door, update, call: () => connect({ port: door.port, host, allowHalfOpen: true }) }
}

proxying('a client that ends its side first gets the whole answer', async () => {
  const back = await listening(async (client) => {
    const all = await buffer(client.iterator({ destroyOnReturn: false }))
    client.end(Buffer.concat([all, Buffer.from('!')]))
  })
  const { door, call } = await service({ node: 'a', host, port: back.port })
  const sent = Buffer.alloc(8 * 2 ** 20, 'starling')
  const client = call()
  client.end(sent)
  const received = await buffer(client)
  assert.is(received.length, sent.length + 1)
  assert.ok(received.subarray(0, -1).equals(sent))
  for (const server of [door, back]) server.close()
})

/** Sends pieces of all sizes, and ends its side. */
async function sendPieces(client: Socket, text: Buffer): Promise<void> {
  for (let from = 0, length = 1; from < text.length; from += length, length = (length * 3) % 5003)
    if (!client.write(text.subarray(from, from + length))) await once(client, 'drain')
  client.end()
}

proxying('what a client does not read yet stays as it is', async () => {
  const back = await listening((client) => client.pipe(client))
  const { door, call } = await service({ node: 'a', host, port: back.port })
  const talk = async (text: string, bytes: number, until?: Promise<unknown>) => {
    const sent = Buffer.alloc(bytes, text)
    const client = call()
    const isSent = sendPieces(client, sent)
    await until
    assert.ok((await buffer(client)).equals(sent), text)
    await isSent
  }
  const others = Promise.all(['a', 'b', 'c'].map((text) => talk(text, 2 ** 23)))
  // The system takes some megabytes, and the rest waits in the proxy while the others go on.
  await talk('slow', 2 ** 24, others)
  for (const server of [door, back]) server.close()
})

proxying('an instance that does not answer is passed over', async () => {
  const gone = await listening(() => undefined)
  gone.close()
  await once(gone, 'close')
  const back = await listening((client) => client.end('here'))
  const instances = [gone, back].map(({ port }) => ({ node: 'a', host, port }))
  const { door, call } = await service(...instances)
  for (let i = 0; i < 8; i++) {
    const client = call()
    assert.is(await text(client), 'here')
    client.destroy()
  }
  for (const server of [door, back]) server.close()
})

proxying('a client waits for an instance that does not listen yet', async () => {
  const later = await listening(() => undefined)
  const { port } = later
  later.close()
  await once(later, 'close')
  const { door, call } = await service({ node: 'a', host, port })
  const client = call()
  await once(door, 'connection')
  const back = createServer((socket) => socket.end('here')).listen(port, host)
  assert.is(await text(client), 'here')
  client.destroy()
  for (const server of [door, back]) server.close()
})

proxying('an instance that has answered is not given up by a process that was busy', async () => {
  const back = await listening((client) => client.end())
  const dialled = dial({ host, port: back.port })
  // Node.js connects in the next tick. Then others have the processor for longer than an instance has to answer.
  process.nextTick(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1100))
  const socket = await dialled
  assert.ok(socket)
  socket.destroy()
  back.close()
})

proxying('without any instance the connection is refused', async () => {
  const { door, call } = await service()
  const [error] = await once(call(), 'error').catch((thrown) => [thrown])
  assert.is(error.code, 'ECONNRESET')
  door.close()
})

proxying('connections are spread, and those to a dead node end', async () => {
  const held = { a: 0, b: 0 }
  const backs = await Promise.all(
    (['a', 'b'] as const).map((node) =>
      listening((client) => {
        held[node]++
        client.once('close', () => held[node]--)
        client.resume().once('end', () => client.end())
      }),
    ),
  )
  const instances = backs.map(({ port }, i) => ({ node: i === 0 ? 'a' : 'b', host, port }))
  const { door, call, update } = await service(...instances)
  const clients: Socket[] = []
  for (let i = 1; i <= 6; i++) {
    clients.push(call().on('error', () => undefined))
    await until(() => held.a + held.b === i, `${i} are connected`, boundMs)
  }
  assert.equal(held, { a: 3, b: 3 })
  update({ a: nodes.a })
  await until(() => held.b === 0, 'those to b have ended', boundMs)
  await until(
    () => clients.filter(({ destroyed }) => destroyed).length >= 3,
    'their clients know',
    boundMs,
  )
  assert.is(held.a, 3)
  assert.is(clients.filter(({ destroyed }) => !destroyed).length, 3)
  for (const client of clients) client.destroy()
  await until(() => held.a === 0, 'all have ended', boundMs)
  for (const server of [door, ...backs]) server.close()
})

proxying.run()
