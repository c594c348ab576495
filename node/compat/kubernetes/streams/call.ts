/** What the streams of a pod have in common: the request, and how it becomes a connection. */
import type { Duplex } from 'node:stream'
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { WebSocket } from 'ws'
import type { TaskStatus } from '../../../../protocol/records/allocation.ts'
import type { Backend } from '../../../api/backend.ts'
import { admitSession } from '../../../api/exec/talk.ts'
import { acceptWebSocket, offeredProtocols } from '../../../http/upgrade.ts'
import type { TaskRef } from '../../../tasks/runtime/runtime.ts'
import { badRequest } from '../schema/status-error.ts'

/** A request for a container of a pod that this node runs. */
export interface ContainerCall {
  readonly backend: Backend
  readonly request: FastifyRequest
  readonly reply: FastifyReply
  readonly query: URLSearchParams
  readonly ref: TaskRef
  /** Messages name the container with this, as in `container "web" in pod "web-0"`. */
  readonly title: string
}

/** Returns undefined once the pod is gone. */
export function taskOf({ backend, ref }: ContainerCall): TaskStatus | undefined {
  const { tasks = [] } = backend.view().allocation(ref.allocation)?.body ?? {}
  return tasks.find(({ name }) => name === ref.task)
}

/** As in Kubernetes, all is true but `false` and `0`. Python sends `False`. */
export function isSet(query: URLSearchParams, name: string): boolean {
  return !/^(false|0)$/i.test(query.get(name) ?? 'false')
}

export interface Protocols {
  /** The subprotocols of a WebSocket, the best first. */
  readonly webSocket: readonly string[]
  readonly spdy: string
  onWebSocket(socket: WebSocket): void
  onSpdy(connection: Duplex): void
}

/** Switches to a protocol that the client offers. Throws a 400 if there is none. */
export async function upgrade(
  { request, reply }: ContainerCall,
  protocols: Protocols,
): Promise<FastifyReply> {
  const { headers, socket } = request.raw
  const chosen = protocols.webSocket.find((each) => offeredProtocols(request).includes(each))
  const offered = String(headers['x-stream-protocol-version']).split(/, */)
  const isSpdy = headers.upgrade?.toUpperCase() === 'SPDY/3.1' && offered.includes(protocols.spdy)
  if (chosen === undefined && !isSpdy)
    throw badRequest(
      `Upgrade request required: ask for a WebSocket with ${protocols.webSocket.filter(Boolean).join(' or ')}, ` +
        `or for SPDY/3.1 with ${protocols.spdy}`,
    )
  admitSession(socket)
  socket.setNoDelay?.()
  if (chosen !== undefined) return acceptWebSocket(request, reply, chosen, protocols.onWebSocket)
  reply.hijack()
  socket.write(
    'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n' +
      `X-Stream-Protocol-Version: ${protocols.spdy}\r\n\r\n`,
  )
  protocols.onSpdy(socket)
  return reply
}
