/** Predicts the effect of a failure with the simulator. */
import type { Context, Feature } from '../../api/feature.ts'
import { whatIfRoutes } from './routes.ts'

export function whatIfFeature({ backend }: Context): Feature {
  return { routes: whatIfRoutes(backend) }
}
