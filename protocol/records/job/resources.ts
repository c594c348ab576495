/** What a task asks for, what a slot takes, and what a node has, in whole numbers. */

import { mebibytes, millicores } from '../../base/quantity.ts'
import {
  choice,
  described,
  dictionary,
  type Infer,
  type Issue,
  integer,
  join,
  object,
  optional,
  refine,
  type Schema,
  withDefault,
} from '../../base/schema.ts'
import { shared } from '../../base/sharing.ts'
import {
  combined,
  type Devices,
  deviceCounts,
  deviceKindsMax,
  devicesOfKindMax,
  ownCores,
  shareKey,
  sharesIn,
  wholeGpu,
} from './device-amounts.ts'
import { part } from './part.ts'

export interface Resources {
  /** Millicores. */
  readonly cpu: number
  /** MiB. */
  readonly memory: number
  /** MiB. */
  readonly disk: number
  /** Whole devices. */
  readonly gpu: number
  /**
   * This is left out where there are none. A capacity never has it, because older agents could not read that: a node
   * names its own in `NodeBody.devices`. So in what is free it is zero less what is taken.
   */
  readonly devices?: Devices
}

export type Dimension = (typeof dimensions)[number]

export const millicoresPerCore = 1000

const gpuCount = integer(0, 1024)
const wholeGpus: Schema<number> = { ...gpuCount, read: readGpus }

function readGpus(value: unknown, path: string, issues: Issue[]): number {
  const isPart = typeof value === 'number' && value > 0 && value < 1
  if (!isPart) return gpuCount.read(value, path, issues)
  issues.push({ path, message: `must be whole: write gpuShare: ${Math.ceil(value * wholeGpu)}` })
  return 0
}

const amounts = {
  cpu: described(
    "The CPU request in millicores (1000 is one core). It sets the task's weight on a busy node. The task may also " +
      'use idle CPU.',
    withDefault(millicores(0, 1_000_000), 100),
  ),
  memory: described(
    'The memory request in MiB. A task that exceeds it is killed and restarted, unless `limits.memory` is higher. ' +
      '0 is unlimited.',
    withDefault(mebibytes(0, 16_777_216), 64),
  ),
  disk: described(
    'Disk space in MiB. It counts for placement. A task that grows beyond it is evicted from a nearly full disk.',
    withDefault(mebibytes(0, 1_073_741_824), 0),
  ),
  gpu: described(
    'Whole GPUs for exclusive use. `$STARLING_GPUS` lists their indexes, or their device files if set by ' +
      '`--devices`. Select a model with a constraint on the label `gpu-model`.',
    withDefault(wholeGpus, 0),
  ),
}

export const capacitySchema = object(amounts)

/** Only jobs that older agents cannot read have allocations with `devices`. */
export const takenSchema = object({
  ...amounts,
  devices: optional(dictionary(integer(1, devicesOfKindMax), deviceKindsMax + 2)),
})

/** The later fields have no defaults, so that older jobs keep their hashes. */
const requestFields = part({
  ...amounts,
  gpuShare: described(
    'A share of one GPU in thousandths. GPUs are never overcommitted, but the program must itself stay within ' +
      '`$STARLING_GPU_SHARE`.',
    optional(integer(1, wholeGpu - 1, 'thousandths: write 250 for a quarter')),
    250,
  ),
  cores: described(
    'Dedicated cores that the task is pinned to, counted instead of `cpu`. The node must offer them with ' +
      '`--cores`. `$STARLING_CORES` lists them.',
    optional(integer(1, 1000)),
    2,
  ),
  devices: described(
    'Exclusive devices by kind, which a node offers with `--devices`. `$STARLING_DEVICES_FPGA` lists the `fpga` ' +
      'device files, or indexes from 0 for a kind without files.',
    optional(deviceCounts(1)),
    { fpga: 1 },
  ),
  latency: described(
    'The CPU priority on a busy node. By default, the task is weighted by `cpu`.',
    optional(
      choice({
        sensitive: 'takes priority over tasks without this field',
        tolerant: 'runs only on otherwise idle cores',
      }),
    ),
    'sensitive',
  ),
})

export const requestSchema = refine(requestFields, ({ devices = {} }, path, complain) => {
  for (const kind of ['gpu', ownCores].filter((each) => Object.hasOwn(devices, each)))
    complain(join(path, `devices.${kind}`), `belongs directly in resources: write ${kind} there`)
})

export type Request = Infer<typeof requestSchema>

