/** Lists the package catalog, and plans installations. */
import type { Context, Feature } from '../../api/feature.ts'
import { packageRoutes } from './routes.ts'

export function packagesFeature({ backend }: Context): Feature {
  return { routes: packageRoutes(backend) }
}
