/**
 * Strict slots: those that never run twice at once, not even while the cluster is cut in two (../strict/). A
 * slot whose volume waits for its node is none of them, since it can run only there.
 */
import type { JobSpec } from '../../records/job/job.ts'
import { hasKeptVolumes } from '../../records/job/volume.ts'
import type { Job } from './job.ts'

type Told = Partial<Pick<JobSpec, 'type' | 'singleton' | 'volumes'>>

export function isStrict(spec: Told): boolean {
  return spec.singleton === true || leavesVolumes(spec)
}

/** Whether the job is strict, or the version that its slots fall back to. */
export function hasStrictVersion(job: Job | undefined): boolean {
  return job !== undefined && (isStrict(job.spec) || isStrict(job.proven?.spec ?? {}))
}

/**
 * Whether a slot goes on elsewhere when the node that has its volumes is lost, with empty ones or with copies. It waits
 * if one of them does.
 */
export function leavesVolumes({ type, volumes = [] }: Pick<Told, 'type' | 'volumes'>): boolean {
  if (type === 'system') return false
  const ofSlot = volumes.filter(({ keep = 'slot' }) => keep === 'slot')
  return ofSlot.length > 0 && ofSlot.every(({ onLost = 'wait' }) => onLost !== 'wait')
}

/** Whether the old instance of a slot always has to stop before the next one starts. */
export function runsAlone(spec: Told): boolean {
  return spec.singleton === true || hasKeptVolumes(spec)
}
