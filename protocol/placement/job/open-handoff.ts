/** The handoff that a job waits for, as the records tell it. */
import { type OpenHandoff, openHandoff } from '../../records/job/handoff.ts'
import type { Placed } from '../state/placed.ts'
import type { Job } from './job.ts'

export function openHandoffOf(job: Job, placed: readonly Placed[]): OpenHandoff | undefined {
  if (!placed.some(({ body }) => body.handoff)) return undefined
  const bodies = placed.map(({ body }) => body)
  return openHandoff(job.count, bodies)
}
