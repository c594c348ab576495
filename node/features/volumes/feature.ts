/** The directories of volumes on this node: measures them, takes snapshots, and moves them to other nodes. */
import type { Context, Feature } from '../../api/feature.ts'
import type { ArtifactsFeature } from '../artifacts/feature.ts'
import { VolumeCopies } from './copies.ts'
import { VolumeDirectories } from './directories.ts'
import { transferRoutes } from './routes.ts'
import { VolumeSizes } from './sizes.ts'
import { VolumeTransfers } from './transfers.ts'

export interface VolumesFeature extends Feature {
  readonly directories: VolumeDirectories
  readonly transfers: VolumeTransfers
}

export function volumesFeature(context: Context, { artifacts }: ArtifactsFeature): VolumesFeature {
  const { backend, self, dataDir, network, runtimes, view, tell } = context
  const directories = new VolumeDirectories(dataDir, artifacts)
  const transfers = new VolumeTransfers(directories, network, tell)
  const copies = new VolumeCopies({ self, directories, artifacts, runtimes, view, tell })
  const sizes = new VolumeSizes({ self, directories, dataDir, runtimes, view, tell })
  return {
    directories,
    transfers,
    routes: transferRoutes(transfers, backend),
    open: () => directories.tidy(),
    start() {
      copies.start()
      sizes.start()
    },
    stop() {
      copies.stop()
      sizes.stop()
    },
  }
}
