/** Follows the handoffs of a job's instances. */

import { handoffTaskOf, isStuck, type OpenHandoff } from '../../protocol/records/job/handoff.ts'
import type { Allocation } from '../api/allocations.ts'
import type { Job } from '../api/jobs.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { jobPath } from './names.ts'
import { hasEnded } from './ps.ts'
import { type QuorumOptions, quorumQuery } from './quorum.ts'
import { defaultTimeoutMs, type WaitOptions, waitFor } from './wait.ts'

/** The instances that a scale-down has yet to remove. */
export function surplusOf(count: number, all: readonly Allocation[]): Allocation[] {
  return all.filter((each) => each.slot >= count && !hasEnded(each))
}

export function needsHandoff({ spec, count: before }: Job, count: number): boolean {
  return handoffTaskOf(spec) !== undefined && count > 0 && count < before
}

/** Follows a change of the count. A refused scale-down would otherwise begin later, when nobody expects it. */
export async function undoIfRefused(
  client: Client,
  before: Job,
  count: number,
  options: WaitOptions & QuorumOptions,
): Promise<void> {
  const { id } = before
  const isUnderWay = before.handoff?.count === count
  if (!needsHandoff(before, count) && !isUnderWay) return
  const refusal = await refusalOfScaleDown(client, before, count, options.timeout)
  if (refusal === undefined) return
  // Higher instances may have been removed already.
  const kept = Math.min(before.count, refusal.slot + 1)
  await client.post(`${jobPath(id)}/scale`, { count: kept }, quorumQuery(options))
  throw new CommandFailure(`${id} cannot be scaled to ${count}: ${refusal.text}`, [
    `the count ${kept === before.count ? 'stays at' : 'is now'} ${kept}`,
  ])
}

/** Waits for the first answer to a scale-down. Returns it if it is a refusal. */
async function refusalOfScaleDown(
  client: Client,
  { id, count: before }: Job,
  count: number,
  timeoutMs = defaultTimeoutMs,
): Promise<OpenHandoff | undefined> {
  const look = async () => {
    const all = await client.list<Allocation>(`${jobPath(id)}/allocations`)
    const { handoff: open } = await client.get<Job>(jobPath(id))
    const isEarlier = open?.state === 'interrupted' && open.slot >= before
    const line = open?.count === count && !isEarlier ? open : undefined
    const isDone = line ? line.state !== 'pending' : surplusOf(count, all).length === 0
    const text = line?.text ?? (isDone ? 'handoff done' : 'waiting for the handoff')
    return { text: `${id}: ${text}`, isDone, line }
  }
  const { line } = await waitFor(look, timeoutMs, (passed) => {
    return new CommandFailure(`the handoff of ${id} has not answered after ${passed}`, [
      `the scale-down continues; \`starling ps ${id}\` shows its progress`,
    ])
  })
  return line && isStuck(line) ? line : undefined
}
