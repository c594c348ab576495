/**
 * Which jobs give their instances an address of their own while the mesh is on. An instance has one address, so all of
 * its tasks must be able to share a network namespace, or to take turns with the address.
 */
import type { JobSpec } from '../records/job/job.ts'
import { isBeside, roleOf } from '../records/job/role.ts'

type Tasks = Pick<JobSpec, 'tasks'>

/** Containers get one where they can. Processes get one if they ask, or if a policy must identify them. */
export function wantsAddress(spec: Tasks, isUnderPolicy: boolean): boolean {
  if (!canHaveAddress(spec)) return false
  return isUnderPolicy || spec.tasks.some(({ process }) => process?.ownAddress ?? !process)
}

/** A job without an address cannot be under a network policy. */
export function canHaveAddress({ tasks }: Tasks): boolean {
  const connected = tasks.filter(({ docker }) => docker?.network !== 'none')
  const modes = new Set(connected.map(({ docker }) => docker?.network ?? 'process'))
  if (modes.size !== 1 || modes.has('host')) return false
  if (!modes.has('bridge')) return true
  const beside = connected.filter(isBeside)
  return connected.length === 1 || (beside.length === 1 && roleOf(beside[0]!) === 'main')
}

/** What to do about a job for which `canHaveAddress` is false. */
export const addressAdvice =
  'its tasks must be all processes, or all containers with `network: group`, or one container with `network: bridge`'
