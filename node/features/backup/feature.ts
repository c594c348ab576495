/** Saves and restores what users have submitted. */
import type { Context, Feature } from '../../api/feature.ts'
import { backupRoutes } from './routes.ts'

export function backupFeature({ backend }: Context): Feature {
  return { routes: backupRoutes(backend) }
}
