/** Replaces this agent with another release when its turn in a cluster upgrade has come. */
import type { Context, Feature } from '../../api/feature.ts'
import type { ArtifactsFeature } from '../artifacts/feature.ts'
import { systemHost } from './host.ts'
import { upgradeRoutes } from './routes.ts'
import { Upgrader } from './upgrader.ts'

export interface UpgradeFeature extends Feature {
  readonly upgrader: Upgrader
}

export function upgradeFeature(
  context: Context,
  upgrades: 'auto' | 'off',
  { artifacts }: ArtifactsFeature,
): UpgradeFeature {
  const { backend, directory } = context
  const upgrader = new Upgrader({
    ...context,
    data: context.dataDir,
    host: systemHost(context.dataDir),
    isAllowed: upgrades === 'auto',
    setAside: directory.setAside,
    api: context.apiUrl,
    fetch: (sha256, source, signal) => artifacts.fetch(sha256, source, signal),
  })
  return {
    upgrader,
    routes: upgradeRoutes(backend, upgrader.unreadableJobs),
    controllers: [upgrader.controller],
    conditions: () => upgrader.unreadableJobs.conditions(),
  }
}
