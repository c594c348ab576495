/** The frames of SPDY, and connections that are forwarded through them. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { type Duplex, duplexPair } from 'node:stream'
import { text } from 'node:stream/consumers'
import { constants, createDeflate, deflateSync } from 'node:zlib'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { connectTo } from '../../../../node/base/connect.ts'
import { forwardStreams } from '../../../../node/compat/kubernetes/streams/port-forward.ts'
import { SpdyServer } from '../../../../node/compat/kubernetes/streams/spdy.ts'
import { dictionary } from '../../../../node/compat/kubernetes/streams/spdy-headers.ts'

const spdy = suite('SPDY')

const word = (value: number) => Buffer.from(value.toString(16).padStart(8, '0'), 'hex')
const frame = (first: number, flags: number, body: Buffer) =>
  Buffer.concat([word(first), word(flags * 0x1000000 + body.length), body])
const last = (id: number, content: string) => frame(id, 1, Buffer.from(content))

/** Makes the frames that open streams, with one compressor for all, as clients do. */
function opener() {
  const deflate = createDeflate({ dictionary })
  return async (id: number, headers: { [name: string]: string }) => {
    const texts = Object.entries(headers).flat()
    const parts = texts.flatMap((each) => [word(each.length), Buffer.from(each)])
    const block: Buffer[] = []
    deflate.removeAllListeners('data').on('data', (bytes) => block.push(bytes))
    deflate.write(Buffer.concat([word(texts.length / 2), ...parts]))
    await new Promise<void>((resolve) => deflate.flush(constants.Z_SYNC_FLUSH, resolve))
    return frame(0x80030001, 0, Buffer.concat([word(id), Buffer.alloc(6), ...block]))
  }
}

/** What the server sends through each stream, until it has ended so many of them. */
async function received(client: Duplex, streams: number) {
  const said: { [id: number]: string } = {}
  let [rest, ended] = [Buffer.alloc(0), 0]
  for await (const chunk of client) {
    rest = Buffer.concat([rest, chunk])
    while (rest.length >= 8 && rest.length >= 8 + rest.readUIntBE(5, 3)) {
      const [id, end] = [rest.readInt32BE(0), 8 + rest.readUIntBE(5, 3)]
      if (id > 0) said[id] = (said[id] ?? '') + rest.subarray(8, end)
      if (id > 0 && rest[4] === 1 && ++ended === streams) return said
      rest = rest.subarray(end)
    }
  }
  return said
}

spdy('the dictionary has the checksum that the specification gives', () => {
  assert.is(deflateSync('', { dictionary }).readUInt32BE(2), 0xe3c6a7c2)
})

spdy('frames may arrive byte by byte, and headers may refer to earlier ones', async () => {
  const [client, server] = duplexPair()
  new SpdyServer(server, async (stream, headers) =>
    stream.end(
      `${headers.get('streamtype')}: ${await text(stream.iterator({ destroyOnReturn: false }))}`,
    ),
  )
  const open = opener()
  const opening = [await open(1, { streamType: 'stdin' }), await open(3, { streamType: 'stdin2' })]
  for (const byte of Buffer.concat([...opening, last(3, 'b'), last(1, 'a')]))
    client.write(Buffer.of(byte))
  assert.equal(await received(client, 2), { 1: 'stdin: a', 3: 'stdin2: b' })
})

spdy('a huge frame, or headers that inflate without bound, end the connection', async () => {
  const bomb = await opener()(1, { a: 'x'.repeat(100_000) })
  for (const bytes of [Buffer.concat([word(1), word(0xffffff)]), bomb]) {
    const [client, server] = duplexPair()
    new SpdyServer(server, () => assert.unreachable())
    client.write(bytes)
    await new Promise((resolve) => server.once('close', resolve))
  }
})

spdy('a client that goes without a word takes its streams with it', async () => {
  const [client, server] = duplexPair()
  const opened: Duplex[] = []
  new SpdyServer(server, (stream) => opened.push(stream))
  client.resume().end(await opener()(1, { streamType: 'stdin' }))
  await once(server, 'end')
  await new Promise(setImmediate)
  assert.equal([server.destroyed, opened.map(({ destroyed }) => destroyed)], [true, [true]])
})

spdy(
  'a connection is answered after the end of its request, and a closed port is told',
  async () => {
    const pod = createServer({ allowHalfOpen: true }, (socket) =>
      socket.on('data', (bytes) => socket.once('end', () => socket.end(`got ${bytes}`))),
    )
    await once(pod.listen(0, '127.0.0.1'), 'listening')
    const [client, server] = duplexPair()
    forwardStreams(server, (port) => connectTo('127.0.0.1', port))
    const open = opener()
    for (const [i, port] of [(pod.address() as AddressInfo).port, 1].entries()) {
      const headers = { requestID: `${i}`, port: `${port}` }
      client.write(await open(4 * i + 1, { streamType: 'error', ...headers }))
      client.write(await open(4 * i + 3, { streamType: 'data', ...headers }))
      client.write(last(4 * i + 3, 'it'))
    }
    const said = await received(client, 4)
    server.destroy()
    pod.close()
    assert.equal([said[1], said[3], said[7]], ['', 'got it', ''])
    assert.match(said[5]!, /error forwarding port 1 to the pod: .*ECONNREFUSED/)
  },
)

spdy.run()
