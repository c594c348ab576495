/** Finds the processes of an ingress by their arguments. A note of their numbers would be missing after a full disk. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { ingressUser } from './messages.ts'

/** Returns the pids of those that an agent with this data directory has started. Only Linux tells of any. */
export function workersOf(data: string): number[] {
  const pids = existsSync('/proc') ? readdirSync('/proc').map(Number).filter(Boolean) : []
  return pids.filter((pid) => isWorker(pid, data))
}

/** A task can have any arguments, but not one of these users. */
export function isWorker(pid: number, data: string): boolean {
  try {
    const mark = `\0{"data":${JSON.stringify(data)},`
    if (!readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(mark)) return false
    const [, uid] = /^Uid:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? []
    return [process.getuid?.(), ingressUser].includes(Number(uid))
  } catch {
    return false
  }
}
