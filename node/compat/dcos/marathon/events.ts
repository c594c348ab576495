/**
 * `/v2/events`: server-sent events. As in Marathon nothing is kept, so a client reads the state anew when it connects.
 */

import type { ServerResponse } from 'node:http'
import type { Follower } from '../../../../protocol/contract/changes.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { callerOf, covers } from '../../../api/auth/caller.ts'
import { holdDuring, visiblePart } from '../../../api/read-scopes.ts'
import { Controller } from '../../../base/controller/controller.ts'
import { beginEvents, EventClients, push } from '../../../http/event-stream.ts'
import type { Agent } from '../../shared/agent.ts'
import { Refusal } from '../../shared/refusal.ts'
import { type Call, timeText } from '../http/call.ts'
import { DeploymentEvents, successOfEmpty } from './deployment-events.ts'
import type { Happening } from './happening.ts'
import { TaskEvents } from './task-events.ts'

const lookEveryMs = 250
const allJobs = { prefix: '' }

interface Listener {
  readonly response: ServerResponse
  /** It wants all if this is empty. */
  readonly types: readonly string[]
  sees(id: string): boolean
}

export class EventStreams {
  readonly #agent: Agent
  readonly #listeners = new EventClients<Listener>({
    keepAliveText: ':\r\n',
    start: () => this.#start(),
  })
  #deployments: DeploymentEvents | undefined
  /** Set while the deployments are read for the first listeners. */
  #opening: Promise<DeploymentEvents> | undefined
  #follower: Follower | undefined

  constructor(agent: Agent) {
    this.#agent = agent
  }

  async add({ request, reply, query }: Call) {
    if (request.method === 'HEAD') return reply.type('text/event-stream').send()
    await this.#agent.backend.interests.require(visiblePart(allJobs, request))
    this.#deployments ??= await this.#open()
    if (this.#listeners.isFull)
      throw new Refusal(
        503,
        'Too many clients are streaming the events of this agent. Ask another one.',
      )
    const caller = callerOf(request)
    const sees = (id: string) => covers(caller, id)
    const listener = { response: reply.raw, types: query.getAll('event_type'), sees }
    this.#listeners.add(listener)
    holdDuring(reply, this.#agent.backend, allJobs)
    beginEvents(reply)
    const fieldsFor = () => ({ remoteAddress: request.raw.socket.remoteAddress })
    this.#tell([{ eventType: 'event_stream_attached', fieldsFor }], [listener])
    return reply
  }

  /** A write has to come after this, or a deployment that has just ended would count as cut short by it. */
  look(): void {
    this.#find((view) => this.#deployments?.look(view, this.#follower!.take()) ?? [])
  }

  tellOfEmpty(deployment: string): void {
    this.#find((view) => [successOfEmpty(deployment, view.time())])
  }

  close(): void {
    this.#listeners.stop()
    this.#follower?.close()
  }

  #open(): Promise<DeploymentEvents> {
    if (this.#opening !== undefined) return this.#opening
    const view = this.#agent.backend.view()
    this.#follower?.close()
    this.#follower = view.follow()
    this.#follower.take()
    this.#opening = DeploymentEvents.open(view).finally(() => {
      this.#opening = undefined
    })
    return this.#opening
  }

  #start(): () => void {
    const { backend } = this.#agent
    const tasks = new TaskEvents()
    const unsubscribe = backend.subscribe(({ notification }) =>
      this.#find((view) => tasks.of(view, notification)),
    )
    const controller = new Controller({
      name: 'marathon-events',
      resyncMs: lookEveryMs,
      reconcile: () => this.look(),
    })
    this.#agent.controllers.run(controller)
    return () => {
      unsubscribe()
      controller.stop()
      this.#deployments = undefined
      this.#follower?.close()
    }
  }

  #find(find: (view: ClusterView) => Happening[]): void {
    const { backend, onError } = this.#agent
    try {
      this.#tell(find(backend.view()), this.#listeners.all)
    } catch (error) {
      onError(error, 'the Marathon events')
    }
  }

  /** Some clients split the stream only at these line ends, which Marathon has. */
  #tell(happenings: readonly Happening[], listeners: Iterable<Listener>): void {
    const timestamp = timeText(this.#agent.backend.view().time())
    for (const { response, types, sees } of listeners) {
      for (const { eventType, fieldsFor } of happenings) {
        const fields = (types.length === 0 || types.includes(eventType)) && fieldsFor(sees)
        const data = fields && JSON.stringify({ ...fields, eventType, timestamp })
        if (data) push(response, `event: ${eventType}\r\ndata: ${data}\r\n\r\n`)
      }
    }
  }
}
