/**
 * The subresources of a pod that only its own node can answer. Any other agent passes the request on as it is, and then
 * the bytes of both sides.
 */

import type { FastifyReply } from 'fastify'
import { callerOf } from '../../../api/auth/caller.ts'
import { requireEntryAllowed } from '../../../api/auth/job-reach.ts'
import { findAllocation } from '../../../api/find.ts'
import { explain } from '../../../api/logs.ts'
import { forward, forwardUpgrade } from '../../../api/proxy.ts'
import { wantsUpgrade } from '../../../http/upgrade.ts'
import type { TaskRef } from '../../../tasks/runtime/runtime.ts'
import type { ContainerCall } from './call.ts'
import { attach, exec } from './exec.ts'
import { log } from './log.ts'
import { portForward } from './port-forward.ts'

const streams = { log, exec, attach, portforward: portForward }

export type StreamName = keyof typeof streams

export interface StreamRequest extends Pick<ContainerCall, 'backend' | 'request' | 'reply'> {
  readonly pod: string
  /** For `portforward` this is any container of the pod. */
  readonly ref: TaskRef
}

/** The agent of the pod may have to load this door first, on a machine that is busy. */
const timeoutMs = 30_000

/** Takes over the reply. Before that it may reject with a StatusError or a RequestProblem. */
export async function answerStream(name: StreamName, asked: StreamRequest): Promise<FastifyReply> {
  const { backend, request, reply, pod, ref } = asked
  const allocation = findAllocation(backend.view(), ref.allocation)
  const { member } = allocation
  if (name !== 'log') requireEntryAllowed(callerOf(request), backend.view(), allocation)
  if (member !== backend.self) {
    const pass = wantsUpgrade(request) ? forwardUpgrade : forward
    return await pass(backend, member, request, reply, { timeoutMs })
  }
  const query = new URL(request.url, 'http://agent').searchParams
  const title = `container "${ref.task}" in pod "${pod}"`
  try {
    return await streams[name]({ ...asked, query, title })
  } catch (error) {
    return explain(error)
  }
}
