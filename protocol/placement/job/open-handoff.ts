/** The handoff that a job waits for, as the records tell it. */
import { describeHandoff, type OpenHandoff, openHandoff } from '../../records/job/handoff.ts'
import type { Placed } from '../state/placed.ts'
import type { Job } from './job.ts'

export function openHandoffOf(job: Job, placed: readonly Placed[]): OpenHandoff | undefined {
  if (!placed.some(({ body }) => body.handoff)) return undefined
  const bodies = placed.map(({ body }) => body)
  if (job.spec.type !== 'system') return openHandoff(job.count, bodies)
  // All instances have the same slot. Those that wait for their turn are pending.
  const { id, slot, handoff } =
    bodies.find((each) => each.handoff && each.handoff.state !== 'pending') ??
    bodies.find((each) => each.handoff)!
  return { ...handoff!, slot, text: `${id}: ${describeHandoff(handoff!)}` }
}
