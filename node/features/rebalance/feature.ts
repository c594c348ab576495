/** Plans, starts and cancels rebalancing. */
import type { Context, Feature } from '../../api/feature.ts'
import { rebalanceRoutes } from './routes.ts'

export function rebalanceFeature({ backend }: Context): Feature {
  return { routes: rebalanceRoutes(backend) }
}
