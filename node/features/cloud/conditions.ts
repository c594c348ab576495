/** The condition of a spot machine. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  reclaimed: {
    code: 'spot-reclaimed',
    severity: 'warning',
    meaning: 'The cloud has announced that it reclaims this spot machine.',
    remedy: 'The node drains itself. Add capacity if instances stay pending.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
