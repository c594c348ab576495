/** Describes the plan of a job, for `starling plan` and the console. */
import type { Plan } from '../api/plan.ts'
import { counted, whole } from './units.ts'

export type Preempted = NonNullable<Plan['slots'][number]['preempts']>[number]

/** `2 instances would be replaced, 1 would start, 3 unchanged`. */
export function summaryOf({ allocations, slots, nextTimes }: Plan): string {
  const { added, removed, replaced, changed, kept } = allocations
  const ended = slots.filter(({ action }) => action === 'ended').length
  const parts = [
    [replaced, 'would be replaced'],
    [added, 'would start'],
    [removed, 'would stop'],
    [changed, 'would be updated in place'],
    [kept, 'unchanged'],
    [ended, 'already ended'],
  ] as const
  const clauses = parts
    .filter(([count]) => count > 0)
    .map(([count, outcome], i) => {
      const subject = i === 0 ? counted(count, 'instance') : whole(count)
      return `${subject} ${outcome}`
    })
  if (clauses.length > 0) return clauses.join(', ')
  return nextTimes ? 'No instance would start now' : 'No instance would start'
}

/** `starling why` shows the others. */
const reasonsMax = 5

/** Why instances would wait, the most frequent reason first. If there are several, each has its count. */
export function reasonsToWait({ slots }: Plan): string[] {
  const counts = new Map<string, number>()
  for (const { waitsFor } of slots)
    if (waitsFor !== undefined) counts.set(waitsFor, (counts.get(waitsFor) ?? 0) + 1)
  return [...counts]
    .sort(([, a], [, b]) => b - a)
    .slice(0, reasonsMax)
    .map(([reason, count]) =>
      counts.size > 1 ? `${reason} (${counted(count, 'instance')})` : reason,
    )
}

/** The job is absent if the caller may not read its folder. */
export function describePreempted({ job, slot, because }: Preempted): string {
  const name = job === undefined ? 'an instance in another folder' : `${job} instance ${slot}`
  return `${name} (${because === 'borrowed' ? 'borrowed capacity' : 'lower priority'})`
}

export function pauseEnds({ job, version }: Plan): string {
  return `The rollout of version ${version} was paused, but this one is not. \`starling pause ${job}\` pauses it.`
}

export const retrySentence = 'The job is unchanged. It failed, so it would be retried.'
