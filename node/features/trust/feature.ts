/** Node certificates, revocation, and rotation of the cluster key. */
import type { Context, Feature } from '../../api/feature.ts'
import { parseHostPort } from '../../cluster/network/wire/address.ts'
import type { DeletionsFeature } from '../deletions/feature.ts'
import type { JoinToken } from '../join/token.ts'
import { trustRoutes } from './routes.ts'
import { lingerMs, Trust } from './trust.ts'

export interface TrustFeature extends Feature {
  readonly trust: Trust
}

export function trustFeature(
  context: Context,
  token: JoinToken | undefined,
  { gate }: DeletionsFeature,
): TrustFeature {
  const { backend, directory, driver, network, logger, view } = context
  const trust = new Trust({
    directory,
    network,
    logger,
    view,
    gate,
    timers: context.controllers.timers,
    data: context.dataDir,
    joinToken: token?.id,
    request: (command) => driver.request(command),
    onRevoked: () => context.abandon(lingerMs),
    newcomer() {
      const address = parseHostPort(context.joinAddress())
      return (
        token && address && { token, identity: directory.identity, name: context.nodeName, address }
      )
    },
  })
  return {
    trust,
    routes: trustRoutes({ backend, held: directory, decisions: trust.decisions }),
    controllers: [trust.controller, trust.oldKeys, context.secrets.controller],
    conditions: () => trust.conditions(),
  }
}
