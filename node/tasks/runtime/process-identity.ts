/**
 * Tells whether a pid that was stored earlier still means the same process. Pids are reused, so a process is
 * identified by its pid, by its start in clock ticks since the boot (field 22 of `stat` in proc(5)), and by the
 * boot.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { attempt, readOrEmpty } from '../../base/attempt.ts'
import { lacksDescriptors } from '../../base/errors.ts'

export interface ProcessIdentity {
  readonly pid: number
  readonly startTicks: number
}

export interface ProcessStat extends ProcessIdentity {
  readonly state: string
  readonly parent: number
  readonly group: number
  readonly session: number
  /** User and system time in clock ticks, with that of children that have ended. */
  readonly cpuTicks: number
  readonly residentPages: number
}

/** Undefined when there is no such process. */
export function readProcess(pid: number): ProcessStat | undefined {
  return parseStat(readOrEmpty(`/proc/${pid}/stat`))
}

/** The name of the command may contain blanks and parentheses, so fields are counted from the last `)`. */
export function parseStat(stat: string): ProcessStat | undefined {
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const at = (field: number): number => Number(fields[field - 3])
  const pid = Number.parseInt(stat, 10)
  if (!Number.isSafeInteger(pid) || !Number.isSafeInteger(at(22))) return undefined
  return {
    pid,
    state: fields[0] ?? '?',
    parent: at(4),
    group: at(5),
    session: at(6),
    cpuTicks: at(14) + at(15) + at(16) + at(17),
    startTicks: at(22),
    residentPages: at(24),
  }
}

/** A zombie does not run. It has ended, and its parent has not asked for its exit code yet. */
export function isRunning(identity: ProcessIdentity): boolean {
  try {
    const found = parseStat(readFileSync(`/proc/${identity.pid}/stat`, 'latin1'))
    return found?.startTicks === identity.startTicks && found.state !== 'Z' && found.state !== 'X'
  } catch (error) {
    // A process has not ended because the agent cannot look at it.
    return lacksDescriptors(error) && existsSync(`/proc/${identity.pid}`)
  }
}

/** Empty on a system without /proc. */
export function allPids(): number[] {
  return existsSync('/proc') ? readdirSync('/proc').map(Number).filter(Boolean) : []
}

/** Returns false if there is no such process. */
export function kill(pid: number, signal: NodeJS.Signals | 0): boolean {
  return attempt(() => process.kill(pid, signal)) ?? false
}

export function readBootId(): string {
  return readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim()
}
