/** The usage of a job over time: the sum of its running and its ended instances on all nodes. */

import { jobOfRun } from '../../../protocol/records/job/job-id.ts'
import type { Backend } from '../../api/backend.ts'
import { deploymentMarks } from '../../api/deployment-marks.ts'
import { askEveryNode } from '../../api/every-node.ts'
import { wasForwarded } from '../../api/proxy.ts'
import { sumByTime } from '../../base/amounts.ts'
import { usageLimits } from '../../base/limits.ts'
import { pathOf } from '../../client/requests.ts'
import { name } from '../../http/parameter.ts'
import { problemAnswers } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { signalOf } from '../../http/stream.ts'
import { time, timeQuery } from '../../http/time-parameter.ts'
import type { Sample } from '../../tasks/usage/history.ts'
import { peakSteps } from '../../tasks/usage/steps.ts'
import { aligned } from '../../tasks/usage/sums.ts'
import type { EndedFiles } from './files.ts'
import { type JobUsage, jobUsageSchema } from './shapes.ts'

/** Running instances have no older samples, so an older sum would be too low. */
const dayMs = 86_400_000
const stepMs = usageLimits.intervalMs

export function jobUsageRoute(backend: Backend, files: EndedFiles): Route {
  return route({
    method: 'GET',
    path: '/v1/jobs/:id/usage',
    need: { role: 'read', subject: 'name' },
    summary: 'Get the total usage of a job over the last day, including ended instances',
    query: { node: name('Only the instances of this node.'), since: time('Only since this time.') },
    answers: {
      200: { shape: { name: 'JobUsage', schema: jobUsageSchema } },
      ...problemAnswers(404),
    },
    async handle({ params, query, request, reply }): Promise<JobUsage> {
      const [job, view] = [params.id!, backend.view()]
      const now = view.time()
      const since = Math.max(query.since?.(now) ?? 0, now - dayMs)
      const readOwn = async (): Promise<JobUsage> => {
        const samples = aligned(await ownSamples(backend, files, job, since), view.time())
        return { stepMs, samples, deployments: [], missing: [] }
      }
      if (wasForwarded(request)) return await readOwn()
      const path = `${pathOf('jobs', job, 'usage')}${timeQuery('since', since)}`
      const question = { path, schema: jobUsageSchema, node: query.node, readOwn }
      const { answers, missing } = await askEveryNode(backend, question, signalOf(reply))
      // Only the nodes that answered last have a later sample.
      const sums = sumByTime(answers.flatMap((each) => each.samples)).filter(({ at }) => at <= now)
      return {
        ...peakSteps(sums, stepMs),
        deployments: deploymentMarks(view, [job], since),
        missing,
      }
    },
  })
}

async function ownSamples(
  backend: Backend,
  files: EndedFiles,
  job: string,
  since: number,
): Promise<Sample[]> {
  const isOfJob = (id: string): boolean => id === job || jobOfRun(id) === job
  const byAllocation = new Map<string, readonly Sample[]>()
  for (const { body } of backend.view().allocations({ member: backend.self })) {
    if (!isOfJob(body.job)) continue
    const samples = body.tasks.flatMap(({ name }) =>
      backend.samples({ allocation: body.id, task: name }, since),
    )
    byAllocation.set(body.id, samples)
  }
  for (const [ended, usage] of await files.usageSince(job, since))
    if (isOfJob(ended.job))
      byAllocation.set(
        ended.allocation,
        usage.samples.filter(({ at }) => at >= since),
      )
  return sumByTime([...byAllocation.values()].flat())
}
