/** The conditions of scheduled backups. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  failing: {
    code: 'backup-failing',
    severity: 'warning',
    meaning: 'The last scheduled backup, which this node ran, has failed or is incomplete.',
    remedy: 'Run `starling backups` to see why. Fix that, and run `starling backups now`.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
