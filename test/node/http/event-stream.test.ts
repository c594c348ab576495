import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { fastify } from 'fastify'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { httpLimits } from '../../../node/base/limits.ts'
import {
  beginEvents,
  EventClients,
  type EventClientsOptions,
  isOpen,
  push,
} from '../../../node/http/event-stream.ts'

const streams = suite('event streams')

async function serve(options: EventClientsOptions) {
  const clients = new EventClients<{ response: ServerResponse }>(options)
  const app = fastify({ forceCloseConnections: true })
  app.get('/', (_, reply) => {
    clients.add({ response: reply.raw })
    beginEvents(reply)
    return reply
  })
  const { port } = new URL(await app.listen({ host: '127.0.0.1', port: 0 }))
  const subscribe = async () => {
    const socket = connect(Number(port), '127.0.0.1').on('error', () => {})
    socket.write('GET / HTTP/1.1\r\nhost: a\r\n\r\n')
    await once(socket, 'readable')
    return { socket, response: clients.all.at(-1)!.response }
  }
  return { clients, subscribe, close: () => app.close() }
}

streams('the source runs from the first client until the last has left', async () => {
  const calls: string[] = []
  const start = () => {
    calls.push('start')
    return () => calls.push('stop')
  }
  const { clients, subscribe, close } = await serve({ start })
  try {
    const first = await subscribe()
    const second = await subscribe()
    first.socket.destroy()
    await once(first.response, 'close')
    assert.equal(calls, ['start'])
    second.socket.destroy()
    await once(second.response, 'close')
    assert.equal(calls, ['start', 'stop'])

    // This client has gone before it is added.
    clients.add({ response: first.response })
    await Promise.resolve()
    assert.is(clients.all.length, 0)
    assert.equal(calls, ['start', 'stop', 'start', 'stop'])
  } finally {
    await close()
  }
})

streams('an idle client gets the keep-alive comment', async () => {
  const { subscribe, close } = await serve({ keepAliveText: ':idle\n', keepAliveMs: 1 })
  try {
    const { socket } = await subscribe()
    let text = ''
    for await (const chunk of socket) {
      text += chunk
      if (text.includes(':idle\n')) break
    }
    assert.match(text, /content-type: text\/event-stream.*:idle\n/s)
  } finally {
    await close()
  }
})

streams('a client that is too far behind is disconnected, and the others stay', async () => {
  const { clients, subscribe, close } = await serve({})
  try {
    const slow = await subscribe()
    const other = await subscribe()
    const chunk = 'a'.repeat(64 * 1024)
    for (let i = 0; i < 1024 && isOpen(slow.response); i++) {
      assert.ok(slow.response.writableLength <= httpLimits.eventClientBytes + 3 * chunk.length)
      push(slow.response, chunk)
    }
    assert.not.ok(isOpen(slow.response))
    await once(slow.response, 'close')
    assert.is(clients.all.length, 1)
    assert.ok(isOpen(other.response))
    slow.socket.destroy()
    other.socket.destroy()
  } finally {
    await close()
  }
})

streams('a fast client gets a replay that is larger than the limit, and what follows', async () => {
  const { subscribe, close } = await serve({})
  try {
    const { socket, response } = await subscribe()
    push(response, 'a'.repeat(4 * httpLimits.eventClientBytes))
    push(response, 'the next event')
    assert.ok(isOpen(response))
    response.end()
    let text = ''
    for await (const chunk of socket) {
      text += chunk
      if (text.includes('the next event')) break
    }
    assert.match(text, 'the next event')
  } finally {
    await close()
  }
})

streams.run()
