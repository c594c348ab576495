/** What the processes of a task use. Without a control group, the children of its wrapper are added up. */
import { readOrEmpty } from '../../../base/attempt.ts'
import type { Cgroup } from '../cgroup.ts'
import { CpuMeter } from '../cpu-meter.ts'
import { readProcess } from '../process-identity.ts'
import { bytesPerMib, type TaskStats } from '../runtime.ts'
import type { TaskRecord } from '../task-directory.ts'

/** USER_HZ is 100 on every Linux that Node.js runs on. Only some arm64 systems have larger pages. */
const ticksPerSecond = 100
const pageBytes = 4096

export class ProcessUsage {
  readonly #pid: number
  readonly #cgroup: Cgroup
  readonly #meter: CpuMeter
  #cpuSeconds = 0

  constructor(record: TaskRecord, cgroup: Cgroup) {
    this.#pid = record.wrapper.pid
    this.#cgroup = cgroup
    // It is wrong if the machine's clock was set since.
    this.#meter = new CpuMeter(Date.now() - record.startedAt)
  }

  measure(): TaskStats {
    const { cpuSeconds, memory } = this.#cgroup.usage() ?? measureTree(this.#pid)
    // The time of a child is missing from the sum if it has ended and its parent has, too.
    this.#cpuSeconds = Math.max(this.#cpuSeconds, cpuSeconds)
    return {
      cpuSeconds: this.#cpuSeconds,
      cpu: this.#meter.read(this.#cpuSeconds),
      memory,
      peakMemory: this.#cgroup.peakMemory(),
    }
  }
}

function measureTree(root: number): Omit<TaskStats, 'cpu'> {
  let ticks = 0
  let pages = 0
  const pids = [root]
  for (const pid of pids) {
    const found = readProcess(pid)
    if (!found) continue
    ticks += found.cpuTicks
    pages += found.residentPages
    pids.push(...children(pid))
  }
  return {
    cpuSeconds: ticks / ticksPerSecond,
    memory: Math.ceil((pages * pageBytes) / bytesPerMib),
  }
}

function children(pid: number): number[] {
  const list = readOrEmpty(`/proc/${pid}/task/${pid}/children`).trim()
  return list === '' ? [] : list.split(' ').map(Number)
}
