/** Saves and restores what users have submitted: on request, and on a schedule into a bucket, with the volumes. */

import { raise } from '../../../protocol/records/condition.ts'
import type { Context, Feature } from '../../api/feature.ts'
import type { ArtifactsFeature } from '../artifacts/feature.ts'
import type { DeletionsFeature } from '../deletions/feature.ts'
import type { RangesFeature } from '../ranges/feature.ts'
import type { VolumesFeature } from '../volumes/feature.ts'
import { conditions } from './conditions.ts'
import { backupMetrics } from './metrics.ts'
import { restoreRoutes } from './restore/routes.ts'
import type { Status } from './scheduled/documents.ts'
import { type ShownBackups, scheduleRoutes, show } from './scheduled/routes.ts'
import { BackupScheduler } from './scheduled/scheduler.ts'
import { reporterOf } from './scheduled/status.ts'
import { backupRoutes } from './state/routes.ts'

const failing = raise(conditions.failing, 'the last backup had problems: see `starling backups`')

export interface BackupFeature extends Feature {
  shown(): ShownBackups
}

export function backupFeature(
  context: Context,
  { artifacts }: ArtifactsFeature,
  { exports }: VolumesFeature,
  { gate }: DeletionsFeature,
  { services }: RangesFeature,
): BackupFeature {
  const { backend, logger, self } = context
  const { timers } = context.controllers
  const scheduler = new BackupScheduler(
    { backend, artifacts, volumes: exports, timers, gate },
    logger,
  )
  const status = (): Status | undefined =>
    context.isReady() && scheduler.documents.schedule.read() ? scheduler.status() : undefined
  return {
    shown: () => show(scheduler, backend.view()),
    routes: [
      ...backupRoutes(backend, services),
      ...restoreRoutes(backend),
      ...scheduleRoutes(backend, scheduler),
    ],
    metrics: backupMetrics(status, () => backend.view().time()),
    controllers: [scheduler.controller],
    stop: () => scheduler.stop(),
    conditions() {
      const known = status()
      if (known?.last === undefined) return []
      const { member, state, waitsFor } = known.last
      const raised = reporterOf(known, backend.view()) === self ? [failing] : []
      if (member !== self || state !== 'running' || waitsFor === undefined) return raised
      return [
        ...raised,
        raise(conditions.stalled, `the running backup is waiting for ${waitsFor.step}`),
      ]
    },
  }
}
