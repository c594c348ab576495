/** Operators who follow the cluster. Each gets the state, and then what changes in it. */

import PQueue from 'p-queue'
import type { Grant } from '../../../../protocol/records/access-token.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import { Controller, type Result } from '../../../base/controller/controller.ts'
import { httpLimits } from '../../../base/limits.ts'
import { restMs } from '../../../base/rest.ts'
import { forEachInSlices } from '../../../base/slices.ts'
import { changeMarkOf, checkedView, isNotReady, whenLoaded } from '../../../cluster/checked-view.ts'
import type { Agent } from '../../shared/agent.ts'
import { CallerView } from '../../shared/caller-view.ts'
import { Refusal } from '../../shared/refusal.ts'
import { codecOf } from '../wire/codec.ts'
import { EventStream } from '../wire/event-stream.ts'
import type { Call } from './call.ts'
import { changesBetween } from './changes.ts'
import type { OperatorEvent } from './messages.ts'
import { type Picture, pictureOf } from './picture.ts'

const events = codecOf<OperatorEvent>('master.Event')
const heartbeatMs = 15_000
const lookEveryMs = 250
/** A large cluster is looked at less often, so that this takes a twentieth of the agent's time at most. */
const pauseFactor = 19

/** Those who see the same folders share their pictures. */
interface Audience {
  readonly caller: Grant
  readonly streams: Set<EventStream<OperatorEvent>>
  picture: Picture
  /** It changes whenever the picture may have. */
  mark: string
}

export class Subscribers {
  readonly #agent: Agent
  readonly #audiences = new Map<string, Audience>()
  readonly #controller = new Controller({
    name: 'mesos-events',
    reconcile: () => this.#queue.add(() => this.#reconcile()),
  })
  /** A picture takes several slices, and an older one must not be told after a newer one. */
  readonly #queue = new PQueue({ concurrency: 1 })

  constructor(agent: Agent) {
    this.#agent = agent
    agent.controllers.run(this.#controller)
  }

  add(call: Call, stateOf: (picture: Picture) => object): Promise<void> {
    return this.#queue.add(() => this.#add(call, stateOf))
  }

  close(): void {
    this.#controller.stop()
  }

  async #add({ request, reply }: Call, stateOf: (picture: Picture) => object): Promise<void> {
    const count = [...this.#audiences.values()].reduce((sum, { streams }) => sum + streams.size, 0)
    if (count >= httpLimits.eventClients)
      throw new Refusal(
        503,
        'Too many clients are streaming the events of this agent. Ask another one.',
      )
    const caller = callerOf(request)
    const key = JSON.stringify(caller.folders)
    const nothing = { agents: [], frameworks: [], tasks: [], executors: [] }
    const audience = this.#audiences.get(key) ?? {
      caller,
      streams: new Set(),
      picture: nothing,
      mark: '',
    }
    await this.#tell(audience)
    const stream = new EventStream(reply, events)
    audience.streams.add(stream)
    this.#audiences.set(key, audience)
    const heart = setInterval(() => stream.send({ type: 'HEARTBEAT' }), heartbeatMs)
    stream.onClose(() => {
      clearInterval(heart)
      audience.streams.delete(stream)
      if (audience.streams.size === 0) this.#audiences.delete(key)
    })
    const subscribed = {
      get_state: stateOf(audience.picture),
      heartbeat_interval_seconds: heartbeatMs / 1000,
    }
    stream.send({ type: 'SUBSCRIBED', subscribed })
    stream.send({ type: 'HEARTBEAT' })
    this.#controller.enqueue('', lookEveryMs)
  }

  async #reconcile(): Promise<Result> {
    const began = performance.now()
    for (const audience of this.#audiences.values())
      await this.#tell(audience).catch((error) => endIfNotReady(audience, error))
    const requeueAfterMs = Math.max(
      lookEveryMs,
      restMs(performance.now() - began, pauseFactor, 60_000),
    )
    return this.#audiences.size > 0 ? { requeueAfterMs } : undefined
  }

  async #tell(audience: Audience): Promise<void> {
    const view = checkedView(this.#agent.backend)
    const mark = changeMarkOf(view) + view.nodeBriefs().map(({ id, state }) => id + state)
    if (mark === audience.mark) return
    const picture = await whenLoaded(() => pictureOf(new CallerView(view, audience.caller)))
    const changes = changesBetween(audience.picture, picture, view.time())
    await forEachInSlices(changes, (event) => {
      for (const stream of audience.streams) stream.send(event)
    })
    Object.assign(audience, { picture, mark })
  }
}

/** A stream without events would say that nothing changes. Its client subscribes again. Throws any other error. */
function endIfNotReady({ streams }: Audience, error: unknown): void {
  if (!isNotReady(error)) throw error
  for (const stream of streams) stream.end()
}
