/**
 * `/v2/events`: server-sent events. As in Marathon nothing is kept, so a client reads the state anew when it connects.
 */
import type { ServerResponse } from 'node:http'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { callerOf, covers } from '../../../api/auth/caller.ts'
import { httpLimits } from '../../../base/limits.ts'
import { begin } from '../../../http/stream.ts'
import type { Agent } from '../../shared/agent.ts'
import { Refusal } from '../../shared/refusal.ts'
import { type Call, timeText } from '../http/call.ts'
import { DeploymentEvents, successOfEmpty } from './deployment-events.ts'
import type { Happening } from './happening.ts'
import { TaskEvents } from './task-events.ts'

const lookEveryMs = 250
/** Proxies keep a connection on which something comes so often. */
const keepAliveMs = 15_000

interface Listener {
  readonly response: ServerResponse
  /** It wants all if this is empty. */
  readonly types: readonly string[]
  sees(id: string): boolean
}

export class EventStreams {
  readonly #agent: Agent
  readonly #listeners = new Set<Listener>()
  #deployments: DeploymentEvents | undefined
  #stop: (() => void) | undefined

  constructor(agent: Agent) {
    this.#agent = agent
  }

  add({ request, reply, query }: Call) {
    if (request.method === 'HEAD') return reply.type('text/event-stream').send()
    if (this.#listeners.size >= httpLimits.eventClients)
      throw new Refusal(503, 'Too many clients follow the events of this agent. Ask another one.')
    this.#stop ??= this.#start()
    const caller = callerOf(request)
    const sees = (id: string) => covers(caller, id)
    const listener = { response: reply.raw, types: query.getAll('event_type'), sees }
    begin(reply, 200, { 'content-type': 'text/event-stream; charset=utf-8' })
    this.#listeners.add(listener)
    reply.raw.once('close', () => {
      this.#listeners.delete(listener)
      if (this.#listeners.size === 0) this.close()
    })
    const fieldsFor = () => ({ remoteAddress: request.raw.socket.remoteAddress })
    this.#tell([{ eventType: 'event_stream_attached', fieldsFor }], [listener])
    return reply
  }

  /** A write has to come after this, or a deployment that has just ended would count as cut short by it. */
  look(): void {
    this.#find((view) => this.#deployments?.look(view) ?? [])
  }

  tellOfEmpty(deployment: string): void {
    this.#find((view) => [successOfEmpty(deployment, view.time())])
  }

  close(): void {
    this.#stop?.()
    this.#stop = undefined
    this.#deployments = undefined
  }

  #start(): () => void {
    const { backend } = this.#agent
    this.#deployments = new DeploymentEvents(backend.view())
    const tasks = new TaskEvents()
    const unsubscribe = backend.subscribe(({ notification }) =>
      this.#find((view) => tasks.of(view, notification)),
    )
    const keepAlive = () => {
      for (const { response } of this.#listeners) response.write(':\r\n')
    }
    const timers = [
      setInterval(() => this.look(), lookEveryMs),
      setInterval(keepAlive, keepAliveMs),
    ]
    return () => {
      unsubscribe()
      timers.forEach(clearInterval)
    }
  }

  #find(find: (view: ClusterView) => Happening[]): void {
    const { backend, onError } = this.#agent
    try {
      this.#tell(find(backend.view()), this.#listeners)
    } catch (error) {
      onError(error, 'the events of Marathon')
    }
  }

  /** Some clients split the stream only at these line ends, which Marathon has. */
  #tell(happenings: readonly Happening[], listeners: Iterable<Listener>): void {
    const timestamp = timeText(this.#agent.backend.view().time())
    for (const { response, types, sees } of listeners) {
      for (const { eventType, fieldsFor } of happenings) {
        const fields = (types.length === 0 || types.includes(eventType)) && fieldsFor(sees)
        const data = fields && JSON.stringify({ ...fields, eventType, timestamp })
        if (data) response.write(`event: ${eventType}\r\ndata: ${data}\r\n\r\n`)
      }
      if (response.writableLength > httpLimits.eventClientBytes) response.destroy()
    }
  }
}
