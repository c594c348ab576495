/** Collects the usage of hosts from their agents. */

import { callerOf, covers } from '../../api/auth/caller.ts'
import { viewFor } from '../../api/auth/visible.ts'
import type { Backend } from '../../api/backend.ts'
import { deploymentMarks } from '../../api/deployment-marks.ts'
import { askEveryNode } from '../../api/every-node.ts'
import { type Host, type HostUsage, hostUsageSchema } from '../../api/host-usage.ts'
import { wasForwarded } from '../../api/proxy.ts'
import { name } from '../../http/parameter.ts'
import { problemAnswers } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { signalOf } from '../../http/stream.ts'
import { time, timeQuery } from '../../http/time-parameter.ts'

export function hostUsageRoute(
  backend: Backend,
  readHost: (since: number | undefined) => Promise<Host>,
): Route {
  return route({
    method: 'GET',
    path: '/v1/host-usage',
    need: { role: 'read', subject: 'shared' },
    summary: 'Get the load average and the used memory and disk of each machine, in MiB',
    query: {
      node: name('Only this node.'),
      since: time('Also return the history since this time, for seven days at most.'),
    },
    answers: {
      200: { shape: { name: 'HostUsage', schema: hostUsageSchema } },
      ...problemAnswers(404),
    },
    async handle({ query, request, reply }): Promise<HostUsage> {
      const view = viewFor(backend, request)
      const since = query.since?.(view.time())
      const readOwn = async (): Promise<HostUsage> => ({
        items: [await readHost(since)],
        missing: [],
      })
      if (wasForwarded(request)) return await readOwn()
      const path = `/v1/host-usage${timeQuery('since', since)}`
      const question = { path, schema: hostUsageSchema, node: query.node, readOwn }
      const { answers, missing } = await askEveryNode(backend, question, signalOf(reply))
      const items = answers
        .flatMap((each) => each.items)
        .map((host) => {
          if (since === undefined) return host
          const scope = { member: host.nodeId }
          const held = backend
            .view()
            .allocations(scope)
            .map(({ body }) => body.job)
          const sharded = view.shardedJobs(scope).filter((id) => view.specs(id))
          const jobs = [...held.filter((id) => covers(callerOf(request), id)), ...sharded]
          return { ...host, deployments: deploymentMarks(view, jobs, since) }
        })
      return { items: items.sort((a, b) => (a.node < b.node ? -1 : 1)), missing }
    },
  })
}
