/** Finds the processes of an ingress by their arguments. A note of their numbers would be missing after a full disk. */
import { readlinkSync } from 'node:fs'
import { attempt, readOrEmpty } from '../../../base/attempt.ts'
import { allPids, kill } from '../../../tasks/runtime/process-identity.ts'
import { ingressUser } from './messages.ts'

/** Returns the pids of those that an agent with this data directory has started. Only Linux tells of any. */
export function workersOf(data: string): number[] {
  return allPids().filter((pid) => isWorker(pid, data))
}

/** Stops all but the `kept` newest ones. */
export function stopWorkers(data: string, kept = 0): void {
  const startOf = (pid: number): number =>
    Number(readOrEmpty(`/proc/${pid}/stat`).split(') ').at(-1)!.split(' ')[19] ?? 0)
  // An agent in a container may have another directory at the same path.
  const networkOf = (pid: number) => attempt(() => readlinkSync(`/proc/${pid}/ns/net`))
  const isHere = (pid: number): boolean =>
    [undefined, networkOf(process.pid)].includes(networkOf(pid))
  const newestFirst = workersOf(data)
    .filter(isHere)
    .sort((a, b) => startOf(b) - startOf(a))
  for (const pid of newestFirst.slice(kept)) kill(pid, 'SIGTERM')
}

/** A task can have any arguments, but not one of these users. */
export function isWorker(pid: number, data: string): boolean {
  const mark = `\0{"data":${JSON.stringify(data)},`
  if (!readOrEmpty(`/proc/${pid}/cmdline`).includes(mark)) return false
  const [, uid] = /^Uid:\s+(\d+)/m.exec(readOrEmpty(`/proc/${pid}/status`)) ?? []
  return [process.getuid?.(), ingressUser].includes(Number(uid))
}
