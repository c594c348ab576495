/** `top --since`: graphs of hosts, or of one job. */

import type { HostUsage } from '../../api/host-usage.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import { hostGraphs, taskGraphs } from '../../client/graphs.ts'
import type { JobUsage } from '../../features/ended/shapes.ts'
import { type CommonOptions, print, printJson } from '../command.ts'
import { jobPath } from '../names.ts'
import { warnOfMissing } from '../text/missing.ts'
import { showGraphs } from '../text/usage-graph.ts'

export interface HistoryOptions extends CommonOptions {
  readonly since?: string
  readonly node?: string
}

export async function printHostHistory(
  client: Client,
  { since, node, json }: HistoryOptions,
): Promise<void> {
  const usage = await client.get<HostUsage>('/v1/host-usage', { since, node })
  warnOfMissing(usage.missing)
  if (usage.items.length === 0) throw new CommandFailure('no node reported its usage')
  if (json) return printJson(usage)
  print(
    usage.items.map((host) => showGraphs(host.node, hostGraphs(host), host.deployments)).join('\n'),
  )
}

export async function printJobHistory(
  client: Client,
  job: string,
  { since, node, json }: HistoryOptions,
): Promise<void> {
  if (job.endsWith('/')) throw new CommandFailure('--since takes one job, not a folder')
  const usage = await client.get<JobUsage>(`${jobPath(job)}/usage`, { since, node })
  warnOfMissing(usage.missing)
  // A deleted job may still have samples. Without any, this reports a wrong name.
  if (usage.samples.length === 0) await client.get(jobPath(job))
  if (json) return printJson(usage)
  print(showGraphs(job, taskGraphs(usage.samples, usage.stepMs), usage.deployments))
}
