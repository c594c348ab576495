/** The metrics of scheduled backups. Every agent reports them from the replicated status. */
import type { Metric } from '../../api/feature.ts'
import type { Status } from './scheduled/documents.ts'

export function backupMetrics(status: () => Status | undefined, now: () => number): Metric[] {
  return [
    {
      name: 'backup_age_seconds',
      help: 'Age of the newest complete backup, or of the schedule if there is none. 0 without a schedule',
      type: 'gauge',
      read() {
        const known = status()
        return known ? (now() - (known.completeAt ?? known.since)) / 1000 : 0
      },
    },
    {
      name: 'backup_failures',
      help: 'Failed or partial backups since the newest complete one',
      type: 'gauge',
      read: () => status()?.failures ?? 0,
    },
  ]
}
