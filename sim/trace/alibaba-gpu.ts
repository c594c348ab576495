/**
 * Reads the trace of a GPU cluster that Alibaba published with "Beware of Fragmentation" (Weng et al., USENIX ATC
 * 2023). It is in the repository alibaba/clusterdata, directory cluster-trace-gpu-v2023.
 *
 * A task arrives when it was created. Its duration is the time from its scheduling, or from its creation if the trace
 * does not say when it was scheduled, to its deletion, and at least a second. Each is urgent unless its quality of
 * service is best effort. The phase is not used.
 */
import { type Open, type Row, readTable, type TraceFile } from './table.ts'
import type { Trace, TraceMember, TraceTask } from './trace.ts'

const nodeFile = 'openb_node_list_all_node.csv'
const podFile = 'openb_pod_list_default.csv'
const nodeColumns = ['sn', 'cpu_milli', 'memory_mib', 'gpu', 'model']
const podColumns = [
  'name',
  'cpu_milli',
  'memory_mib',
  'num_gpu',
  'gpu_milli',
  'gpu_spec',
  'creation_time',
  'deletion_time',
  'scheduled_time',
]

export function readAlibabaGpu(open: Open): Trace {
  return {
    members: readMembers(open(nodeFile)),
    tasks: readTasks(open(podFile)),
  }
}

function readMembers(file: TraceFile): TraceMember[] {
  const seen = new Set<string>()
  return readTable(file, nodeColumns).map((row) => {
    const member = memberOf(row)
    once(member.name, seen, row)
    return member
  })
}

function readTasks(file: TraceFile): TraceTask[] {
  const seen = new Set<string>()
  const tasks = readTable(file, podColumns).map((row) => {
    const task = taskOf(row)
    once(task.name, seen, row)
    return task
  })
  return tasks.sort((a, b) => a.arrivalMs - b.arrivalMs || (a.name < b.name ? -1 : 1))
}

/** Fails if the name was there before. */
function once(name: string, seen: Set<string>, row: Row): void {
  if (seen.has(name)) row.fail(`${name} is there twice`)
  seen.add(name)
}

function memberOf(row: Row): TraceMember {
  const devices = row.natural('gpu')
  const model = row.text('model')
  if (devices > 1024) row.fail(`gpu: ${devices} devices in one machine`)
  if (devices > 0 && model === '') row.fail('model is empty, but there are GPUs')
  const cpu = row.natural('cpu_milli')
  const memory = row.natural('memory_mib')
  if (cpu === 0 || memory === 0) row.fail('a machine needs CPU and memory')
  return { name: row.name('sn'), cpu, memory, devices, model: devices === 0 ? '' : model }
}

function taskOf(row: Row): TraceTask {
  const devices = row.natural('num_gpu')
  const shareMilli = devices === 0 ? 0 : row.natural('gpu_milli')
  if (devices > 0 && (shareMilli === 0 || shareMilli > 1000))
    row.fail(`gpu_milli: ${shareMilli} is not a share of one GPU`)
  if (devices > 1 && shareMilli !== 1000)
    row.fail(`gpu_milli: ${devices} GPUs can only be whole ones, not ${shareMilli}`)
  const created = row.natural('creation_time')
  const deleted = row.natural('deletion_time')
  const scheduled = row.text('scheduled_time') === '' ? created : row.natural('scheduled_time')
  if (deleted < created) row.fail(`deleted at ${deleted}, before it was created at ${created}`)
  return {
    name: row.name('name'),
    cpu: row.natural('cpu_milli'),
    memory: row.natural('memory_mib'),
    devices,
    shareMilli,
    models: row.text('gpu_spec').split('|').filter(Boolean),
    arrivalMs: created * 1000,
    durationMs: Math.max(1, deleted - Math.min(scheduled, deleted)) * 1000,
    isUrgent: row.text('qos') !== 'BE',
  }
}
