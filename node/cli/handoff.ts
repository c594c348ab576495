/** Follows the handoffs of a job's instances. */

import { describeHandoff, handoffTaskOf } from '../../protocol/records/handoff.ts'
import type { Allocation } from '../api/allocations.ts'
import type { Job } from '../api/jobs.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { jobPath } from './names.ts'
import { hasEnded } from './ps.ts'
import { type QuorumOptions, quorumQuery } from './quorum.ts'
import { defaultTimeoutMs, type WaitOptions, waitFor } from './wait.ts'

interface HandoffLine {
  readonly text: string
  readonly state: NonNullable<Allocation['handoff']>['state']
}

/** The instances that a scale-down has yet to remove. */
export function surplusOf(count: number, all: readonly Allocation[]): Allocation[] {
  return all.filter((each) => each.slot >= count && !hasEnded(each))
}

/** Describes the handoff of the highest instance that has one. */
export function handoffAmong(all: readonly Allocation[]): HandoffLine | undefined {
  const { slot, handoff } = all.toSorted((a, b) => b.slot - a.slot).find((it) => it.handoff) ?? {}
  return handoff && { text: `instance ${slot}: ${describeHandoff(handoff)}`, state: handoff.state }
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
  if (!needsHandoff(before, count)) return
  const refusal = await refusalOfScaleDown(client, { id, count }, options.timeout)
  if (refusal === undefined) return
  await client.post(`${jobPath(id)}/scale`, { count: before.count }, quorumQuery(options))
  throw new CommandFailure(`${id} cannot be scaled to ${count}: ${refusal}`, [
    `the count stays at ${before.count}`,
  ])
}

/** Waits for the first answer to a scale-down. Returns the reason if it is a refusal. */
async function refusalOfScaleDown(
  client: Client,
  { id, count }: Pick<Job, 'id' | 'count'>,
  timeoutMs = defaultTimeoutMs,
): Promise<string | undefined> {
  const look = async () => {
    const surplus = surplusOf(count, await client.list<Allocation>(`${jobPath(id)}/allocations`))
    const line = handoffAmong(surplus.filter(({ handoff }) => handoff?.count === count))
    const isDone = surplus.length === 0 || (line !== undefined && line.state !== 'pending')
    const text = line?.text ?? (isDone ? 'handoff done' : 'waiting for the handoff')
    return { text: `${id}: ${text}`, isDone, line }
  }
  const { line } = await waitFor(look, timeoutMs, (passed) => {
    return new CommandFailure(`the handoff of ${id} has not answered after ${passed}`, [
      `the scale-down continues; \`starling ps ${id}\` shows its progress`,
    ])
  })
  return line?.state === 'refused' ? line.text : undefined
}
