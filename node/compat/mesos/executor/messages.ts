/** Messages between a scheduler and its executors. As in Mesos, one that cannot be delivered at once is lost. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { MemberId } from '../../../../protocol/base/id.ts'
import type { Executor } from '../../../../protocol/frameworks/executors.ts'
import { frameworkOf } from '../../../../protocol/frameworks/records.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import { askIfThere } from '../../../api/proxy.ts'
import type { Agent } from '../../shared/agent.ts'
import { Refusal } from '../../shared/refusal.ts'
import type { Driver } from '../scheduler/driver.ts'

/** The fields are the query of the request from one agent to another, and the data is its body. */
type Envelope = Pick<Executor, 'framework' | 'id' | 'member'> & {
  readonly to: 'executor' | 'scheduler'
}

/** mount.ts has this path, too. */
const path = '/api/v1/executor/messages'
/** Executors give a call 10 s. */
const patience = { connectMs: 2000, answerMs: 3000 }

export async function toScheduler(agent: Agent, driver: Driver, from: Executor, data: string) {
  const { framework, id, member } = from
  const holder = frameworkOf(agent.backend.view(), framework)!.stream.member
  await send(agent, driver, holder, { to: 'scheduler', framework, id, member }, data)
}

export async function toExecutor(agent: Agent, driver: Driver, to: Executor, data: string) {
  const { framework, id, member } = to
  await send(agent, driver, member, { to: 'executor', framework, id, member }, data)
}

async function send(
  { backend }: Agent,
  driver: Driver,
  at: MemberId,
  envelope: Envelope,
  data: string,
) {
  if (at === backend.self) return deliver(driver, envelope, data)
  const sent = {
    ...{ method: 'POST', path: `${path}?${new URLSearchParams(envelope)}` },
    headers: { 'content-type': 'application/octet-stream' },
    body: Buffer.from(data, 'base64'),
  }
  const answer = await askIfThere(backend, at, sent, patience).catch(() => undefined)
  answer?.resume()
}

function deliver(driver: Driver, { to, framework, id, member }: Envelope, data: string): void {
  const from = { agent_id: { value: member }, executor_id: { value: id } }
  if (to === 'executor')
    driver.executors.find(framework, id)?.send({ type: 'MESSAGE', message: { data } })
  else driver.connectionOf(framework)?.stream.send({ type: 'MESSAGE', message: { ...from, data } })
}

/** Returns the API that takes the messages of other agents. */
export function receiver(driver: Driver) {
  return {
    answer: (request: FastifyRequest, reply: FastifyReply) => receive(driver, request, reply),
  }
}

function receive(driver: Driver, request: FastifyRequest, reply: FastifyReply) {
  if (callerOf(request).kind !== 'agent') throw new Refusal(403, 'Only agents forward messages.')
  const data = (request.body as Buffer | undefined)?.toString('base64') ?? ''
  deliver(driver, request.query as Envelope, data)
  return reply.code(204).send()
}
