/** Drives `protocol/frameworks/` in an agent: it looks often, sends the events and writes the commands. */

import { remembered } from '../../../../protocol/base/remembered.ts'
import type { Command } from '../../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { Frameworks } from '../../../../protocol/frameworks/frameworks.ts'
import type { Holder } from '../../../../protocol/frameworks/holder.ts'
import { Controller } from '../../../base/controller/controller.ts'
import { restMs } from '../../../base/rest.ts'
import type { Agent } from '../../shared/agent.ts'
import { Executors } from '../executor/executors.ts'
import type { EventStream } from '../wire/event-stream.ts'
import type { SchedulerEvent } from '../wire/messages.ts'
import { FailoverTimeouts } from './failover.ts'
import { shownEvent } from './shown.ts'

/** A framework whose stream this agent holds. */
export interface Connection {
  readonly holder: Holder
  readonly stream: EventStream<SchedulerEvent>
}

/** The pause between two looks while this agent has a stream or a task, and otherwise. */
const busyMs = 100
const idleMs = 1000
/** A look is followed by a pause of nine times its length, so many tasks never take more than a tenth of a core. */
const pauseFactor = 9

/** The first call starts it. */
export const driverOf = remembered((agent: Agent): Driver => new Driver(agent))

export class Driver {
  readonly frameworks: Frameworks
  readonly executors: Executors
  readonly #agent: Agent
  readonly #connections = new Map<Holder, Connection>()
  readonly #timeouts: FailoverTimeouts
  readonly #unsubscribe: () => void
  readonly #controller = new Controller({
    name: 'mesos-frameworks',
    backoff: { firstMs: idleMs, maxMs: idleMs },
    reconcile: () => this.#reconcile(),
  })
  #restsUntil = 0
  #clock = { step: 0, seenAt: 0, shown: 0 }

  constructor(agent: Agent) {
    this.#agent = agent
    this.frameworks = new Frameworks(this.view())
    this.executors = new Executors(agent, () => this.view())
    this.#unsubscribe = agent.backend.subscribe(({ notification: news }) => {
      if (news.type === 'allocation-changed' && news.member === agent.backend.self) this.wake()
    })
    this.#timeouts = new FailoverTimeouts(agent)
    agent.controllers.run(this.#controller, this.#timeouts.controller)
  }

  /** The time of the core's view is that of its last step, and a lone agent makes few. This one goes on. */
  view(): ClusterView {
    const view = this.#agent.backend.view()
    const [step, now, before] = [view.time(), performance.now(), this.#clock]
    const seenAt = step === before.step ? before.seenAt : now
    // It goes back only if the cluster's time has.
    const shown = Math.max(step + Math.floor(now - seenAt), step < before.step ? 0 : before.shown)
    this.#clock = { step, seenAt, shown }
    return { ...view, time: () => shown }
  }

  /** Returns the newest open stream of the framework with this key, if this agent holds one. */
  connectionOf(key: string): Connection | undefined {
    return [...this.#connections.values()].findLast(({ holder }) => holder.framework.key === key)
  }

  add(connection: Connection): void {
    const { holder, stream } = connection
    this.#connections.set(holder, connection)
    stream.onClose(() => {
      this.#connections.delete(holder)
      holder.closedAt ??= this.view().time()
      this.wake()
    })
    this.wake()
  }

  /** Lets the next look come within this time, unless the last one was too long. */
  wake(withinMs = 0): void {
    this.#controller.enqueue('', Math.max(withinMs, this.#restsUntil - performance.now(), 1))
  }

  /** The frameworks have not left, so nothing is written of the end of their streams. */
  close(): void {
    this.#controller.stop()
    this.#timeouts.controller.stop()
    this.#unsubscribe()
    this.executors.close()
    for (const { stream } of this.#connections.values()) stream.end()
  }

  #reconcile(): void {
    const [began, { backend }] = [performance.now(), this.#agent]
    if (backend.ready()) this.#step()
    else for (const { stream } of this.#connections.values()) stream.end()
    const now = performance.now()
    this.#restsUntil = now + restMs(now - began, pauseFactor, idleMs)
    this.wake(this.frameworks.isBusy(backend.view()) ? busyMs : idleMs)
  }

  #step(): void {
    const view = this.view()
    const { events, commands } = this.frameworks.look(view)
    this.executors.look(this.frameworks)
    if (commands.length > 0)
      void this.#write(commands.flatMap((each) => this.#timeouts.divert(each)))
    for (const [holder, event] of events) {
      const stream = this.#connections.get(holder)?.stream
      stream?.send(shownEvent(view, holder.framework, event))
      if (event.type !== 'error') continue
      this.#connections.delete(holder)
      stream?.end()
    }
  }

  /** What is refused follows from the records again, so it is tried again after the usual pause. */
  async #write(commands: readonly Command[]): Promise<void> {
    const { backend } = this.#agent
    const replies = await Promise.allSettled(commands.map((command) => backend.request(command)))
    this.frameworks.written()
    if (replies.every((each) => each.status === 'fulfilled' && each.value.ok)) this.wake()
  }
}
