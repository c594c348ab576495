/** The ingress. Every agent lists its routes, but only one that runs it loads the proxy's code. */
import type { Context, Feature } from '../../api/feature.ts'
import type { AutoscaleFeature } from '../autoscale/feature.ts'
import type { Ingress } from './ingress.ts'
import { ingressRoutes } from './routes.ts'
import type { IngressSettings } from './settings.ts'
import type { LoadRouteSource } from './table/read.ts'
import { stopWorkers } from './worker/find.ts'

export function ingressFeature(
  context: Context,
  settings: IngressSettings | undefined,
  loadRouteSource: LoadRouteSource,
  { onTraffic }: AutoscaleFeature,
): Feature {
  const { backend } = context
  const routes = ingressRoutes(backend, settings, loadRouteSource)
  // An earlier agent may have left processes, which stay for their open connections.
  const close = (keepsTasks: boolean): void => {
    if (!keepsTasks) stopWorkers(context.dataDir)
  }
  if (settings === undefined) return { routes, close }
  let ingress: Ingress | undefined
  return {
    routes,
    close,
    async open() {
      const { Ingress } = await import('./ingress.ts')
      const routeSource = await loadRouteSource(backend)
      ingress = new Ingress({ ...context, settings, routeSource, onTraffic })
      await ingress.open()
    },
    start: () => ingress?.start(),
    stop: () => ingress?.close(context.keepsTasks),
    conditions: () => ingress?.conditions() ?? [],
  }
}
