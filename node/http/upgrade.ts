/**
 * Answers requests for a WebSocket, or for the SPDY of kubectl, with the same routes as all others, so that tokens,
 * parameters and refusals are the same, too. A route that takes a WebSocket calls `acceptWebSocket`.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { WebSocket } from 'ws'
import { http } from '../base/http.ts'
import { httpLimits } from '../base/limits.ts'
import { RequestProblem } from './problem.ts'

/** After this silence the system asks whether the machine of the client is still there. */
const keepAliveMs = 15_000
/** A client answers the end of a WebSocket when it has read all, and a person may read the last pages for long. */
const closeTimeoutMs = 3_600_000

/** Some HTTP clients offer HTTP/2 with each request. They get their answer as if they had not. */
export function wantsUpgrade({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  return /^(websocket|spdy\/3\.1)$/i.test(headers.upgrade ?? '')
}

export function routeUpgrades(app: FastifyInstance): void {
  app.server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    socket.on('error', () => socket.destroy())
    if (head.length > 0) socket.unshift(head)
    if (socket instanceof Socket) socket.setKeepAlive(true, keepAliveMs)
    const response = new http.ServerResponse(request)
    // The server has let go of the connection, so it would read no second request.
    response.setHeader('connection', 'close')
    response.assignSocket(socket as Parameters<ServerResponse['assignSocket']>[0])
    // A connection that nobody reads would never notice that its client has closed it.
    response.once('finish', () => socket.resume().end())
    app.routing(request, response)
  })
}

/** Makes the request a WebSocket that speaks this protocol, which the client has offered. */
export async function acceptWebSocket(
  request: FastifyRequest,
  reply: FastifyReply,
  protocol: string,
  onOpen: (socket: WebSocket) => void,
): Promise<FastifyReply> {
  // Most agents never get a WebSocket, so they do not load the library.
  const { WebSocketServer } = await import('ws')
  const options = {
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: httpLimits.webSocketMessageBytes,
    // The types do not know it yet.
    closeTimeout: closeTimeoutMs,
    handleProtocols: () => protocol,
  }
  reply.hijack()
  new WebSocketServer(options).handleUpgrade(
    request.raw,
    request.raw.socket,
    Buffer.alloc(0),
    onOpen,
  )
  return reply
}

/** What the client would speak over a WebSocket: `['']` if it names nothing, and `[]` if it wants no WebSocket. */
export function offeredProtocols({ headers }: FastifyRequest): string[] {
  const offered = headers['sec-websocket-protocol']?.split(',').map((each) => each.trim()) ?? ['']
  return headers.upgrade?.toLowerCase() === 'websocket' ? offered : []
}

export function requireWebSocket(request: FastifyRequest, protocol: string): void {
  if (offeredProtocols(request).includes(protocol)) return
  throw new RequestProblem(
    'upgrade-required',
    `ask for a WebSocket with the protocol ${protocol}`,
    {
      headers: { upgrade: 'websocket', 'sec-websocket-protocol': protocol },
    },
  )
}
