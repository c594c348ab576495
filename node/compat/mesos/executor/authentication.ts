/**
 * Only an executor's own processes may speak for it. The library of Mesos sends the token from its environment. Most
 * others send none, so for them the kernel is asked who has the other end of the connection.
 */
import type { Socket } from 'node:net'
import type { FastifyRequest } from 'fastify'
import type { JobId } from '../../../../protocol/base/id.ts'
import { allocationOf, type Executor } from '../../../../protocol/frameworks/executors.ts'
import type { Backend } from '../../../api/backend.ts'
import { isProxied } from '../../../base/proxied.ts'
import { isFromThisMachine, tokenIn } from '../../../http/auth.ts'
import { isConnectionOf } from '../../../tasks/runtime/isolation/connections.ts'
import { Refusal } from '../../shared/refusal.ts'

/** The job of the executor that has each connection, since asking the kernel takes some milliseconds. */
const owners = new WeakMap<Socket, string>()

/** Returns the job of the request's token, if it has one. Throws a refusal if nothing more has to be read to know. */
export function admit(backend: Backend, { headers, raw: { socket } }: FastifyRequest) {
  const token = tokenIn(headers)
  const job = token === undefined ? undefined : backend.jobOfTask(token)
  const mayBeOwn = isFree(backend, socket) || isFromThisMachine(socket)
  if (token === undefined ? !mayBeOwn : job === undefined) throw unknown()
  return job
}

/** `job` is what `admit` has returned. Only whoever is let in learns that there is no such executor. */
export function authenticate(
  backend: Backend,
  { raw: { socket } }: FastifyRequest,
  job: JobId | undefined,
  executor: Executor | undefined,
): void {
  if (job !== undefined && executor !== undefined && job !== executor.job)
    throw new Refusal(403, `The token is not that of the executor ${executor.id}`)
  if (job !== undefined || isFree(backend, socket)) return
  if (executor === undefined || !isOwn(backend, socket, executor)) throw unknown()
}

/** What our own proxy passes on may come from anywhere. */
function isFree({ tokens }: Backend, { remoteAddress }: Socket): boolean {
  return tokens === undefined && !isProxied(remoteAddress)
}

function unknown(): Refusal {
  return new Refusal(
    401,
    'An executor has to send "Authorization: Bearer $MESOS_EXECUTOR_AUTHENTICATION_TOKEN", or to connect from ' +
      'one of its own processes in the network of its node.',
  )
}

function isOwn(backend: Backend, socket: Socket, { job }: Executor): boolean {
  if (owners.get(socket) === job) return true
  const [task] = allocationOf(backend.view(), job)?.tasks ?? []
  const pid = task?.state === 'running' ? task.pid : null
  if (pid === null || !isConnectionOf(pid, socket)) return false
  owners.set(socket, job)
  return true
}
