/** Reads the CPU time and the memory of a node's processes from the node's own /proc. */
import { readdirSync, readFileSync } from 'node:fs'

export interface Memory {
  /** The proportional set size, which divides a shared page among the processes that map it. */
  readonly pssMiB: number
  /** The part of it that no file backs. */
  readonly anonymousMiB: number
}

/** The unit of /proc/<pid>/stat. */
const ticksPerSecond = 100

/** The directories of all processes except the tasks, which are BusyBox on both systems. */
function systemProcesses(proc: string): string[] {
  return readdirSync(proc)
    .filter((name) => /^[0-9]+$/.test(name))
    .map((name) => `${proc}/${name}`)
    .filter((directory) => !['', 'busybox\n'].includes(readIfThere(`${directory}/comm`)))
}

/** The agent and the processes that it keeps for tasks. Process 1 belongs to the benchmark. */
export function agentProcesses(proc: string): string[] {
  return systemProcesses(proc).filter((directory) => directory !== `${proc}/1`)
}

/** Includes children that have ended. Process 1 counts, because it reaps orphans. */
export function cpuSeconds(proc: string): number {
  return sum(systemProcesses(proc).flatMap(cpuTimes))
}

/** The CPU time of the commands that this process has run to their end. */
export function childrenCpuSeconds(): number {
  return sum(cpuTimes('/proc/self').slice(2))
}

export function memoryOf(proc: string): Memory {
  const rollups = agentProcesses(proc).map((directory) => readIfThere(`${directory}/smaps_rollup`))
  const total = (field: string) => sum(rollups.map((text) => fieldMiB(text, field)))
  return { pssMiB: total('Pss'), anonymousMiB: total('Pss_Anon') }
}

export function availableMiB(): number {
  return fieldMiB(readFileSync('/proc/meminfo', 'utf8'), 'MemAvailable')
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

/** A process can end, and a file can be missing, at any time. */
export function readIfThere(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

/** utime, stime, cutime and cstime, in seconds. */
function cpuTimes(directory: string): number[] {
  const stat = readIfThere(`${directory}/stat`)
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return fields.slice(11, 15).map((ticks) => Number(ticks) / ticksPerSecond)
}

function fieldMiB(text: string, field: string): number {
  return Number(new RegExp(`^${field}: +([0-9]+)`, 'm').exec(text)?.[1] ?? 0) / 1024
}
