/** What a node has, or what a slot takes, in whole numbers. */
import { described, integer, object, optional, withDefault } from '../../base/schema.ts'
import { shared } from '../../base/sharing.ts'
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
}

export const resourcesSchema = part({
  cpu: described(
    'CPU in millicores: 1000 is one core. On a busy node each task gets its share by this number. What others leave ' +
      'idle, it may use as well.',
    withDefault(integer(0, 1_000_000), 100),
  ),
  memory: described(
    'Memory in MiB. A task that needs more is killed and restarted. With 0 there is no limit.',
    withDefault(integer(0, 16_777_216), 64),
  ),
  disk: described(
    'Disk space in MiB. It counts when a node is chosen, and is no limit for the task.',
    withDefault(integer(0, 1_073_741_824), 0),
  ),
  gpu: described(
    'Whole GPUs of NVIDIA, which no other task gets while this one runs. `$STARLING_GPUS` has their numbers. A ' +
      'container sees only these, and a process is told of them in `$CUDA_VISIBLE_DEVICES`.',
    withDefault(integer(0, 1024), 0),
  ),
})

export const limitsSchema = object({
  cpu: described(
    'The most CPU that it gets, in millicores, also on an idle node. If it is left out or 0, there is no limit.',
    optional(integer(0, 1_000_000)),
    1500,
  ),
  memory: described(
    'The memory in MiB at which it is killed, in place of `resources.memory`. With 0 there is no limit. The node ' +
      'keeps only `resources.memory` free for it.',
    optional(integer(0, 16_777_216)),
    512,
  ),
})

export const dimensions = ['cpu', 'memory', 'disk', 'gpu'] as const

export const noResources: Resources = { cpu: 0, memory: 0, disk: 0, gpu: 0 }

export function add(a: Resources, b: Resources): Resources {
  return {
    cpu: a.cpu + b.cpu,
    memory: a.memory + b.memory,
    disk: a.disk + b.disk,
    gpu: a.gpu + b.gpu,
  }
}

export function subtract(a: Resources, b: Resources): Resources {
  return {
    cpu: a.cpu - b.cpu,
    memory: a.memory - b.memory,
    disk: a.disk - b.disk,
    gpu: a.gpu - b.gpu,
  }
}

/** Returns the greater amount of each resource. */
export function greatest(a: Resources, b: Resources): Resources {
  return {
    cpu: Math.max(a.cpu, b.cpu),
    memory: Math.max(a.memory, b.memory),
    disk: Math.max(a.disk, b.disk),
    gpu: Math.max(a.gpu, b.gpu),
  }
}

/** Returns the sum with `after` in the place of `before`. */
export const exchanged = shared((sum: Resources, before: Resources, after: Resources) =>
  add(subtract(sum, before), after),
)

export function isNothing({ cpu, memory, disk, gpu }: Resources): boolean {
  return cpu === 0 && memory === 0 && disk === 0 && gpu === 0
}

/** True if there is less than nothing of any resource. */
export function isNegative({ cpu, memory, disk, gpu }: Resources): boolean {
  return cpu < 0 || memory < 0 || disk < 0 || gpu < 0
}

/** Returns the first resource of which `free` has too little, or undefined if everything fits. */
export function shortage(need: Resources, free: Resources): keyof Resources | undefined {
  if (need.cpu > free.cpu) return 'cpu'
  if (need.memory > free.memory) return 'memory'
  if (need.disk > free.disk) return 'disk'
  return need.gpu > free.gpu ? 'gpu' : undefined
}
