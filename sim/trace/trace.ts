/**
 * A recorded cluster: its machines and its tasks. GPUs are counted in thousandths of a device, because recorded tasks
 * share them. A task that needs a share fits only where a single device has that much left. A task that needs several
 * devices gets whole ones.
 */
import { readAlibabaDlrm } from './alibaba-dlrm.ts'
import { readAlibabaGpu } from './alibaba-gpu.ts'
import { BrokenTrace } from './broken-trace.ts'
import { readSwf } from './swf.ts'
import { filesIn, type Open } from './table.ts'

/** The thousandths of one whole device. */
export const deviceMilli = 1000

export interface TraceMember {
  readonly name: string
  /** Millicores. */
  readonly cpu: number
  /** MiB. */
  readonly memory: number
  /** The number of its GPUs. */
  readonly devices: number
  /** The model of its GPUs; empty if it has none. */
  readonly model: string
}

/** What a task asks for. */
export interface Demand {
  readonly cpu: number
  readonly memory: number
  /** The number of GPUs. */
  readonly devices: number
  /** The thousandths of each of them. With several devices it is always 1,000. */
  readonly shareMilli: number
  /** The models that the task accepts; empty means any. */
  readonly models: readonly string[]
}

export interface TraceTask extends Demand {
  readonly name: string
  /** Since the start of the trace, after the speed-up. */
  readonly arrivalMs: number
  readonly durationMs: number
  /** It is of a class that should not wait. */
  readonly isUrgent: boolean
}

export interface Trace {
  readonly members: readonly TraceMember[]
  /** Sorted by arrival, then by name. */
  readonly tasks: readonly TraceTask[]
}

const readers: { readonly [name: string]: (open: Open) => Trace } = {
  'alibaba-gpu-2023': readAlibabaGpu,
  'alibaba-dlrm-2025': readAlibabaDlrm,
  swf: readSwf,
}

/** Reads a trace from its directory. With a `speedUp` of 60 an hour becomes a minute. */
export function readTrace(name: string, directory: string, speedUp = 1): Trace {
  const read = readers[name]
  if (read === undefined) {
    const known = Object.keys(readers).sort().join(', ')
    throw new BrokenTrace(directory, undefined, `there is no trace format ${name}; known: ${known}`)
  }
  if (!(speedUp > 0 && speedUp <= 1e9))
    throw new BrokenTrace(directory, undefined, `a speed-up of ${speedUp} is not above 0`)
  return spedUp(read(filesIn(directory)), speedUp)
}

function spedUp({ members, tasks }: Trace, speedUp: number): Trace {
  const scale = (ms: number): number => Math.floor(ms / speedUp)
  return {
    members,
    tasks: tasks.map((task) => ({
      ...task,
      arrivalMs: scale(task.arrivalMs),
      durationMs: Math.max(1, scale(task.durationMs)),
    })),
  }
}

/** What a job asks for that has this demand. */
export function gpusOf({ devices, shareMilli }: Demand): { gpu: number; gpuShare?: number } {
  return devices === 1 && shareMilli < deviceMilli
    ? { gpu: 0, gpuShare: shareMilli }
    : { gpu: devices }
}
