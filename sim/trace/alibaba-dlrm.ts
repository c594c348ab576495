/**
 * Reads the trace of recommendation services that Alibaba published with "GPU-Disaggregated Serving for Deep Learning
 * Recommendation Models at Scale" (Yang et al., NSDI 2025). It is in the repository alibaba/clusterdata, directory
 * cluster-trace-gpu-v2025. Only the instances that began and ended within the trace are used.
 *
 * The trace has neither machines nor classes. The machines are assumed to be just large enough for its largest
 * instance, and the applications with even numbers count as urgent.
 */
import { type Open, type Row, readTable } from './table.ts'
import type { Trace, TraceTask } from './trace.ts'

const file = 'disaggregated_DLRM_trace.csv'
const columns = [
  ...['instance_sn', 'app_name', 'cpu_request', 'gpu_request', 'memory_request'],
  ...['creation_time', 'deletion_time'],
]
const machine = { cpu: 192_000, memory: 1_048_576, devices: 2, model: 'any' }
const members = Array.from({ length: 2000 }, (_, i) => ({ ...machine, name: `machine-${i}` }))

export function readAlibabaDlrm(open: Open): Trace {
  const tasks = readTable(open(file), columns)
    .filter((row) => row.text('creation_time') !== '' && row.text('deletion_time') !== '')
    .map(taskOf)
  return {
    members,
    tasks: tasks.sort((a, b) => a.arrivalMs - b.arrivalMs || (a.name < b.name ? -1 : 1)),
  }
}

function taskOf(row: Row): TraceTask {
  const times = (column: string, factor: number): number => {
    const text = row.name(column)
    const value = Math.round(Number(text) * factor)
    if (value >= 0 && Number.isFinite(value)) return value
    return row.fail(`${column}: "${text}" is not a number such as 1.5`)
  }
  const [devices, arrivalMs] = [times('gpu_request', 1), times('creation_time', 1000)]
  return {
    name: row.name('instance_sn').replaceAll('_', '-'),
    ...{ cpu: times('cpu_request', 1000), memory: times('memory_request', 1024) },
    ...{ devices, shareMilli: devices === 0 ? 0 : 1000, models: [] },
    arrivalMs,
    durationMs: Math.max(1000, times('deletion_time', 1000) - arrivalMs),
    isUrgent: /[02468]$/.test(row.name('app_name')),
  }
}
