/** The list of features. They open and start in this order, and stop in reverse. */

import type { Context, Feature } from '../api/feature.ts'
import { dcosFeature } from '../compat/dcos/feature.ts'
import { kubernetesFeature } from '../compat/kubernetes/feature.ts'
import { mesosFeature } from '../compat/mesos/feature.ts'
import { agentOf } from '../compat/shared/agent.ts'
import { accessFeature } from '../features/access/feature.ts'
import { alertsFeature } from '../features/alerts/feature.ts'
import { artifactsFeature } from '../features/artifacts/feature.ts'
import { autoscaleFeature } from '../features/autoscale/feature.ts'
import { backupFeature } from '../features/backup/feature.ts'
import { cloudFeature } from '../features/cloud/feature.ts'
import type { InCloud } from '../features/cloud/this-machine.ts'
import { conflictsFeature } from '../features/conflicts/feature.ts'
import { deletionsFeature } from '../features/deletions/feature.ts'
import { discoveryFeature } from '../features/discovery/feature.ts'
import { doctorFeature } from '../features/doctor/feature.ts'
import { endedFeature } from '../features/ended/feature.ts'
import { exportersFeature } from '../features/exporters/feature.ts'
import { historyFeature } from '../features/history/feature.ts'
import { hostStateFeature } from '../features/host-state/feature.ts'
import { ingressFeature } from '../features/ingress/feature.ts'
import { portsOf } from '../features/ingress/settings.ts'
import { joinFeature } from '../features/join/feature.ts'
import { meshFeature } from '../features/mesh/feature.ts'
import { meshFlagFeature } from '../features/mesh-flag/feature.ts'
import { metricsFeature } from '../features/metrics/feature.ts'
import { networkPolicyFeature } from '../features/network-policy/feature.ts'
import { pathsFeature } from '../features/paths/feature.ts'
import { poolsFeature } from '../features/pools/feature.ts'
import { rangesFeature } from '../features/ranges/feature.ts'
import { trustFeature } from '../features/trust/feature.ts'
import { upgradeFeature } from '../features/upgrade/feature.ts'
import { variablesFeature } from '../features/variables/feature.ts'
import { volumesFeature } from '../features/volumes/feature.ts'
import type { Providers } from './providers.ts'
import { joinsCluster, type Settings } from './settings.ts'
import { settingsRoute } from './settings-route.ts'
import * as standalone from './standalone-features.ts'

export type Features = ReturnType<typeof createFeatures>

/** A feature needs a variable of its own only if another feature uses it. */
export function createFeatures(context: Context, settings: Settings, { spot }: InCloud) {
  const deletions = deletionsFeature(context, (entry): Promise<void> => kubernetes.restore(entry))
  const artifacts = artifactsFeature(context, deletions)
  const volumes = volumesFeature(context, artifacts, deletions)
  const autoscale = autoscaleFeature(context)
  const trust = trustFeature(context, settings.joinToken, deletions)
  const kubernetes = kubernetesFeature(context, deletions.gate)
  const ranges = rangesFeature(context, settings)
  const hostState = hostStateFeature(context)
  const networkPolicy = networkPolicyFeature(
    context,
    () => ranges.services.current,
    kubernetes.loadFolderLabels,
    hostState.host,
  )
  const ingressPorts = settings.ingress && portsOf(settings.ingress)
  const discovery = discoveryFeature(
    context,
    settings,
    ingressPorts,
    autoscale,
    hostState.host,
    ranges.services,
  )
  const agent = agentOf(context, artifacts, deletions.gate, kubernetes.admitJob)
  const mesh = meshFeature(context, settings.listen.host, discovery.names, networkPolicy)
  const backup = backupFeature(context, artifacts, volumes, deletions, ranges)
  const paths = pathsFeature(context, mesh.paths)
  return {
    metrics: metricsFeature(context),
    access: accessFeature(context, settings.oidc, settings.tls !== 'optional'),
    settings: { routes: [settingsRoute(settings, () => ranges.services.current.cidr)] },
    deletions,
    history: historyFeature(context),
    ended: endedFeature(context, settings.keepLogs),
    trust,
    // Their task hooks build on each other in this order.
    variables: variablesFeature(context),
    artifacts,
    volumes,
    autoscale,
    pools: poolsFeature(context, settings.pools, deletions, artifacts),
    ranges,
    mesh,
    meshFlag: meshFlagFeature(context, settings.mesh, joinsCluster(settings), ranges.services),
    hostState,
    networkPolicy,
    discovery,
    exporters: exportersFeature(context, settings.outlets),
    ingress: ingressFeature(context, settings.ingress, kubernetes.loadRouteSource, autoscale),
    join: joinFeature(context, settings, trust),
    cloud: cloudFeature(context, spot),
    upgrade: upgradeFeature(context, settings.upgrades, artifacts),
    backup,
    paths,
    doctor: doctorFeature(context, settings, kubernetes.loadRouteSource, paths, backup),
    alerts: alertsFeature(context, backup, deletions.gate, kubernetes.loadRouteSource),
    conflicts: conflictsFeature(context, kubernetes.lostObjects),
    ...Object.fromEntries(
      Object.entries(standalone).map(([name, create]) => [name, create(context)]),
    ),
    kubernetes,
    dcos: dcosFeature(agent),
    mesos: mesosFeature(agent),
  } satisfies { readonly [name: string]: Feature }
}

export function providersOf(features: Features): Providers {
  const { volumes, artifacts, join, discovery, mesh, upgrade, trust } = features
  return {
    sendVolumes: (effect) => volumes.transfers.send(effect),
    removeVolume: (id) => volumes.directories.remove(id),
    filledByVolumes: () => volumes.sizes.filled(),
    fetchFiles: (effect) => artifacts.artifacts.fetchFor(effect),
    answerNewcomer: join.answer,
    virtualIps: discovery.names,
    describeNode: () => ({
      services: features.ranges.services.describe(),
      mesh: mesh.describe(),
      installation: upgrade.upgrader.installation(),
    }),
    revocation: () => trust.trust.failure,
  }
}
