/** What the kernel is told about the CPU and the memory of a task. Processes and containers get the same. */
import { takenByTask } from '../../../../protocol/records/job/resources.ts'
import type { TaskSpec } from '../../../../protocol/records/job/task.ts'
import { limitsOf } from '../../../../protocol/records/job/task-limits.ts'
import { bytesPerMib } from '../runtime.ts'

export interface Bounds {
  /** The weight in version 1 of control groups and in Docker: 1024 for a core. */
  readonly cpuShares: number
  /** It runs only while nothing else wants the core. */
  readonly isIdle: boolean
  /** The task may use so much of each `cpuPeriodUs`. 0 is no limit, here and for the memory. */
  readonly cpuQuotaUs: number
  readonly softMemoryBytes: number
  readonly hardMemoryBytes: number
  /** The kernel adds so many thousandths of the machine's memory to what it uses, when it chooses whom to kill. */
  readonly oomScore: number
}

export const cpuPeriodUs = 100_000
/** The kernel refuses a shorter share of a period, and weights beyond these. */
const quotaMinUs = 1000
const [sharesMin, sharesMax] = [2, 262_144]
/** A sensitive task with the usual 100 millicores weighs as much as ten cores. */
const sensitiveFactor = 100
const overRequestScore = 900

export function boundsOf(task: Pick<TaskSpec, 'resources' | 'limits' | 'docker'>): Bounds {
  const { latency, memory } = task.resources
  const limits = limitsOf(task)
  const factor = latency === undefined ? 1 : { sensitive: sensitiveFactor, tolerant: 0 }[latency]
  const shares = Math.floor((takenByTask(task.resources).cpu * factor * 1024) / 1000)
  return {
    cpuShares: Math.min(sharesMax, Math.max(sharesMin, shares)),
    isIdle: latency === 'tolerant',
    cpuQuotaUs: limits.cpu && Math.max(quotaMinUs, (limits.cpu * cpuPeriodUs) / 1000),
    softMemoryBytes: Math.min(memory, limits.memory || memory) * bytesPerMib,
    hardMemoryBytes: limits.memory * bytesPerMib,
    oomScore: limits.memory === 0 || limits.memory > memory ? overRequestScore : 0,
  }
}
