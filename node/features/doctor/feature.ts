/** Examines the cluster for `starling doctor`. */
import type { Context, Feature } from '../../api/feature.ts'
import type { BackupFeature } from '../backup/feature.ts'
import type { LoadRouteSource } from '../ingress/table/read.ts'
import type { PathsFeature } from '../paths/feature.ts'
import type { OwnSettings } from './checkup.ts'
import { doctorRoutes } from './routes.ts'

export function doctorFeature(
  { backend, directory }: Context,
  settings: OwnSettings,
  loadRouteSource: LoadRouteSource,
  paths: PathsFeature,
  backup: BackupFeature,
): Feature {
  const { roster } = directory
  return { routes: doctorRoutes({ backend, settings, roster, loadRouteSource, paths, backup }) }
}
