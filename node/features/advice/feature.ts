/** Suggests changes to jobs and nodes from their measured usage. */
import type { Context, Feature } from '../../api/feature.ts'
import { adviceRoutes } from './routes.ts'

export function adviceFeature({ backend }: Context): Feature {
  return { routes: adviceRoutes(backend) }
}
