/**
 * Reads a log in the Standard Workload Format of the Parallel Workloads Archive (Chapin et al., JSSPP 1999), from the
 * file `log.swf`. It knows only processors. They are put into machines of eight cores, each core with 1 GiB, and a job
 * that needs more than one machine becomes several tasks.
 *
 * The jobs of queue 0 are interactive, and count as urgent. In a log without queues those of the groups with even
 * numbers do.
 */
import { BrokenTrace } from './broken-trace.ts'
import type { Open } from './table.ts'
import type { Trace, TraceTask } from './trace.ts'

const cores = 8
const fields = 18
const processorsMax = 1_000_000

const sizeOf = (count: number) => ({ cpu: count * 1000, memory: count * 1024, devices: 0 })

export function readSwf(open: Open): Trace {
  const { path: file, text: content } = open('log.swf')
  const processors = Number(/^; *MaxProcs: *(\d+)/m.exec(content)?.[1])
  if (!(processors > 0 && processors <= processorsMax))
    throw new BrokenTrace(
      file,
      undefined,
      `needs a line "; MaxProcs: N" with up to ${processorsMax}`,
    )
  const tasks = content.split(/\r?\n/).flatMap((line, i) => {
    if (/^\s*(;|$)/.test(line)) return []
    const numbers = line.trim().split(/\s+/).map(Number)
    if (numbers.length === fields && numbers.every(Number.isFinite) && numbers[4]! <= processors)
      return tasksOf(numbers)
    throw new BrokenTrace(file, i + 1, `is not a job of ${fields} numbers that fits the machine`)
  })
  const members = Array.from({ length: Math.ceil(processors / cores) }, (_, i) => ({
    name: `machine-${i}`,
    model: '',
    ...sizeOf(cores),
  }))
  return { members, tasks: tasks.sort((a, b) => a.arrivalMs - b.arrivalMs) }
}

/** A job that was cancelled before it ran has none. */
function tasksOf(numbers: readonly number[]): TraceTask[] {
  const [id, submitted = 0, , seconds = 0, processors = 0] = numbers
  const [group, queue] = [numbers[12]!, numbers[14]!]
  const length = seconds > 0 && processors > 0 ? Math.ceil(processors / cores) : 0
  return Array.from({ length }, (_, i) => ({
    name: `job-${id}-${i}`,
    ...sizeOf(Math.min(cores, processors - i * cores)),
    shareMilli: 0,
    models: [],
    arrivalMs: Math.round(submitted * 1000),
    durationMs: Math.round(seconds * 1000),
    isUrgent: queue < 0 ? group % 2 === 0 : queue === 0,
  }))
}
