/** The conditions of disk pressure. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  pressure: {
    code: 'disk-pressure',
    severity: 'warning',
    meaning:
      'A disk is short of space or inodes, and a job has much more of it than it has reserved.',
    remedy:
      'Free space on that disk, or make the job write less. It is evicted if it keeps growing.',
  },
  eviction: {
    code: 'disk-eviction',
    severity: 'warning',
    meaning:
      'The node has evicted an instance that was using up the space or the inodes of a disk.',
    remedy:
      'Make the job write less, or reserve what it needs with `resources.disk` or the `size` of its volume.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
