/** A call of a framework at the agent that holds its stream. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { Command, Problem } from '../../../../protocol/contract/request.ts'
import type { Status } from '../../../../protocol/frameworks/status.ts'
import type { Update } from '../../../../protocol/frameworks/updates.ts'
import type { Agent } from '../../shared/agent.ts'
import type { SchedulerCall } from '../wire/messages.ts'
import type { Digests } from './digests.ts'
import type { Connection, Driver } from './driver.ts'
import { shownEvent } from './shown.ts'

export interface Call extends Connection {
  readonly agent: Agent
  readonly driver: Driver
  readonly digests: Digests
  readonly request: FastifyRequest
  readonly reply: FastifyReply
  readonly body: SchedulerCall
}

export type End = Pick<Status, 'state' | 'reason' | 'message'>

/** Sends the end of a task that has never been written. As in Mesos, that is sent once and is not acknowledged. */
export function tellEnd(call: Call, task: Update['task'], end: End) {
  const view = call.agent.backend.view()
  const status = { ...end, source: 'SOURCE_MASTER', at: view.time() } as const
  call.stream.send(shownEvent(view, call.holder.framework, { type: 'update', task, status }))
}

/** Resolves with why the write was refused. A write with too few copies stays, and counts as made. */
export async function write(agent: Agent, command: Command): Promise<Problem | undefined> {
  const reply = await agent.backend.request(command)
  return reply.ok || reply.problem.code === 'too-few-copies' ? undefined : reply.problem
}
