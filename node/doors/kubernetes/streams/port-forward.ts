/**
 * `port-forward` in its three forms. kubectl opens two streams of SPDY for each connection, since 1.31 inside a
 * WebSocket. The libraries for Python and JavaScript open a WebSocket for each, with two channels for each port.
 */
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { finished } from 'node:stream/promises'
import type { FastifyReply } from 'fastify'
import { createWebSocketStream, type WebSocket } from 'ws'
import { watchClient } from '../../../api/exec/talk.ts'
import { connectTo, firstConnection } from '../../../base/connect.ts'
import { offeredProtocols } from '../../../http/upgrade.ts'
import { badRequest } from '../schema/status-error.ts'
import { type ContainerCall, taskOf, upgrade } from './call.ts'
import { SpdyServer } from './spdy.ts'

const spdy = 'portforward.k8s.io'
const tunnel = `SPDY/3.1+${spdy}`
/** A channel is one byte, so the protocol could have 127. */
const portsLimit = 32

type Connect = (port: number) => Promise<Socket>

export function portForward(call: ContainerCall): FastifyReply {
  const offered = offeredProtocols(call.request)
  const ports = offered.length === 0 || offered.includes(tunnel) ? [] : portsIn(call.query)
  const connect = (port: number) => connectToPod(call, port)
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

function isPort(port: number): boolean {
  return Number.isInteger(port) && port > 0 && port < 65_536
}

function portsIn(query: URLSearchParams): number[] {
  const ports = query.getAll('ports').join().split(',').map(Number)
  if (ports.every(isPort) && ports.length <= portsLimit) return ports
  throw badRequest(`ports must name 1 to ${portsLimit} ports, such as ports=80,443`)
}

/** The containers of a pod share their network, so any that runs will do. A process has that of its machine. */
async function connectToPod(call: ContainerCall, port: number): Promise<Socket> {
  if (!isPort(port)) throw new Error('this is no port')
  const { backend, ref } = call
  const view = backend.view()
  const own = taskOf(call)
  const all = view.allocation(ref.allocation)?.body.tasks ?? []
  const task = [own, ...all].find((each) => each?.state === 'running')
  if (task === undefined) throw new Error('the pod is not running')
  if (task.containerId !== null)
    return await backend.engine!.connect({ ...ref, task: task.name }, port)
  const hosts = ['localhost', view.node(view.self)!.body!.host]
  return await firstConnection(hosts.map((host) => () => connectTo(host, port)))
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
    socket.send(Buffer.concat([Buffer.of(channel), bytes]), () => done?.())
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
