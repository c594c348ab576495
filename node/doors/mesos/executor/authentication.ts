/**
 * Only an executor's own processes may speak for it. The library of Mesos sends the token from its environment. Most
 * others send none, so for them the kernel is asked who has the other end of the connection.
 */
import type { Socket } from 'node:net'
import type { FastifyRequest } from 'fastify'
import { allocationOf, type Executor } from '../../../../protocol/frameworks/executors.ts'
import type { Backend } from '../../../api/backend.ts'
import { isProxied } from '../../../base/proxied.ts'
import { isFromThisMachine, tokenIn } from '../../../http/auth.ts'
import { isConnectionOf } from '../../../runtime/isolation/connections.ts'
import { Refusal } from '../wire/refusal.ts'

/** The job of the executor that has each connection, since asking the kernel takes some milliseconds. */
const owners = new WeakMap<Socket, string>()

/** Throws a refusal. Only whoever is let in learns that there is no such executor. */
export function authenticate(
  backend: Backend,
  { headers, raw: { socket } }: FastifyRequest,
  executor: Executor | undefined,
): void {
  const token = tokenIn(headers)
  const job = token === undefined ? undefined : backend.jobOfTask(token)
  if (job !== undefined && executor !== undefined && job !== executor.job)
    throw new Refusal(403, `The token is not that of the executor ${executor.id}`)
  if (job !== undefined) return
  const isFree = backend.tokens === undefined && !isProxied(socket.remoteAddress)
  if (token === undefined && (isFree || (executor && isOwn(backend, socket, executor)))) return
  throw new Refusal(
    401,
    'An executor has to send "Authorization: Bearer $MESOS_EXECUTOR_AUTHENTICATION_TOKEN", or to connect from ' +
      'one of its own processes in the network of its node.',
  )
}

function isOwn(backend: Backend, socket: Socket, { job }: Executor): boolean {
  if (owners.get(socket) === job) return true
  const [task] = allocationOf(backend.view(), job)?.tasks ?? []
  const pid = task?.state === 'running' ? task.pid : null
  if (pid === null || !isFromThisMachine(socket) || !isConnectionOf(pid, socket)) return false
  owners.set(socket, job)
  return true
}
