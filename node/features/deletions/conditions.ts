/** The condition of the gate for automatic deletions. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  waiting: {
    code: 'deletions-waiting',
    severity: 'warning',
    meaning:
      'Automatic deletions wait, because the agent cannot confirm that its state is current.',
    remedy:
      'Bring the missing nodes back, or run `starling nodes forget NODE` for those that are lost.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
