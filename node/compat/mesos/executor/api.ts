/** `POST /api/v1/executor`. An executor speaks only with the agent of its own node. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { fingerprint } from '../../../../protocol/base/hash.ts'
import { allocationOf } from '../../../../protocol/frameworks/executors.ts'
import { frameworkOf } from '../../../../protocol/frameworks/records.ts'
import type { Agent } from '../../shared/agent.ts'
import { Refusal } from '../../shared/refusal.ts'
import type { Driver } from '../scheduler/driver.ts'
import { agentInfoOf } from '../wire/cluster.ts'
import { executorCalls, executorEvents } from '../wire/codec.ts'
import { EventStream } from '../wire/event-stream.ts'
import type { ExecutorCall, ExecutorInfo, FrameworkInfo } from '../wire/messages.ts'
import { readCall } from '../wire/negotiate.ts'
import { admit, authenticate } from './authentication.ts'
import { updateOf, validate } from './calls.ts'
import type { Executors } from './executors.ts'
import { toScheduler } from './messages.ts'

/** An executor can be faster than the documents about it, and than the record of its own start. */
const arrivalMs = 3000

type Known = NonNullable<ReturnType<Executors['find']>>

export class ExecutorApi {
  readonly #agent: Agent
  readonly #driver: Driver

  constructor(agent: Agent, driver: Driver) {
    this.#agent = agent
    this.#driver = driver
  }

  close(): void {
    this.#driver.close()
  }

  async answer(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const { backend } = this.#agent
    const job = admit(backend, request)
    const call = readCall(request, executorCalls)
    validate(call)
    // The library of Mesos sends it without real ids, only to keep its connection open.
    if (call.type === 'HEARTBEAT') return reply.code(202).send()
    const session = await this.#sessionOf(call)
    authenticate(backend, request, job, session?.executor)
    if (!frameworkOf(backend.view(), fingerprint(call.framework_id.value)))
      throw new Refusal(400, 'Framework cannot be found')
    if (session === undefined) throw new Refusal(400, 'Executor cannot be found')
    if (call.type === 'SUBSCRIBE') return this.#subscribe(call, session, reply)
    if (!session.supervisor.hasSubscribed) throw new Refusal(403, 'Executor is not subscribed')
    if (call.type === 'MESSAGE')
      await toScheduler(this.#agent, this.#driver, session.executor, call.message!.data)
    else if (call.type === 'UPDATE') await this.#update(call, session)
    else throw new Refusal(501, `Starling has no call ${call.type}`)
    return reply.code(202).send()
  }

  async #sessionOf({ type, framework_id, executor_id }: ExecutorCall): Promise<Known | undefined> {
    const [key, endsAt] = [fingerprint(framework_id.value), performance.now() + arrivalMs]
    for (; ; await sleep(25)) {
      const [view, found] = [
        this.#agent.backend.view(),
        this.#driver.executors.find(key, executor_id.value),
      ]
      const state = found && allocationOf(view, found.executor.job)?.tasks[0]?.state
      const isReady = state === 'running' && frameworkOf(view, key) !== undefined
      if (isReady || type !== 'SUBSCRIBE' || performance.now() > endsAt) return found
    }
  }

  #subscribe(call: ExecutorCall, session: Known, reply: FastifyReply): FastifyReply {
    const [view, { executor }] = [this.#agent.backend.view(), session]
    const { unacknowledged_tasks = [], unacknowledged_updates = [] } = call.subscribe!
    const updates = unacknowledged_updates.map(({ status }) => updateOf(call, status, view.time()))
    const ids = new Set(unacknowledged_tasks.map(({ task_id }) => task_id.value))
    const stream = new EventStream(reply, executorEvents)
    const subscribed = {
      executor_info: executor.info as ExecutorInfo,
      framework_info: frameworkOf(view, executor.framework)!.info as FrameworkInfo,
      agent_info: agentInfoOf(view.self, view.node(view.self)!.body!),
      container_id: { value: executor.key },
    }
    stream.send({ type: 'SUBSCRIBED', subscribed })
    for (const update of updates) session.supervisor.receive(update)
    session.connect(
      stream,
      session.tasks.filter(({ id }) => ids.has(id)),
    )
    session.look().catch((error) => this.#agent.onError(error, `a check of ${executor.job}`))
    return reply
  }

  /** An executor may end right after the answer, so the update is written first if its report has room. */
  async #update(call: ExecutorCall, session: Known): Promise<void> {
    const update = updateOf(call, call.update!.status, this.#agent.backend.view().time())
    if (!session.supervisor.receive(update))
      throw new Refusal(503, 'Too many updates wait for the framework. Send this one again later.')
    await session.look()
    this.#driver.wake()
  }
}
