/** A pool is a kind of machine that can be asked for. Its nodes have the label `pool` with its name. */

import type { Millis } from '../../base/id.ts'
import { mebibytes, millicores } from '../../base/quantity.ts'
import {
  dictionary,
  type Infer,
  integer,
  join,
  list,
  literal,
  object,
  optional,
  refine,
  text,
  withDefault,
} from '../../base/schema.ts'
import { deviceCounts } from '../../records/job/device-amounts.ts'
import { duration, durationMs } from '../../records/job/duration.ts'
import { shortName } from '../../records/job/job-id.ts'

export const poolLabel = 'pool'
/** A plan compares each waiting job with each new machine: 1,000 jobs × 16 pools × 1,000 machines at the very most. */
export const [poolsMax, machinesMax] = [16, 1000]

const poolSchema = refine(
  object({
    name: shortName,
    /** What the agent of such a machine offers: millicores, MiB of memory and of disk, and whole GPUs. */
    cpu: millicores(1, 1_000_000),
    memory: mebibytes(1, 16_777_216),
    disk: withDefault(mebibytes(0, 1_073_741_824), 100_000),
    gpu: withDefault(integer(0, 1024), 0),
    /** How many it has of each other kind, as in `--devices`. */
    devices: optional(deviceCounts(0)),
    labels: withDefault(dictionary(text({ max: 256 }), 64), {}),
    runtimes: withDefault<('process' | 'docker')[]>(list(literal('process', 'docker'), 2, 1), [
      'process',
      'docker',
    ]),
    min: withDefault(integer(0, machinesMax), 0),
    max: integer(0, machinesMax),
  }),
  ({ min, max }, path, complain) => {
    if (min > max) complain(join(path, 'max'), 'must not be less than min')
  },
)

export const poolsFields = {
  /** Of those that can take a slot, the first with fewer than `max` machines is asked. */
  pools: refine(list(poolSchema, poolsMax, 1), (pools, path, complain) => {
    if (new Set(pools.map(({ name }) => name)).size < pools.length)
      complain(path, 'must have different names')
  }),
  /** Machines are asked for when they have been missing for so long. */
  addAfter: withDefault(duration, '15s'),
  /** They are asked for again if they have not come within this time. */
  bootTime: withDefault(duration, '5m'),
  /** A node is given back when it has been empty for so long. */
  removeAfter: withDefault(duration, '10m'),
}

export const poolsSchema = object(poolsFields)

export type Pool = Infer<typeof poolSchema>
export type Pools = Infer<typeof poolsSchema>

export function timeOf(pools: Pools, name: Exclude<keyof Pools, 'pools'>): Millis {
  return durationMs(pools[name])
}
