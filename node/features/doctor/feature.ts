/** Examines the cluster for `starling doctor`. */
import type { Context, Feature } from '../../api/feature.ts'
import type { LoadRouteSource } from '../ingress/table/read.ts'
import type { OwnSettings } from './checkup.ts'
import { doctorRoutes } from './routes.ts'

export function doctorFeature(
  { backend, directory }: Context,
  settings: OwnSettings,
  loadRouteSource: LoadRouteSource,
): Feature {
  return { routes: doctorRoutes({ backend, settings, roster: directory.roster, loadRouteSource }) }
}
