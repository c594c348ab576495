/** `POST /api/v1/scheduler`. A SUBSCRIBE is held here, and any other call goes to the agent that holds its stream. */
import { randomUUID } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { fingerprint } from '../../../../protocol/base/hash.ts'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import { commandOf } from '../../../../protocol/frameworks/changes.ts'
import { rewriting } from '../../../../protocol/frameworks/keeper.ts'
import { frameworkLimits, frameworkTimes } from '../../../../protocol/frameworks/limits.ts'
import {
  type Framework,
  frameworkOf,
  frameworksIn,
} from '../../../../protocol/frameworks/records.ts'
import { callerOf, covers, grantHeader, grantOf, requireCovered } from '../../../api/auth/caller.ts'
import { noteSubjects } from '../../../api/auth/gate.ts'
import type { Backend } from '../../../api/backend.ts'
import { askIfThere, wasForwarded } from '../../../api/proxy.ts'
import type { Agent } from '../../shared/agent.ts'
import { Refusal } from '../../shared/refusal.ts'
import {
  builtInFrameworks,
  describedBy,
  folderFor,
  folderOfRole,
  type Subscribe,
  subscriptionError,
  wishesOf,
} from '../translate/framework.ts'
import { masterInfoOf } from '../wire/cluster.ts'
import { schedulerCalls, schedulerEvents } from '../wire/codec.ts'
import { EventStream } from '../wire/event-stream.ts'
import type { FrameworkInfo, SchedulerCall } from '../wire/messages.ts'
import { acceptedBy, readCall } from '../wire/negotiate.ts'
import { write } from './call.ts'
import { calls, checkCall } from './calls.ts'
import { Digests } from './digests.ts'
import { type Driver, driverOf } from './driver.ts'

const streamHeader = 'mesos-stream-id'
/** A call can be faster than the news of its subscription at another agent. */
const arrivalMs = 4000
const forwarding = { connectMs: 2000, answerMs: 15_000 }
/** These calls have an entry in the audit log. */
const audited = ['ACCEPT', 'KILL', 'SHUTDOWN', 'TEARDOWN', 'UPDATE_FRAMEWORK']

/** The last call of each connection, which resolves when that is answered. */
const lastCalls = new WeakMap<object, Promise<unknown>>()

export class Scheduler {
  readonly #agent: Agent
  readonly #driver: Driver
  readonly #digests: Digests

  constructor(agent: Agent) {
    this.#agent = agent
    this.#driver = driverOf(agent)
    this.#digests = new Digests(agent)
  }

  close(): void {
    this.#driver.close()
  }

  async answer(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const body = readCall(request, schedulerCalls)
    checkCall(body)
    if (body.type === 'SUBSCRIBE') return await this.#subscribe(body.subscribe!, request, reply)
    // A client may send a KILL behind its ACCEPT on one connection, without waiting for the answer.
    const { socket } = request.raw
    const answered = Promise.resolve(lastCalls.get(socket)).then(() =>
      this.#call(body, request, reply),
    )
    lastCalls.set(
      socket,
      answered.catch(() => undefined),
    )
    return await answered
  }

  async #call(body: SchedulerCall, request: FastifyRequest, reply: FastifyReply) {
    const framework = await this.#subscribed(body, request)
    if (audited.includes(body.type!)) noteSubjects(request, [`${framework.folder}/`])
    const connection = this.#driver.connectionOf(framework.key)
    if (connection?.holder.framework.stream.id !== framework.stream.id)
      return await this.#passOn(framework, body, request, reply)
    const handler = calls[body.type!]
    if (handler === undefined) throw new Refusal(501, `Starling has no call ${body.type}`)
    const around = { agent: this.#agent, driver: this.#driver, digests: this.#digests }
    await handler({ ...around, ...connection, request, reply: reply.code(202), body })
    this.#driver.wake()
    return reply.send()
  }

