/** The conditions of scheduled backups. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

export const conditions = {
  failing: {
    code: 'backup-failing',
    severity: 'warning',
    meaning: 'A backup has failed or is partial. One node reports it until a backup is complete.',
    remedy: 'Run `starling backups` to see why. Fix that, and run `starling backups now`.',
  },
  stalled: {
    code: 'backup-stalled',
    severity: 'warning',
    meaning: 'The running backup moves no data, for example because a snapshot command still runs.',
    remedy:
      'If that takes longer than usual, run `starling backups cancel`. ' +
      '`starling backups set --exclude JOB` leaves out the volumes of a job.',
    scope: 'admin',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
