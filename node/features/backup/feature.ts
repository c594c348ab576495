/** Saves and restores what users have submitted: on request, and on a schedule into a bucket, with the volumes. */
import { raise } from '../../../protocol/records/condition.ts'
import type { Context, Feature } from '../../api/feature.ts'
import type { ArtifactsFeature } from '../artifacts/feature.ts'
import type { VolumesFeature } from '../volumes/feature.ts'
import { conditions } from './conditions.ts'
import { backupMetrics } from './metrics.ts'
import type { Status } from './scheduled/documents.ts'
import { scheduleRoutes } from './scheduled/routes.ts'
import { BackupScheduler } from './scheduled/scheduler.ts'
import { backupRoutes } from './state/routes.ts'

const failing = raise(conditions.failing, 'its last backup had problems: see `starling backups`')

export function backupFeature(
  context: Context,
  { artifacts }: ArtifactsFeature,
  { exports }: VolumesFeature,
): Feature {
  const { backend, logger, self } = context
  const scheduler = new BackupScheduler({ backend, artifacts, volumes: exports }, logger)
  const status = (): Status | undefined =>
    context.isReady() && scheduler.documents.schedule.read() ? scheduler.status() : undefined
  return {
    routes: [...backupRoutes(backend), ...scheduleRoutes(backend, scheduler)],
    metrics: backupMetrics(status, () => backend.view().time()),
    start: () => scheduler.start(),
    stop: () => scheduler.stop(),
    conditions() {
      const last = status()?.last
      return last?.member === self && last.problems.length > 0 ? [failing] : []
    },
  }
}
