/** The conditions of a replicated state that is nearly full. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  shareFull: {
    code: 'state-share-full',
    severity: 'warning',
    meaning: 'The records that this node has written take over 80% of its share.',
    remedy:
      'Send new jobs to other nodes, or delete large ones. Old versions are dropped only if all agents are upgraded.',
  },
  stateFull: {
    code: 'state-full',
    severity: 'warning',
    meaning: 'The replicated state is over 80% full.',
    remedy: 'Delete jobs or variables, or move some of them to another cluster.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
