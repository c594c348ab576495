/** The conditions of node pools. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  hookFailing: {
    code: 'pool-hook-failing',
    severity: 'warning',
    meaning: 'The last call of the hook of `--pools` has failed.',
    remedy: 'Run `starling pools` at that agent to see the error, and fix the hook.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
