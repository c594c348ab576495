/**
 * Finds the names processes that an agent has started. They outlive an agent that is killed, and work in `/`. But they
 * and their successors inherit its PATH, so an entry of that tells whose they are.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** `data` is the data directory of the agent. The directory of the entry does not exist. */
export function markedPath(path: string, data: string): string {
  return `${path}:${join(data, 'no-programs')}`
}

export function namesProcesses(data: string): number[] {
  return processesOf(data, '/discovery/process.')
}

function processesOf(data: string, program: string): number[] {
  if (process.platform !== 'linux') return []
  const isOfAgent = (variable: string): boolean =>
    variable.startsWith('PATH=') && variable.endsWith(markedPath('', data))
  return readdirSync('/proc')
    .filter((name) => /^[0-9]+$/.test(name))
    .filter((pid) => fileOf(pid, 'cmdline').includes(program))
    .filter((pid) => fileOf(pid, 'environ').split('\0').some(isOfAgent))
    .map(Number)
}

/** After SIGTERM they remove their socket, but leave the tunnel. A test may have frozen them. */
export function endNamesProcesses(data: string): void {
  for (const pid of [...namesProcesses(data), ...processesOf(data, 'wireguard-go')])
    try {
      process.kill(pid, 'SIGTERM')
      process.kill(pid, 'SIGCONT')
    } catch {
      // It has ended already.
    }
}

function fileOf(pid: string, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8')
  } catch {
    return ''
  }
}
