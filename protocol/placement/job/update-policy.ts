/** How a service changes from one version to the next: the fields of `update`, with the values of those left out. */
import type { Millis } from '../../base/id.ts'
import { clamp } from '../../base/integer.ts'
import { durationMs } from '../../records/job/duration.ts'
import { fixedPorts, type JobSpec, stablePortNames } from '../../records/job/job.ts'
import type { Job } from './job.ts'
import { runsAlone } from './strict.ts'

export const progressDeadlineDefault = '10m'

/**
 * Returns how many slots must stay healthy while others are replaced or moved. By default none is stopped for its
 * successor. Where two cannot run side by side, because the user said so or because they need the same host port,
 * `parallel` slots may be without a healthy allocation.
 */
export function minHealthyOf(spec: JobSpec, count: number): number {
  const { minHealthy, order, parallel } = spec.update
  if (typeof minHealthy === 'number') return Math.min(minHealthy, count)
  if (minHealthy !== undefined) return Math.ceil((count * Number.parseInt(minHealthy, 10)) / 100)
  const isExclusive =
    order !== 'start-first' ||
    spec.type !== 'service' ||
    fixedPorts(spec).length + stablePortNames(spec).length > 0 ||
    runsAlone(spec)
  return isExclusive ? Math.max(0, count - parallel) : count
}

/**
 * True if the old allocation of a slot has to stop before the new one starts. Two allocations of a batch's slot would
 * do its work twice, two of a slot with a volume would destroy what is in it, and a service can ask for it with
 * `stop-first` or `singleton`.
 */
export function stopsFirst({ spec }: Pick<Job, 'spec'>): boolean {
  return spec.type === 'batch' || spec.update.order !== 'start-first' || runsAlone(spec)
}

/** How many slots try a new version before somebody promotes it. */
export function canariesOf({ update }: JobSpec, count: number): number {
  return clamp(update.canary ?? 0, 0, count)
}

export function progressDeadlineMs({ update }: JobSpec): Millis {
  return durationMs(update.progressDeadline ?? progressDeadlineDefault)
}

/** Whether the job goes back to its last healthy version by itself when a new one has failed. */
export function revertsItself({ update }: JobSpec): boolean {
  return update.autoRevert ?? true
}