export const limitsSchema = object({
  cpu: described(
    'The CPU limit in millicores, even on an idle node. Default: 0, which is unlimited.',
    optional(millicores(0, 1_000_000)),
    1500,
  ),
  memory: described(
    'The hard limit in MiB, at which the task is killed. 0 is unlimited. The node reserves only ' +
      '`resources.memory`, the soft limit. If it runs out of memory, tasks with a higher hard limit are killed first.',
    optional(mebibytes(0, 16_777_216)),
    512,
  ),
})

export const dimensions = ['cpu', 'memory', 'disk', 'gpu'] as const

export const noResources: Resources = { cpu: 0, memory: 0, disk: 0, gpu: 0 }

/** What a task takes of its node, without its share of a GPU. The tasks of a slot have one share together. */
export function takenByTask(request: Request): Resources {
  const { cpu, memory, disk, gpu, cores, devices } = request
  if (cores === undefined && devices === undefined) return { cpu, memory, disk, gpu }
  const own = combined(devices, { [ownCores]: cores ?? 0 }, plus)
  return withDevices({ cpu: cores ? cores * millicoresPerCore : cpu, memory, disk, gpu }, own)
}

export function withShare(resources: Resources, thousandths: number): Resources {
  if (thousandths === 0) return resources
  return add(resources, { ...noResources, devices: { [shareKey(thousandths)]: 1 } })
}

/** Whole GPUs and shares together, in thousandths. */
export function gpuMilliOf({ gpu, devices }: Resources): number {
  return gpu * wholeGpu + sharesIn(devices)
}

export function withDevices(resources: Resources, devices: Devices | undefined): Resources {
  if (devices === resources.devices) return resources
  const { cpu, memory, disk, gpu } = resources
  return { cpu, memory, disk, gpu, ...(devices && { devices }) }
}

export function add(a: Resources, b: Resources): Resources {
  const sum = {
    cpu: a.cpu + b.cpu,
    memory: a.memory + b.memory,
    disk: a.disk + b.disk,
    gpu: a.gpu + b.gpu,
  }
  if (a.devices === undefined && b.devices === undefined) return sum
  return withDevices(sum, combined(a.devices, b.devices, plus))
}

export function subtract(a: Resources, b: Resources): Resources {
  const rest = {
    cpu: a.cpu - b.cpu,
    memory: a.memory - b.memory,
    disk: a.disk - b.disk,
    gpu: a.gpu - b.gpu,
  }
  if (a.devices === undefined && b.devices === undefined) return rest
  return withDevices(rest, combined(a.devices, b.devices, minus))
}

const plus = (a: number, b: number) => a + b
const minus = (a: number, b: number) => a - b

/** Returns the greater amount of each resource. */
export function greatest(a: Resources, b: Resources): Resources {
  const most = {
    cpu: Math.max(a.cpu, b.cpu),
    memory: Math.max(a.memory, b.memory),
    disk: Math.max(a.disk, b.disk),
    gpu: Math.max(a.gpu, b.gpu),
  }
  if (a.devices === undefined && b.devices === undefined) return most
  return withDevices(most, combined(a.devices, b.devices, Math.max))
}

/** Returns the sum with `after` in the place of `before`. */
export const exchanged = shared((sum: Resources, before: Resources, after: Resources) =>
  add(subtract(sum, before), after),
)

export function isNothing({ cpu, memory, disk, gpu, devices }: Resources): boolean {
  return cpu === 0 && memory === 0 && disk === 0 && gpu === 0 && devices === undefined
}

/** True if there is less than nothing of any resource. */
export function isNegative({ cpu, memory, disk, gpu, devices }: Resources): boolean {
  if (cpu < 0 || memory < 0 || disk < 0 || gpu < 0) return true
  return devices !== undefined && Object.values(devices).some((amount) => amount < 0)
}

/** True if `a` has less than `b` of anything. */
export function hasLess(a: Resources, b: Resources): boolean {
  return isNegative(subtract(a, b))
}

/**
 * Returns the first dimension of which `free` has too little, or undefined if all four fit. Whether devices and shares
 * fit depends on the node: see placement/fit/devices.ts.
 */
export function shortage(need: Resources, free: Resources): Dimension | undefined {
  if (need.cpu > free.cpu) return 'cpu'
  if (need.memory > free.memory) return 'memory'
  if (need.disk > free.disk) return 'disk'
  return need.gpu > free.gpu ? 'gpu' : undefined
}
