/** Serves the DNS names and virtual IPs of services on this node. */

import type { Context, Feature } from '../../api/feature.ts'
import { isLoopback } from '../../http/auth.ts'
import type { AutoscaleFeature } from '../autoscale/feature.ts'
import type { ServiceRange } from '../ranges/service-range.ts'
import { Names, type NamesInit } from './names.ts'

export interface DiscoverySettings {
  readonly names: 'auto' | 'off'
}

export interface DiscoveryFeature extends Feature {
  readonly names: Names
}

export function discoveryFeature(
  context: Context,
  settings: DiscoverySettings,
  ingressPorts: NamesInit['ingressPorts'],
  autoscale: AutoscaleFeature,
  host: NamesInit['host'],
  services: ServiceRange,
): DiscoveryFeature {
  const { directory, machine, logger, view, apiUrl, onChanged } = context
  const names = new Names({
    isWanted: settings.names === 'auto',
    isLocal: () => isLoopback(machine.advertised),
    cluster: directory.keyring.cluster,
    get range() {
      return services.current
    },
    view,
    resolver: context.resolver,
    api: apiUrl,
    ingressPorts,
    sitePatienceMs: context.backend.config.sitePatienceMs,
    host,
    logger,
    controllers: context.controllers,
    onChanged,
    onTraffic: (traffic) => autoscale.onTraffic('names', traffic),
  })
  services.onMoved = () => names.move()
  return {
    names,
    taskHooks: { prestart: ({ job }) => ({ resolver: names.resolverFor(job) }) },
    init: () => services.open().then(() => names.open()),
    close: (keepsTasks) => names.close(keepsTasks),
    start: () => names.start(),
    ready: () => names.routed(),
    onChange: () => names.follow(),
    conditions: () => names.conditions(),
  }
}
