/** The features that need only the context, and that no other feature uses. Each takes one line. */
export { adviceFeature as advice } from '../features/advice/feature.ts'
export { conditionsFeature as conditions } from '../features/conditions/feature.ts'
export { controllersFeature as controllers } from '../features/controllers/feature.ts'
export { packagesFeature as packages } from '../features/packages/feature.ts'
export { quotasFeature as quotas } from '../features/quotas/feature.ts'
export { rebalanceFeature as rebalance } from '../features/rebalance/feature.ts'
export { stateSizeFeature as stateSize } from '../features/state-size/feature.ts'
export { whatIfFeature as whatIf } from '../features/what-if/feature.ts'