  async #subscribe(asked: Subscribe, request: FastifyRequest, reply: FastifyReply) {
    acceptedBy(request)
    if (request.headers[streamHeader] !== undefined)
      throw new Refusal(400, "Subscribe calls should not include the 'Mesos-Stream-Id' header")
    const [{ backend }, { frameworks }] = [this.#agent, this.#driver]
    const [info, caller, streamId] = [asked.framework_info, callerOf(request), randomUUID()]
    const id = info.id?.value || `${randomUUID()}-0000`
    const before = await this.#earlier(info)
    const folder = before?.folder ?? folderFor(info, caller)
    noteSubjects(request, [`${folder}/`])
    requireCovered(caller, `${folder}/`)
    const open = () => new EventStream(reply, schedulerEvents, { 'Mesos-Stream-Id': streamId })
    const message = this.#errorOf(asked, id, folder, before)
    if (message !== undefined) {
      const stream = open()
      stream.send({ type: 'ERROR', error: { message } })
      stream.end()
      return reply
    }
    if (!this.#driver.view().isTimeKnown())
      throw new Refusal(503, 'This agent has just started and is checking its clock. Try again.')
    const subscription = { ...describedBy(info, id, folder), stream: streamId }
    const { holder, command } = frameworks.subscribing(this.#driver.view(), subscription)
    const problem = await write(this.#agent, command)
    frameworks.hold(holder, problem === undefined)
    if (problem !== undefined) throw new Refusal(503, problem.detail)
    holder.offers.suppress(asked.suppressed_roles ?? [])
    holder.offers.wishes = wishesOf(asked)
    holder.offers.reaches = (role) => covers(caller, `${folderOfRole(role)}/`)
    const stream = open()
    const heartbeat_interval_seconds = frameworkTimes.heartbeatMs / 1000
    const subscribed = { framework_id: { value: id }, heartbeat_interval_seconds }
    stream.send({
      type: 'SUBSCRIBED',
      subscribed: { ...subscribed, master_info: masterInfoOf(backend) },
    })
    this.#driver.add({ holder, stream })
    return reply
  }

  /** A framework may choose its own id. So one that is not known is new, unless this agent is behind the others. */
  async #earlier({ id }: FrameworkInfo): Promise<Framework | undefined> {
    if (!id?.value) return undefined
    const [view, began] = [() => this.#agent.backend.view(), performance.now()]
    for (; ; await sleep(50)) {
      const [found, waitedMs] = [
        frameworkOf(view(), fingerprint(id.value)),
        performance.now() - began,
      ]
      if (found || view().apartMs() <= waitedMs || waitedMs > arrivalMs) return found
    }
  }

  #errorOf(asked: Subscribe, id: string, folder: string, before: Framework | undefined) {
    if (before?.removedAt !== undefined) return 'Framework has been removed'
    if (builtInFrameworks.includes(id))
      return `The id ${id} stands for the other jobs of the cluster`
    if (before !== undefined && before.id !== id)
      return 'Another framework has an id with the same hash'
    const others = before ? [] : frameworksIn(this.#agent.backend.view())
    if (others.filter(({ removedAt }) => !removedAt).length >= frameworkLimits.frameworks)
      return `A cluster has at most ${frameworkLimits.frameworks} frameworks`
    return subscriptionError(asked, folder, before?.info as FrameworkInfo | undefined)
  }

  /** Resolves with the framework whose stream the call names. Rejects with the refusals of Mesos. */
  async #subscribed(body: SchedulerCall, request: FastifyRequest): Promise<Framework> {
    const [id, streamId] = [body.framework_id!.value, request.headers[streamHeader]]
    const find = () => {
      const held = this.#driver.connectionOf(fingerprint(id))?.holder.framework
      if (held !== undefined && held.stream.id === streamId) return held
      return frameworkOf(this.#agent.backend.view(), fingerprint(id))
    }
    const endsAt = performance.now() + arrivalMs
    while (streamId && find()?.stream.id !== streamId && performance.now() < endsAt) await sleep(20)
    const framework = find()
    if (framework?.id !== id || framework.removedAt !== undefined)
      throw new Refusal(400, 'Framework cannot be found')
    requireCovered(callerOf(request), `${framework.folder}/`)
    if (framework.disconnectedAt !== undefined) throw notSubscribed()
    if (streamId === undefined)
      throw new Refusal(400, "All non-subscribe calls should include the 'Mesos-Stream-Id' header")
    if (streamId === framework.stream.id) return framework
    throw new Refusal(
      400,
      `The stream ID '${streamId}' included in this request didn't match the stream ID currently associated with ` +
        `framework ID ${id}`,
    )
  }

  /**
   * A master that dies loses the calls that it has just accepted, and frameworks are made for that. They are not made
   * for a refusal, which ends some. So a call for a dead holder is accepted, and only a teardown has an effect.
   */
  async #passOn(
    framework: Framework,
    { type }: SchedulerCall,
    request: FastifyRequest,
    reply: FastifyReply,
  ) {
    const { backend } = this.#agent
    if (framework.stream.member === backend.self || wasForwarded(request)) throw notSubscribed()
    const answer = await askHolder(backend, framework, request)
    if (answer !== undefined) {
      for (const name of ['content-type', 'warning'])
        if (answer.headers[name] !== undefined) reply.header(name, answer.headers[name])
      const text = await buffer(answer)
      return reply.code(answer.statusCode!).send(text.length > 0 ? text : undefined)
    }
    if (type === 'UPDATE_FRAMEWORK') throw notSubscribed()
    const removal = commandOf([rewriting(framework, { removedAt: backend.view().time() })])
    const problem = type === 'TEARDOWN' ? await write(this.#agent, removal) : undefined
    if (problem !== undefined) throw new Refusal(503, problem.detail)
    return reply.code(202).send()
  }
}

/** Resolves with undefined once the holder is known to be dead. A call that may have arrived is not sent again. */
async function askHolder(backend: Backend, { stream }: Framework, request: FastifyRequest) {
  const headers = {
    ...{ 'content-type': request.headers['content-type'], [streamHeader]: stream.id },
    [grantHeader]: JSON.stringify(grantOf(callerOf(request))),
  }
  const sent = { method: 'POST', path: '/api/v1/scheduler', headers, body: request.body as Buffer }
  const endsAt = performance.now() + forwarding.answerMs
  for (let isSent = false; isPresent(backend.view().memberState(stream.member)); await sleep(100)) {
    if (performance.now() > endsAt)
      throw new Refusal(503, 'The agent that holds the stream does not answer. Subscribe again.')
    if (isSent) continue
    const answer = await askIfThere(backend, stream.member, sent, forwarding).catch(() => null)
    if (answer) return answer
    isSent = answer === null
  }
  return undefined
}

function notSubscribed(): Refusal {
  return new Refusal(403, 'Framework is not subscribed')
}
