/** The route by which agents give each other the events of webhooks. */
import { callerOf } from '../../api/auth/caller.ts'
import { checkBody } from '../../http/body.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { offerShape, settledShape } from './webhooks/offer.ts'
import type { Webhook } from './webhooks/webhook.ts'

export function webhookRoute(webhooks: () => readonly Webhook[]): Route {
  return route({
    method: 'POST',
    path: '/v1/webhooks/:name/events',
    need: { role: 'admin', subject: 'cluster' },
    summary: 'Internal: store the events of a webhook, and report which are settled',
    body: offerShape,
    answers: { 200: { shape: settledShape }, ...problemAnswers(404) },
    handle: ({ params, body, request }) => {
      // What is taken here gets our signature.
      if (callerOf(request).kind !== 'agent')
        throw new RequestProblem('forbidden', 'only agents can forward events for delivery')
      const webhook = webhooks().find(({ config }) => config.name === params.name)
      if (webhook === undefined)
        throw new RequestProblem('not-found', `this agent has no webhook ${params.name}`)
      return { settled: webhook.take(checkBody('offer', offerShape.schema, body)) }
    },
  })
}
