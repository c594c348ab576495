/** The condition of alerts. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  failing: {
    code: 'alerts-failing',
    severity: 'warning',
    meaning: 'The node cannot send to a receiver of alerts.',
    remedy: 'Let the node reach it, or correct its URL with `starling alerts add`.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
