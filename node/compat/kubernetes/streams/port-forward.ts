/**
 * `port-forward` in its three forms. kubectl opens two streams of SPDY for each connection, since 1.31 inside a
 * WebSocket. The libraries for Python and JavaScript open a WebSocket for each, with two channels for each port.
 */

import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { finished } from 'node:stream/promises'
import type { FastifyReply } from 'fastify'
import { createWebSocketStream, type WebSocket } from 'ws'
import { connectToTask, isPort } from '../../../api/exec/connect.ts'
import { watchClient } from '../../../api/exec/talk.ts'
import { sendData } from '../../../http/channels.ts'
import { offeredProtocols } from '../../../http/upgrade.ts'
import { badRequest } from '../schema/status-error.ts'
import { type ContainerCall, upgrade } from './call.ts'
import { SpdyServer } from './spdy.ts'

const spdy = 'portforward.k8s.io'
const tunnel = `SPDY/3.1+${spdy}`
/** A channel is one byte, so the protocol could have 127. */
const portsLimit = 32

type Connect = (port: number) => Promise<Socket>

export function portForward(call: ContainerCall): Promise<FastifyReply> {
  const offered = offeredProtocols(call.request)
  const ports = offered.length === 0 || offered.includes(tunnel) ? [] : portsIn(call.query)
  const connect = (port: number) => connectToTask(call.backend, call.ref, port)
  return upgrade(call, {
    // kr8s names no protocol, and means the one with channels.
    webSocket: [tunnel, 'v4.channel.k8s.io', ''],
    spdy,
    onSpdy: (connection) => forwardStreams(connection, connect),
    onWebSocket(socket) {
      if (socket.protocol !== tunnel) return void forwardChannels(socket, ports, connect)
      const connection = createWebSocketStream(socket)
      socket.once('close', () => connection.destroy())
      forwardStreams(connection, connect)
    },
  })
}

function portsIn(query: URLSearchParams): number[] {
  const ports = query.getAll('ports').join().split(',').map(Number)
  if (ports.every(isPort) && ports.length <= portsLimit) return ports
  throw badRequest(`ports must name 1 to ${portsLimit} ports, such as ports=80,443`)
}

/**
 * Passes bytes both ways until the pod has said all. Resolves with a message for the client if there is no connection.
 * One that breaks later is not told of, because kubectl would then end all the others.
 */
async function forward(data: Duplex, port: number, connect: Connect): Promise<string | undefined> {
  const socket = await connect(port).catch((error: NodeJS.ErrnoException) => error)
  if (socket instanceof Error) {
    data.resume().end()
    return `error forwarding port ${port} to the pod: ${socket.message || socket.code}`
  }
  const cut = () => socket.destroy()
  if (data.destroyed) cut()
  // After an orderly end, the socket may still have to write the last bytes.
  data.once('close', () => (data.readableEnded && socket.readableEnded) || cut()).pipe(socket)
  socket.on('error', cut).pipe(data, { end: false })
  await finished(socket, { writable: false }).catch(() => undefined)
  // What the client still sends to a pod that has gone must not hold up its other connections.
  if (socket.destroyed) data.resume()
  else socket.once('close', () => data.resume())
  data.end()
  return undefined
}

/** The stream for errors comes first, and the one for data names the same request. */
export function forwardStreams(connection: Duplex, connect: Connect): void {
  const waiting = new Map<string | undefined, Duplex>()
  new SpdyServer(connection, async (stream, headers) => {
    const request = headers.get('requestid')
    if (headers.get('streamtype') === 'error') {
      waiting.set(request, stream.resume())
      return void stream.once('close', () => waiting.delete(request))
    }
    const errors = waiting.get(request)
    if (errors === undefined) return void stream.destroy()
    errors.end(await forward(stream, Number(headers.get('port')), connect))
  })
}

/** The data of port i go through channel 2i, and its errors through 2i + 1. Each begins with the number of the port. */
async function forwardChannels(socket: WebSocket, ports: readonly number[], connect: Connect) {
  const send = (channel: number, bytes: Uint8Array, done?: () => void) =>
    void sendData(socket, channel, bytes)
      .catch(() => undefined)
      .then(done)
  const streams = ports.map((port, i) => {
    for (const channel of [2 * i, 2 * i + 1]) send(channel, Buffer.of(port, port >> 8))
    return new Duplex({
      read: () => socket.resume(),
      write: (bytes, _, done) => send(2 * i, bytes, done),
    }).on('error', () => undefined)
  })
  socket.on('message', (message: Buffer) => {
    const stream = streams[message[0]! / 2]
    if (message.length > 1 && stream?.push(message.subarray(1)) === false) socket.pause()
  })
  watchClient(socket).addEventListener('abort', () => {
    for (const stream of streams) stream.destroy()
  })
  await Promise.all(
    streams.map(async (stream, i) => {
      const failure = await forward(stream, ports[i]!, connect)
      if (failure !== undefined) send(2 * i + 1, Buffer.from(failure))
      await finished(stream, { readable: false }).catch(() => undefined)
    }),
  )
  socket.close(1000)
}
