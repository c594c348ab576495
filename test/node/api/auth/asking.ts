/** Shows the gate a request from any address, which a socket of this machine could not. */
import { EventEmitter } from 'node:events'
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { Gate } from '../../../../node/api/auth/gate.ts'
import type { Need } from '../../../../node/http/need.ts'
import { RequestProblem } from '../../../../node/http/problem.ts'

export interface Asking {
  readonly method?: string
  readonly headers?: { [name: string]: string }
  readonly token?: string
  readonly from?: string
  readonly isEncrypted?: boolean
  readonly open?: boolean
  /** null stands for a route that does not say what it needs. */
  readonly need?: Need | null
}

/** Returns 200 if the gate lets the request in. */
export function statusAt(gate: Gate, asking: Asking): number {
  return problemAt(gate, asking)?.status ?? 200
}

/** Returns undefined if the gate lets the request in. */
export function problemAt(gate: Gate, asking: Asking): RequestProblem | undefined {
  const { method = 'GET', token, from = '127.0.0.1', open } = asking
  const { need = { role: 'read', subject: 'own' } } = asking
  const headers = { ...asking.headers, ...(token && { authorization: `Bearer ${token}` }) }
  const tls = asking.isEncrypted && { encrypted: true }
  const raw = { method, headers, socket: { remoteAddress: from, localAddress: '10.0.0.1', ...tls } }
  const config = { open, need: need ?? undefined }
  const request = { ...raw, raw, url: '/v1/jobs', routeOptions: { config } }
  const reply = { raw: Object.assign(new EventEmitter(), { req: raw }) }
  try {
    gate.admit(request as unknown as FastifyRequest, reply as unknown as FastifyReply)
    return undefined
  } catch (error) {
    if (error instanceof RequestProblem) return error
    throw error
  } finally {
    reply.raw.emit('close')
  }
}
