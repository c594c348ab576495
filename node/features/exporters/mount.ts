/** Connects the outlets with the agent's API. Their code is loaded only by an agent that has `--outlets`. */
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import { callerOf } from '../../api/auth/caller.ts'
import type { TraceHeaders } from '../../api/backend.ts'
import { checkBody } from '../../http/body.ts'
import { problemShape, RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import type { Outlets, Surroundings } from './outlets.ts'
import { offerShape, settledShape } from './webhooks/offer.ts'

export class OutletMount {
  #outlets: Outlets | undefined

  /** Rejects with an AgentError if the file is not valid. Nothing is sent before `begun` resolves. */
  async open(file: string, around: Surroundings, begun: Promise<void>): Promise<Outlets> {
    const { Outlets } = await import('./outlets.ts')
    const outlets = new Outlets(file, around)
    this.#outlets = outlets
    void begun.then(() => outlets.begin())
    return outlets
  }

  /** Carries out the command by `perform`, within a trace if there is an outlet for those. */
  request(command: Command, headers: TraceHeaders, perform: () => Promise<Reply>): Promise<Reply> {
    return this.#outlets?.tracer?.request(command, headers, perform) ?? perform()
  }

  /** Returns a sentence for each outlet whose receiver has failed more than once in a row. */
  failing(): string[] {
    const tallies =
      this.#outlets?.all.map(({ tally }) => tally).filter(({ failures }) => failures > 1) ?? []
    return tallies.map(({ name, lastFailure }) => `the outlet ${name} cannot send: ${lastFailure}`)
  }

  route(): Route {
    return route({
      method: 'POST',
      path: '/v1/webhooks/:name/events',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Internal: store the events of a webhook, and report which are settled',
      body: offerShape,
      answers: { 200: { shape: settledShape }, 404: { shape: problemShape } },
      handle: ({ params, body, request }) => {
        // What is taken here gets our signature.
        if (callerOf(request).kind !== 'agent')
          throw new RequestProblem('forbidden', 'only agents give each other events to send')
        const webhook = this.#outlets?.webhooks.all.find(
          ({ config }) => config.name === params.name,
        )
        if (webhook === undefined)
          throw new RequestProblem('not-found', `this agent has no webhook ${params.name}`)
        return { settled: webhook.take(checkBody('offer', offerShape.schema, body)) }
      },
    })
  }

  async close(): Promise<void> {
    await this.#outlets?.close()
  }
}
