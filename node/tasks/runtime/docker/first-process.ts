/**
 * The first process of a container, as this machine sees it. It tells whether the container still runs when the
 * engine does not answer. If the engine runs on another machine, the pid means nothing here, so the process must be
 * in the container's control group.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { ContainerInspectInfo } from 'dockerode'
import { readOrEmpty } from '../../../base/attempt.ts'
import { type ProcessIdentity, readProcess } from '../process-identity.ts'

export function processOf({ Id, State }: ContainerInspectInfo): ProcessIdentity | undefined {
  if (!isOfContainer(State.Pid, Id)) return undefined
  const found = readProcess(State.Pid)
  return found && { pid: found.pid, startTicks: found.startTicks }
}

export function isOfContainer(pid: number, container: string): boolean {
  return pid > 0 && readOrEmpty(`/proc/${pid}/cgroup`).includes(container)
}

/** Runs a program of this machine in the network namespace of the process. */
export function runInNetwork(pid: number, ...command: string[]): Promise<unknown> {
  const words = [`--net=/proc/${pid}/ns/net`, ...command]
  return promisify(execFile)('nsenter', words, { timeout: 30_000 })
}
