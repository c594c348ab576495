/**
 * The first process of a container, as this machine sees it. It tells whether the container still runs when the
 * engine does not answer. If the engine runs on another machine, the pid means nothing here, so the process must be
 * in the container's control group.
 */
import { readFileSync } from 'node:fs'
import type { ContainerInspectInfo } from 'dockerode'
import { type ProcessIdentity, readProcess } from '../process-identity.ts'

export function processOf({ Id, State }: ContainerInspectInfo): ProcessIdentity | undefined {
  if (!isOfContainer(State.Pid, Id)) return undefined
  const found = readProcess(State.Pid)
  return found && { pid: found.pid, startTicks: found.startTicks }
}

export function isOfContainer(pid: number, container: string): boolean {
  try {
    return pid > 0 && readFileSync(`/proc/${pid}/cgroup`, 'latin1').includes(container)
  } catch {
    return false
  }
}
