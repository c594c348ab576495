/** Shows and sets how many nodes hold the allocations of a job. */
import type { Context, Feature } from '../../api/feature.ts'
import { shardRoutes } from './routes.ts'

export function shardsFeature({ backend }: Context): Feature {
  return { routes: shardRoutes(backend), controllers: [backend.interests.controller] }
}
