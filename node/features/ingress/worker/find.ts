/** Finds the processes of an ingress by their arguments. A note of their numbers would be missing after a full disk. */
import { readOrEmpty } from '../../../base/attempt.ts'
import { allPids } from '../../../tasks/runtime/process-identity.ts'
import { ingressUser } from './messages.ts'

/** Returns the pids of those that an agent with this data directory has started. Only Linux tells of any. */
export function workersOf(data: string): number[] {
  return allPids().filter((pid) => isWorker(pid, data))
}

/** A task can have any arguments, but not one of these users. */
export function isWorker(pid: number, data: string): boolean {
  const mark = `\0{"data":${JSON.stringify(data)},`
  if (!readOrEmpty(`/proc/${pid}/cmdline`).includes(mark)) return false
  const [, uid] = /^Uid:\s+(\d+)/m.exec(readOrEmpty(`/proc/${pid}/status`)) ?? []
  return [process.getuid?.(), ingressUser].includes(Number(uid))
}
