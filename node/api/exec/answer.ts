/** A command or a shell beside a running task of this node, with a client that talks with it over a WebSocket. */
import type { FastifyReply } from 'fastify'
import { channelProtocol } from '../../http/channels.ts'
import type { ParametersOf } from '../../http/parameter.ts'
import type { Call } from '../../http/route.ts'
import { acceptWebSocket, requireWebSocket } from '../../http/upgrade.ts'
import type { TaskRef } from '../../tasks/runtime/runtime.ts'
import type { Backend } from '../backend.ts'
import { admitSession, serve, talkOver } from './talk.ts'

export interface ExecQuery {
  readonly command: readonly string[] | undefined
  readonly tty: boolean | undefined
}

/** The best shell that there is. */
const shell = ['/bin/sh', '-c', 'command -v bash >/dev/null && exec bash; exec sh']

/** Accepts the WebSocket, runs the command, and tells the client how that has ended. */
export function answerExec(
  backend: Backend,
  ref: TaskRef,
  { command = shell, tty = false }: ExecQuery,
  { request, reply }: Pick<Call<ParametersOf>, 'request' | 'reply'>,
): Promise<FastifyReply> {
  requireWebSocket(request, channelProtocol)
  admitSession(request.raw.socket)
  return acceptWebSocket(request, reply, channelProtocol, (socket) => {
    void serve(talkOver(socket, tty), (client) => backend.converse(ref, { ...client, command }))
  })
}
