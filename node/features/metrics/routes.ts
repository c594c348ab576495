/**
 * The figures of all agents, through any one of them. So a Prometheus that runs as a task needs to reach only the API
 * of its own node, with the token of its task, even if the other agents listen on their loopback.
 */
import { text as readText } from 'node:stream/consumers'
import type { MemberId } from '../../../protocol/base/id.ts'
import { callerOf } from '../../api/auth/caller.ts'
import { visibleMetrics } from '../../api/auth/visible.ts'
import type { Backend } from '../../api/backend.ts'
import { findNode } from '../../api/find.ts'
import { answerTimeoutMs, ask, forward } from '../../api/proxy.ts'
import { targetGroupsShape } from '../../api/services/prometheus.ts'
import { problemAnswers } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { signalOf } from '../../http/stream.ts'

export function metricsRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/nodes/http_sd',
      need: { role: 'read', subject: 'shared' },
      forTasks: true,
      summary: 'List agents for Prometheus `http_sd_configs`',
      answers: { 200: { shape: targetGroupsShape } },
      handle({ request }) {
        const targets = [request.headers.host ?? 'localhost']
        const here = backend.view().nodeBriefs()
        // A node that is down is asked, too, and Prometheus says since when it does not answer.
        const members = here.filter(({ state }) => state !== 'left')
        return members.map(({ id, body }) => {
          const path = `/v1/nodes/${encodeURIComponent(id)}/metrics`
          return { targets, labels: { instance: body?.name ?? id, __metrics_path__: path } }
        })
      },
    }),
    route({
      method: 'GET',
      path: '/v1/nodes/:id/metrics',
      need: { role: 'read', subject: 'own' },
      forTasks: true,
      summary: 'Get the Prometheus metrics of another node',
      answers: { 200: { mediaType: 'text/plain' }, ...problemAnswers(404, 502) },
      async handle({ params, request, reply }) {
        const member = findNode(backend.view(), params.id!).id
        const [caller, isOwn] = [callerOf(request), member === backend.self]
        if (!isOwn && caller.folders === null) return forward(backend, member, request, reply)
        const all = await (isOwn ? backend.metrics() : metricsOf(backend, member, signalOf(reply)))
        reply.type('text/plain; version=0.0.4; charset=utf-8')
        return visibleMetrics(caller, all)
      },
    }),
  ]
}

async function metricsOf(backend: Backend, member: MemberId, signal: AbortSignal): Promise<string> {
  return await readText(await ask(backend, member, '/metrics', signal, answerTimeoutMs))
}
