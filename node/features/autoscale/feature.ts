/** Measures the load of autoscaled jobs on this node, and reports it to the core. */
import type { Context, Feature } from '../../api/feature.ts'
import { requireEndpoints } from '../../api/services/require-endpoints.ts'
import { LoadReporter } from './load-reporter.ts'
import { autoscaleRoute } from './routes.ts'
import type { Traffic } from './traffic/meters.ts'

export interface AutoscaleFeature extends Feature {
  /** Proxies report the requests that they have counted. `proxy` names the process. */
  onTraffic(proxy: string, traffic: Traffic): void
}

export function autoscaleFeature(context: Context): AutoscaleFeature {
  const { backend, secrets, logger, view, tell } = context
  const reporter = new LoadReporter({
    view,
    tell,
    logger,
    loadService: (name) => requireEndpoints(backend, [name]),
    stats: backend.stats,
    secret: (name) => secrets.valueOf(name),
  })
  let isStarted = false
  return {
    routes: [autoscaleRoute(backend)],
    start() {
      isStarted = true
    },
    controllers: [reporter.controller],
    onTraffic(proxy, traffic) {
      if (isStarted) reporter.onTraffic(proxy, traffic)
    },
  }
}
