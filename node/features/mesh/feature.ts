/** The private network between the nodes. */
import type { Context, Feature } from '../../api/feature.ts'
import { meshRoutes } from './routes.ts'

export function meshFeature({ backend }: Context): Feature {
  return { routes: meshRoutes(backend) }
}
