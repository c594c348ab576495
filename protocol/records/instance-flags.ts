/** The state of a sharded allocation in one byte. Each node has it from the host's list, and counts by it. */
import {
  type AllocationBody,
  isBackingOff,
  isComingUp,
  isEnded,
  isLive,
  isProven,
  troubleOf,
} from './allocation.ts'

export const instanceFlags = {
  live: 1,
  begun: 2,
  running: 4,
  healthy: 8,
  proven: 16,
  troubled: 32,
  stopping: 64,
} as const

export type InstanceFlag = keyof typeof instanceFlags

export function flagsOf(body: AllocationBody): number {
  if (!isLive(body.state)) return isEnded(body.state) ? 0 : instanceFlags.stopping
  const { live, begun, running, healthy, proven, troubled } = instanceFlags
  let flags: number = live
  if (body.state === 'running') flags |= isBackingOff(body) ? begun : begun | running
  if (body.state === 'running' && body.healthy) flags |= healthy
  if (isProven(body)) flags |= proven
  if (!isComingUp(body, Infinity, 0) && troubleOf(body) !== undefined) flags |= troubled
  return flags
}
