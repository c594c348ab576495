/**
 * A synthetic cluster and the tasks to fill it. A third of the machines each has 8, 16 and 32 cores, with 4 GiB for
 * each core. The sizes of the tasks are log-normal (σ = 1, correlation of CPU and memory 0.5). About 24 tasks fit on an
 * average machine, and none takes more than half of the smallest one. Together they need CPU and memory in the same
 * proportion as there is.
 */
import type { Random } from '../../protocol/base/random.ts'
import type { Demand, TraceMember } from '../trace/trace.ts'

const cores = [8, 16, 32]
const memoryPerCore = 4096
const tasksPerMachine = 24
/** The mean of the log-normal distribution divided by its median: e^(σ²/2). */
const meanOverMedian = Math.exp(0.5)
const largest = 4000
const smallest = 10

export function mixedMembers(count: number): TraceMember[] {
  return Array.from({ length: count }, (_, i) => {
    const size = cores[i % cores.length]!
    const name = `member-${String(i).padStart(6, '0')}`
    return { name, cpu: size * 1000, memory: size * memoryPerCore, devices: 0, model: '' }
  })
}

/** Draws tasks until they need this ratio of the CPU of all machines. */
export function mixedTasks(
  members: readonly TraceMember[],
  ratio: number,
  random: Random,
): Demand[] {
  const capacity = members.reduce((sum, { cpu }) => sum + cpu, 0)
  const median = capacity / members.length / tasksPerMachine / meanOverMedian
  const tasks: Demand[] = []
  for (let asked = 0; asked < ratio * capacity;) {
    const z = normal(random)
    const other = (z + Math.sqrt(3) * normal(random)) / 2
    const cpu = sized(median * Math.exp(z))
    const memory = Math.floor((sized(median * Math.exp(other)) * memoryPerCore) / 1000)
    tasks.push({ cpu, memory, devices: 0, shareMilli: 0, models: [] })
    asked += cpu
  }
  return tasks
}

function sized(millicores: number): number {
  return Math.round(Math.max(smallest, Math.min(largest, millicores)))
}

/** The sum of twelve uniform draws, less six, is nearly normal, and bounded. */
function normal(random: Random): number {
  let sum = -6
  for (let i = 0; i < 12; i++) sum += random.uint32() / 2 ** 32
  return sum
}
