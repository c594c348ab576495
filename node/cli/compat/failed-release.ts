/** Explains a failed `up`: what the failed task last printed, and what became of each service. */

import type { Allocation } from '../../api/allocations.ts'
import type { Job } from '../../api/jobs.ts'
import type { Plan } from '../../api/plan.ts'
import { within } from '../../base/within.ts'
import type { Client } from '../../client/client.ts'
import { jobPath, pathOf } from '../names.ts'
import { lastOutputs, showOutput } from '../text/failures.ts'

const readMs = 5000

/** Never rejects, because the node with the log may be the reason for the failure. */
export function lastOutputOf(client: Client, id: string, version: string): Promise<string[]> {
  const read = async (): Promise<string[]> => {
    const all = await client.list<Allocation>(`${jobPath(id)}/allocations`)
    const [last] = all
      .filter((each) => each.version === version && !each.healthy)
      .filter(({ tasks }) => tasks.some(({ startedAt }) => startedAt !== undefined))
      .sort((a, b) => b.createdAt - a.createdAt)
    if (last === undefined) return []
    const outputs = await lastOutputs(
      (allocation, query) =>
        client.get(`${pathOf('allocations', allocation)}/logs`, query).then(String),
      [{ allocation: last, reason: '' }],
    )
    return outputs.flatMap((output) => showOutput(output).trimEnd().split('\n'))
  }
  return within(
    read().catch(() => []),
    readMs,
    () => [],
  )
}

export function outcomesOf(
  plans: readonly Plan[],
  before: readonly Job[],
  now: readonly Job[],
): string[] {
  return plans.map((plan) => {
    const [earlier, job] = [before, now].map((all) => all.find(({ id }) => id === plan.job))
    if (job !== undefined && job.version !== earlier?.version) return `${job.id}: ${stateOf(job)}`
    return `${plan.job}: ${plan.effect === 'none' ? 'unchanged' : 'not deployed'}`
  })
}

function stateOf({ state, version, deployment }: Job): string {
  switch (deployment?.state) {
    case 'successful':
      return `updated to version ${version}`
    case 'running':
      return `updating to version ${version}`
    case 'reverted':
      return `rolled back to version ${deployment.runs ?? version}`
    default:
      return `${deployment?.state ?? state}, version ${version}`
  }
}
