/** The directories of volumes on this node: measures them, takes snapshots, and moves them to other nodes. */
import { kinds } from '../../../protocol/records/kinds.ts'
import { needsDirectory } from '../../../protocol/records/volume.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { ArtifactsFeature } from '../artifacts/feature.ts'
import type { DeletionsFeature } from '../deletions/feature.ts'
import { VolumeCopies } from './copies.ts'
import { VolumeDirectories } from './directories.ts'
import { VolumeExports } from './exports.ts'
import { importRoute } from './import-route.ts'
import { redactedExec } from './redacted-exec.ts'
import { exportRoute, transferRoutes } from './routes.ts'
import { VolumeSizes } from './sizes.ts'
import { volumeHooks } from './task-hooks.ts'
import { VolumeTransfers } from './transfers.ts'
import { removeUnclaimed } from './unclaimed.ts'

export interface VolumesFeature extends Feature {
  readonly directories: VolumeDirectories
  readonly transfers: VolumeTransfers
  readonly sizes: VolumeSizes
  readonly exports: VolumeExports
}

export function volumesFeature(
  context: Context,
  { artifacts }: ArtifactsFeature,
  { gate }: DeletionsFeature,
): VolumesFeature {
  const { backend, self, dataDir, network, runtimes, view, tell } = context
  const { timers } = context.controllers
  const directories = new VolumeDirectories(dataDir, artifacts)
  const wasUsed = (id: string): boolean => {
    const body = kinds.volume.read(view().record(kinds.volume.key(self, id))?.body ?? null)
    return body !== undefined && needsDirectory(body)
  }
  const transfers = new VolumeTransfers(directories, network, tell, wasUsed)
  const copies = new VolumeCopies({
    self,
    directories,
    artifacts,
    runtimes: redactedExec(runtimes, backend),
    view,
    tell,
  })
  const sizes = new VolumeSizes({ self, directories, dataDir, runtimes, timers, view, tell })
  const exports = new VolumeExports({ backend, directories, transfers, copies })
  const unclaimed = new Controller({
    name: 'unclaimed-volumes',
    startDelayMs: 600_000,
    resyncMs: 3600_000,
    reconcile: () => removeUnclaimed(directories, gate, view),
  })
  return {
    directories,
    transfers,
    sizes,
    exports,
    routes: [
      ...transferRoutes(transfers, backend),
      importRoute(transfers, backend),
      exportRoute(exports),
    ],
    taskHooks: volumeHooks(directories),
    open: () => directories.tidy(),
    controllers: [copies.scheduler, copies.worker, sizes.controller, unclaimed],
  }
}
