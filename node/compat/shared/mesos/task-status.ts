/** The state, the health and the addresses of an allocation as a Mesos task. Marathon reports the same. */
import type { AllocationView } from '../../../../protocol/contract/view.ts'
import { isBackingOff } from '../../../../protocol/records/allocation.ts'
import type { CallerView } from '../caller-view.ts'

export const states = {
  pending: 'TASK_STAGING',
  starting: 'TASK_STARTING',
  running: 'TASK_RUNNING',
  stopping: 'TASK_KILLING',
  complete: 'TASK_KILLED',
  failed: 'TASK_FAILED',
  lost: 'TASK_UNREACHABLE',
}

export function stateOf({ state, body }: Pick<AllocationView, 'state' | 'body'>): string {
  if (state === 'running' && isBackingOff(body)) return states.pending
  return state === 'complete' && body.tries !== undefined && body.reason === null
    ? 'TASK_FINISHED'
    : states[state]
}

export function addressesOf(site: CallerView, { member, body }: AllocationView) {
  const ipAddress = site.view.slotAddress(body.job, body.slot) ?? site.view.hostOf({ member, body })
  return ipAddress ? [{ ipAddress, protocol: ipAddress.includes(':') ? 'IPv6' : 'IPv4' }] : []
}

/** Returns whether the checks pass, or undefined while the task has time to come up. */
export function healthOf({ state, body, isComingUp }: AllocationView): boolean | undefined {
  return state !== 'running' || isComingUp ? undefined : body.healthy
}
