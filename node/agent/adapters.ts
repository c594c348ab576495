/**
 * Creates what connects the agent to the world, as its settings say: the runtimes, the checks and the network. What
 * they notice becomes events of the driver.
 */

import type { Duplex } from 'node:stream'
import type { MemberId } from '../../protocol/base/id.ts'
import { isPresent } from '../../protocol/base/member-state.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { TaskAccess, type TaskAccessInit } from '../api/auth/task-access.ts'
import { TokenGrace } from '../api/auth/token-grace.ts'
import type { Context } from '../api/feature.ts'
import { invalidSetting } from '../base/errors.ts'
import type { Logger } from '../base/logger.ts'
import { AccountTokens } from '../cluster/identity/account-token.ts'
import { authorityCertificate } from '../cluster/identity/authority.ts'
import { createNetwork } from '../cluster/network/libp2p-network.ts'
import type { DuplicateAgent, KnownNode, Network } from '../cluster/network/network.ts'
import { receive } from '../cluster/receive.ts'
import { journaledAddresses } from '../data/data-directory.ts'
import { absentMembers } from '../features/deletions/versions.ts'
import { findAgents } from '../features/join/find.ts'
import { agentEngineHost, whyUnsupported } from '../tasks/runtime/docker/engine/host.ts'
import type { RuntimeFactories } from '../tasks/runtime/factories.ts'
import { keepFilesProgram } from '../tasks/runtime/files.ts'
import { CheckMonitor } from '../tasks/runtime/health.ts'
import { NodePolicy } from '../tasks/runtime/policy/node-policy.ts'
import { Lender } from '../tasks/runtime/resources/lender.ts'
import { coresIn } from '../tasks/runtime/resources/offer.ts'
import type { ExitListener, Runtime, TaskRef } from '../tasks/runtime/runtime.ts'
import { Runtimes, type RuntimesOptions } from '../tasks/runtime/runtimes.ts'
import { Secrets } from '../tasks/secrets/secrets.ts'
import type { FeatureSet } from './feature-set.ts'
import { announced, reachableUrl, seekerOf } from './node-description.ts'
import type { Providers } from './providers.ts'
import { isApiOpen, type Settings } from './settings.ts'

export interface AdapterInit
  extends Pick<Context, 'directory' | 'logger' | 'driver' | 'machine' | 'controllers'> {
  readonly settings: Settings
}

export function createRuntimes(
  { settings, directory, driver, logger, machine, controllers }: AdapterInit,
  { createProcessRuntime, createDockerRuntime }: RuntimeFactories,
  hooks: Pick<RuntimesOptions, 'onKindsChanged' | 'onFound'> & {
    onEnded(ref: TaskRef): void
  },
): Runtimes {
  const { runtime, data: dataDir, offer } = settings
  const policy = createPolicy(settings, logger)
  const onExit: ExitListener = (ref, exit) => {
    all.noteExit(ref, exit)
    policy.forget(ref)
    hooks.onEnded(ref)
    driver.tell({ type: 'task-exited', ...ref, ...exit })
  }
  keepFilesProgram(dataDir)
  const runtimes: Runtime[] = []
  const pins = coresIn(offer).length > 0
  if (createProcessRuntime !== undefined)
    runtimes.push(
      createProcessRuntime({
        dataDir,
        nodeId: directory.groups,
        onExit,
        policy,
        pins,
        controllers,
      }),
    )
  const host = agentEngineHost()
  const unsupported = createDockerRuntime && whyUnsupported(host)
  if (unsupported && runtime === 'docker') throw invalidSetting(unsupported)
  if (unsupported) logger.warn(`this node runs no containers: ${unsupported}`)
  else if (createDockerRuntime !== undefined)
    runtimes.push(
      createDockerRuntime({
        nodeId: directory.identity.self,
        cluster: directory.keyring.cluster,
        onExit,
        hostIp: () => machine.published,
        policy,
        host,
        directory: dataDir,
      }),
    )
  const all = new Runtimes({
    runtimes,
    required: runtime === 'auto' ? [] : [runtime],
    dataDir,
    policy,
    controllers,
    lender: (borrowers) => new Lender(offer, dataDir, borrowers),
    ...hooks,
  })
  return all
}

function createPolicy(settings: Settings, logger: Logger): NodePolicy {
  const { name, policy, data, key, runtime, oidc, outlets, certificate } = settings
  const [, socket] = /^unix:\/\/(.+)/.exec(agentEngineHost()) ?? []
  const api = isApiOpen(settings) ? 'open' : 'closed'
  return new NodePolicy({
    node: name,
    policy,
    own: { data, key, socket },
    hidden: ['/etc/starling', oidc ?? [], outlets ?? [], certificate?.key ?? []].flat(),
    api: runtime === 'docker' ? undefined : api,
    log: (level, text) => logger[level](text),
  })
}

