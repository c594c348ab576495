/** Finds who answers a request. DC/OS has each service under a path of its own, and some are at the root as well. */

import type { FastifyReply, FastifyRequest } from 'fastify'
import { Controller } from '../../base/controller/controller.ts'
import { checkedView, whenLoaded } from '../../cluster/checked-view.ts'
import { isRead } from '../../http/auth.ts'
import type { Agent } from '../shared/agent.ts'
import { isForwardedWrite, takeForwardedWrite } from '../shared/forwarded-write.ts'
import { requireReady } from '../shared/mount.ts'
import { retryOvertaken } from '../shared/overtaken.ts'
import { Refusal } from '../shared/refusal.ts'
import { adminRoutes } from './cluster/admin-router.ts'
import { dnsRoutes } from './cluster/mesos-dns.ts'
import { cosmosRoutes } from './cosmos/cosmos.ts'
import { chronosRoutes } from './cron/chronos.ts'
import { metronomeRoutes } from './cron/metronome.ts'
import type { Call, Handler, Routes } from './http/call.ts'
import { appRoutes } from './marathon/apps.ts'
import { emptyHeader } from './marathon/deploy.ts'
import { deploymentRoutes } from './marathon/deployments.ts'
import { EventStreams } from './marathon/events.ts'
import { groupRoutes } from './marathon/groups.ts'
import { infoRoutes } from './marathon/info.ts'
import { podRoutes } from './marathon/pods.ts'
import { queueRoutes } from './marathon/queue.ts'
import { taskRoutes } from './marathon/tasks.ts'
import { portIndexOf } from './store/port-index.ts'
import { sweep } from './store/sweep.ts'

const others: Routes = [...adminRoutes, ...cosmosRoutes]

export class Door {
  readonly #agent: Agent
  readonly #events: EventStreams
  readonly #marathon: Routes
  /** The first pattern that matches is taken off the path. */
  readonly #services: readonly (readonly [RegExp, Routes])[]

  constructor(agent: Agent) {
    this.#agent = agent
    agent.controllers.run(
      new Controller({ name: 'dcos-sweep', resyncMs: 600_000, reconcile: () => sweep(agent) }),
    )
    this.#events = new EventStreams(agent)
    this.#marathon = [
      [/^\/v2\/events$/, { GET: (call) => this.#events.add(call) }],
      ...[taskRoutes, appRoutes, groupRoutes, podRoutes].flat(),
      ...[deploymentRoutes, queueRoutes, infoRoutes].flat(),
    ]
    this.#services = [
      [/^(\/service)?\/marathon(?=\/)|^(?=\/v2\/|\/ping$)/, this.#marathon],
      [/^\/service\/metronome/, metronomeRoutes],
      [/^(\/service\/chronos)?(\/v1)?\/scheduler/, chronosRoutes],
      [/^\/mesos_dns/, dnsRoutes],
      [/^/, others],
    ]
  }

  close(): void {
    this.#events.close()
  }

  /** Returns the body of the answer, or `reply` if it has answered by itself. */
  answer(request: FastifyRequest, reply: FastifyReply): unknown {
    requireReady(this.#agent.backend)
    const [written = '', ...rest] = request.url.replace(/#.*/, '').split('?')
    // Clients write `/v2/apps//web` and `/v2/apps/`. The server has refused what cannot be decoded.
    const whole = decodeURIComponent(written).replace(/\/+/g, '/').replace(/\/$/, '')
    const [prefix, routes] = this.#services.find(([each]) => each.test(whole))!
    const path = whole.replace(prefix, '')
    const [pattern, handlers] = routes.find(([each]) => each.test(path)) ?? []
    if (!pattern || !handlers) throw new Refusal(404, `Starling does not serve ${whole}.`)
    const handler = handlers[request.method === 'HEAD' ? 'GET' : request.method]
    if (handler === undefined) {
      reply.header('allow', Object.keys(handlers).join(', '))
      throw new Refusal(405, `Only ${Object.keys(handlers).join(', ')} can be used here.`)
    }
    const [query, params] = [new URLSearchParams(rest.join('?')), pattern.exec(path)!.slice(1)]
    const call = { ...this.#agent, request, reply, query, params, progress: { hasWritten: false } }
    if (isRead(request.method, request.headers)) return whenLoaded(() => handler(call))
    const dry = [...query.keys()].find((name) => /^dry.?run$/i.test(name))
    if (dry !== undefined && (dry !== 'dryRun' || routes !== this.#marathon))
      throw new Refusal(
        400,
        'Only Marathon has dry runs, and it calls them dryRun. Nothing is written.',
      )
    // Packages are only created, and a login writes nothing.
    return routes === others ? inTurn(handler, call) : this.#write(handler, call)
  }

  async #write(handler: Handler, call: Call): Promise<unknown> {
    await portIndexOf(checkedView(call.backend)).catchUp()
    this.#events.look()
    const write = () => inTurn(handler, call)
    const answer = await (isForwardedWrite(call.request)
      ? takeForwardedWrite(call, write)
      : write())
    const empty = call.reply.getHeader(emptyHeader)
    if (empty !== undefined) this.#events.tellOfEmpty(String(empty))
    return answer
  }
}

/** Marathon takes one write after the other. Here the one that has come second begins anew. */
function inTurn(handler: Handler, call: Call): Promise<unknown> {
  const attempt = (): unknown => {
    call.reply.removeHeader('warning')
    return handler(call)
  }
  return retryOvertaken(
    () => whenLoaded(attempt),
    () => new Refusal(409, 'This keeps being changed by concurrent requests. Try again.'),
  )
}
