/** The figures of this node: what it has, what is promised to tasks, and what all its programs use. */
import { shownResources } from '../../../protocol/contract/shown.ts'
import type { NodeView } from '../../../protocol/contract/view.ts'
import type { Dimension, Resources } from '../../../protocol/records/job/resources.ts'
import { bytesPerMib } from '../../tasks/runtime/runtime.ts'
import type { Figure } from './family.ts'

const units: readonly { resource: Dimension; unit: string; size: number }[] = [
  { resource: 'cpu', unit: 'cpu_cores', size: 1 / 1000 },
  { resource: 'memory', unit: 'memory_bytes', size: bytesPerMib },
  { resource: 'disk', unit: 'disk_bytes', size: bytesPerMib },
  { resource: 'gpu', unit: 'gpus', size: 1 },
]

const sides: readonly { name: string; help: string; of(node: NodeView): Resources | undefined }[] =
  [
    { name: 'capacity', help: 'The capacity of the node', of: ({ body }) => body?.capacity },
    {
      name: 'committed',
      help: 'The resources that its allocations request',
      of: (node) => shownResources(node.committed),
    },
    {
      name: 'used',
      help: 'The resources that all programs on the machine use',
      of: ({ used }) => used,
    },
  ]

/** Nobody tells how much of a GPU is used. */
const unknown = 'node_used_gpus'

export const nodeFigures: readonly Figure<NodeView>[] = sides
  .flatMap(({ name, help, of }) =>
    units.map(({ resource, unit, size }) => ({
      name: `node_${name}_${unit}`,
      help,
      read: (node: NodeView) => {
        const amount = of(node)?.[resource]
        return amount === undefined ? undefined : amount * size
      },
    })),
  )
  .filter(({ name }) => name !== unknown)
  .concat({
    name: 'node_clock_ahead_seconds',
    help: 'How far the clock is ahead of most other nodes; 0 while it is correct',
    read: ({ clockAheadMs }) => clockAheadMs / 1000,
  })