export function createSecrets(
  { directory, driver }: AdapterInit,
  view: () => ClusterView,
): Secrets {
  const { identity, keyring, roster } = directory
  const isTrusted = (member: MemberId) =>
    view().node(member)?.body !== undefined && !roster.isRevoked(member)
  return new Secrets({
    keyring,
    view,
    hasAbsentNodes: () => absentMembers(view()).length > 0,
    accounts: new AccountTokens({
      ...identity,
      isTrusted,
      authority: () => authorityCertificate(keyring.keys[0]),
    }),
    request: (command) => driver.request(command),
  })
}

/** `api` returns the URL at which the API listens. */
export function createTaskAccess(
  { settings, machine, directory: { identity, keyring, roster } }: AdapterInit,
  { view, api, apiAddress }: Pick<Context, 'view'> & Pick<TaskAccessInit, 'api' | 'apiAddress'>,
): TaskAccess {
  return new TaskAccess({
    seal: identity.seal,
    grace: new TokenGrace({
      view,
      now: () => performance.now(),
      leaseMs: settings.protocol.leaseMs,
    }),
    view,
    keys: () => roster.soundKeys(keyring, view().time()),
    isRevoked: (member) => roster.isRevoked(member),
    api: () => reachableUrl(settings, machine.bind, api()),
    apiAddress,
  })
}

export function createChecks(
  { machine, driver, runtimes }: Context,
  features: FeatureSet,
): CheckMonitor {
  return new CheckMonitor({
    exec: (ref, command, timeoutMs) => runtimes.exec(ref, command, timeoutMs),
    engine: runtimes.engine,
    environment: async (ref) =>
      Object.assign(
        {},
        await runtimes.environment(ref),
        ...features.runTaskHooks((hooks) => hooks.secrets?.(ref)),
      ),
    onChange: (change) => driver.tell({ type: 'check-reported', ...change }),
    machine,
    beforeFailure: async (ref) =>
      void (await Promise.allSettled(features.runTaskHooks((hooks) => hooks.checkFailing?.(ref)))),
  })
}

export interface NetworkHooks {
  /** The addresses or conditions of this node may have changed. */
  onChanged(): void
  /** Another agent has opened a stream to our API. */
  onStream(stream: Duplex): void
  onDuplicate(duplicate: DuplicateAgent): void
  readonly onNewcomer: Providers['answerNewcomer']
  /** Returns undefined until the journal is read. It may be out of date before the agent is ready. */
  storedView(): ClusterView | undefined
  /** Returns undefined until the agent is ready. */
  view(): ClusterView | undefined
}

export function connectAgent(
  { settings, directory, driver, logger, machine, controllers }: AdapterInit,
  hooks: NetworkHooks,
): Network {
  const { keyring, roster, entries, identity } = directory
  const [clusterKey, ...otherKeys] = keyring.keys
  const nodeOf = (id: MemberId): KnownNode | undefined => {
    const view = hooks.storedView()
    const [body, state] = [view?.nodeBody(id), view?.memberState(id)]
    if (body === undefined || roster.isRevoked(id)) return undefined
    return { id, body, isAlive: state !== undefined && isPresent(state) }
  }
  const network: Network = createNetwork({
    privateKey: identity.privateKey,
    clusterKey,
    otherKeys,
    cluster: keyring.cluster,
    cell: 'main',
    controllers,
    listen: settings.listen,
    announce: announced(settings),
    join: [...settings.join],
    find: (address) => findAgents(address, seekerOf(settings, machine.advertised, keyring.cluster)),
    ...journaledAddresses(entries, identity.self),
    relay: settings.relay,
    ...(directory.needsRelay && { relays: [] }),
    handlers: {
      ...receive(driver, (member, bytes) => network.penalize(member, bytes)),
      onLinkOpened: (member) => {
        hooks.onChanged()
        driver.tell({ type: 'link-opened', member })
      },
      onLinkClosed: (member) => driver.tell({ type: 'link-closed', member }),
      onStream: (_from, stream) => hooks.onStream(stream),
      onDuplicate: (duplicate) => hooks.onDuplicate(duplicate),
      onNewcomer: hooks.onNewcomer,
      isJoining: () => hooks.storedView()?.nodeBody(identity.self)?.isJoining === true,
      onJoinTargets: () => hooks.onChanged(),
      onReport: (level, text) => {
        logger[level](text)
        hooks.onChanged()
      },
      refusalOf: (member) => unwelcome[roster.standingOfKeyHolder(member, hooks.view())],
      addressesOf: (member) =>
        roster.isRevoked(member) ? [] : (hooks.storedView()?.addressesOf(member) ?? []),
      nodeOf,
      nodes: () => (hooks.storedView()?.nodeBriefs() ?? []).flatMap(({ id }) => nodeOf(id) ?? []),
      stoppedAddresses: () =>
        (hooks.view()?.nodes() ?? [])
          .filter(({ state }) => state === 'left')
          .flatMap(({ body }) => body?.addresses ?? []),
    },
  })
  keyring.follow(() => {
    network.setKeys(keyring.keys)
    hooks.onChanged()
  })
  return network
}

const unwelcome = {
  member: undefined,
  revoked: 'its node was revoked',
  uncertified:
    "it has the cluster's key, but no certificate. If it belongs to this cluster, start it with the command that " +
    '`starling join-command` prints. If it does not, run `starling keyring rotate`',
}
