/** Serves the metrics of the agent and of all features to Prometheus. */
import type { Context, Feature } from '../../api/feature.ts'
import { Metrics } from './metrics.ts'
import { metricsRoutes } from './routes.ts'

export interface MetricsFeature extends Feature {
  readonly registry: Metrics
}

export function metricsFeature(context: Context): MetricsFeature {
  const { backend, directory, driver, network, view } = context
  const { journal } = directory
  const registry = new Metrics({ driver, network, journal, view, read: backend.stats })
  return {
    registry,
    routes: metricsRoutes(backend),
    taskHooks: { sampled: (uses) => registry.look(uses) },
    open: async () => registry.add(context.metrics()),
    start: () => registry.begin(),
    onEvent: ({ notification }) => registry.count(notification),
  }
}
