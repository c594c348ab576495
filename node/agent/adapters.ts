/**
 * Creates what connects the agent to the world, as its settings say: the runtimes, the checks and the network. What
 * they notice becomes events of the driver.
 */

import type { Duplex } from 'node:stream'
import type { MemberId } from '../../protocol/base/id.ts'
import type { Event } from '../../protocol/contract/event.ts'
import type { Command } from '../../protocol/contract/request.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { AddressRange } from '../../protocol/discovery/address-range.ts'
import { TaskAccess } from '../api/auth/task-access.ts'
import type { Chore } from '../base/chore.ts'
import type { Logger } from '../base/logger.ts'
import type { Driver } from '../cluster/driver.ts'
import { AccountTokens } from '../cluster/identity/account-token.ts'
import type { MachineAddresses } from '../cluster/machine/addresses.ts'
import { localView } from '../cluster/machine/local-view.ts'
import { createNetwork } from '../cluster/network/libp2p-network.ts'
import type { DuplicateAgent, Network } from '../cluster/network/network.ts'
import { parseHostPort } from '../cluster/network/wire/address.ts'
import { receive } from '../cluster/receive.ts'
import { DiskWatch } from '../cluster/storage/disk-watch.ts'
import { type DataDirectory, journaledAddresses } from '../data/data-directory.ts'
import { Format1Tasks } from '../data/formats/format-1-tasks.ts'
import type { TaskArtifacts } from '../features/artifacts/task-artifacts.ts'
import type { TaskWatch } from '../features/conditions/task-watch.ts'
import { Names } from '../features/discovery/names.ts'
import { portsOf } from '../features/ingress/settings.ts'
import type { Admissions } from '../features/join/admissions.ts'
import { findAgents } from '../features/join/find.ts'
import { Trust, type TrustInit } from '../features/trust/trust.ts'
import { Upgrader, type UpgraderInit } from '../features/upgrade/upgrader.ts'
import type { TaskFiles } from '../features/variables/task-files.ts'
import { VolumeCopies } from '../features/volumes/copies.ts'
import { VolumeDirectories } from '../features/volumes/directories.ts'
import { VolumeSizes } from '../features/volumes/sizes.ts'
import { VolumeTransfers } from '../features/volumes/transfers.ts'
import { isLoopback } from '../http/auth.ts'
import { EngineCare } from '../tasks/runtime/docker/care.ts'
import type { RuntimeFactories } from '../tasks/runtime/factories.ts'
import { keepFilesProgram } from '../tasks/runtime/files.ts'
import { CheckMonitor } from '../tasks/runtime/health.ts'
import { NodePolicy } from '../tasks/runtime/policy/node-policy.ts'
import { WorkCare } from '../tasks/runtime/process/work-care.ts'
import { Lender } from '../tasks/runtime/resources/lender.ts'
import { coresIn } from '../tasks/runtime/resources/offer.ts'
import type { ExitListener, Runtime, TaskRef } from '../tasks/runtime/runtime.ts'
import { Runtimes, type RuntimesOptions } from '../tasks/runtime/runtimes.ts'
import { Secrets } from '../tasks/secrets/secrets.ts'
import { announced, joinedAt, reachableUrl, seekerOf } from './node-description.ts'
import { isApiOpen, type Settings } from './settings.ts'

export interface AdapterInit {
  readonly settings: Settings
  readonly directory: DataDirectory
  readonly logger: Logger
  readonly driver: Driver
  readonly machine: MachineAddresses
}

/** What effects act on and the API asks. */
export interface Adapters {
  readonly names: Names
  readonly network: Network
  readonly runtimes: Runtimes
  readonly secrets: Secrets
  readonly artifacts: TaskArtifacts
  readonly volumes: VolumeDirectories
  readonly transfers: VolumeTransfers
  readonly trust: Trust
  readonly upgrader: Upgrader
  readonly format1Tasks: Format1Tasks
  /** What is done about the journal, volumes, images, stopped containers and versions now and then. */
  readonly diskChores: readonly Chore[]
}

export function createRuntimes(
  { settings, directory, driver, logger, machine }: AdapterInit,
  { createProcessRuntime, createDockerRuntime }: RuntimeFactories,
  hooks: Pick<RuntimesOptions, 'onKindsChanged' | 'onFound' | 'onContainerFailed'> & {
    onEnded(ref: TaskRef): void
  },
): Runtimes {
  const { runtime, data: dataDir, offer } = settings
  const policy = createPolicy(settings, logger)
  const onExit: ExitListener = (ref, exit) => {
    policy.forget(ref)
    hooks.onEnded(ref)
    driver.tell({ type: 'task-exited', ...ref, ...exit })
  }
  keepFilesProgram(dataDir)
  const runtimes: Runtime[] = []
  const pins = coresIn(offer).length > 0
  if (createProcessRuntime !== undefined)
    runtimes.push(createProcessRuntime({ dataDir, nodeId: directory.groups, onExit, policy, pins }))
  if (createDockerRuntime !== undefined)
    runtimes.push(
      createDockerRuntime({
        nodeId: directory.identity.self,
        cluster: directory.keyring.cluster,
        onExit,
        hostIp: () => machine.published,
        policy,
        host: process.env.DOCKER_HOST,
        directory: dataDir,
      }),
    )
  return new Runtimes({
    runtimes,
    required: runtime === 'auto' ? [] : [runtime],
    dataDir,
    policy,
    lender: (borrowers) => new Lender(offer, dataDir, borrowers),
    ...hooks,
  })
}

function createPolicy(settings: Settings, logger: Logger): NodePolicy {
  const { name, policy, data, key, runtime, oidc, outlets, certificate } = settings
  const [, socket] = /^unix:\/\/(.+)/.exec(process.env.DOCKER_HOST ?? '') ?? []
  const api = isApiOpen(settings) ? 'open' : 'closed'
  return new NodePolicy({
    ...{ node: name, policy, own: { data, key, socket } },
    hidden: ['/etc/starling', oidc ?? [], outlets ?? [], certificate?.key ?? []].flat(),
    api: runtime === 'docker' ? undefined : api,
    log: (level, text) => logger[level](text),
  })
}

export function createDiskParts(
  { settings, directory, driver, logger }: AdapterInit,
  around: Pick<Adapters, 'network' | 'runtimes' | 'artifacts'> &
    Pick<UpgraderInit, 'view' | 'isReady' | 'api' | 'onChanged'>,
): Pick<Adapters, 'volumes' | 'transfers' | 'upgrader' | 'format1Tasks' | 'diskChores'> {
  const { network, artifacts } = around
  const volumes = new VolumeDirectories(settings.data, artifacts)
  const tell = (event: Event) => driver.tell(event)
  const directories = { directories: volumes, dataDir: settings.data }
  const init = { ...around, ...directories, self: network.self, tell }
  const upgrader = new Upgrader({
    ...{ ...around, data: settings.data, isAllowed: settings.upgrades === 'auto', logger },
    setAside: directory.setAside,
    fetch: (sha256, source, signal) => artifacts.fetch(sha256, source, signal),
  })
  const format1Tasks = new Format1Tasks({
    listed: directory.inherited?.tasks ?? [],
    view: around.view,
    request: (command) => driver.request(command),
  })
  const diskChores = [
    upgrader,
    format1Tasks,
    new DiskWatch({ journal: directory.journal, driver, logger }),
    new VolumeCopies(init),
    new VolumeSizes(init),
    new WorkCare(settings.data, around.view),
    new EngineCare({ ...around, settings, logger }),
  ]
  const transfers = new VolumeTransfers(volumes, network, tell)
  return { volumes, transfers, upgrader, format1Tasks, diskChores }
}

export function createNames(
  { settings, directory, logger, machine }: AdapterInit,
  around: Pick<UpgraderInit, 'view' | 'api' | 'onChanged'>,
): Names {
  return new Names({
    ...{ ...around, cluster: directory.keyring.cluster, logger },
    isWanted: settings.names === 'auto',
    view: () => localView(around.view()),
    isLocal: () => isLoopback(machine.advertised),
    range: new AddressRange(settings.serviceCidr),
    ingressPorts: settings.ingress && portsOf(settings.ingress),
  })
}

export function createSecrets(
  { directory, driver, logger }: AdapterInit,
  view: () => ClusterView,
): Secrets {
  const { identity, keyring, roster } = directory
  const isTrusted = (member: MemberId) =>
    view().node(member)?.body !== undefined && !roster.isRevoked(member)
  return new Secrets({
    ...{ keyring, view, accounts: new AccountTokens({ ...identity, isTrusted }) },
    request: (command) => driver.request(command),
    warn: (text) => logger.warn(text),
  })
}

export function createTaskAccess(
  { settings, machine, directory: { identity, keyring, roster } }: AdapterInit,
  { view, api, names }: Pick<UpgraderInit, 'view' | 'api'> & Pick<Adapters, 'names'>,
): TaskAccess {
  return new TaskAccess({
    ...{ seal: identity.seal, view },
    keys: () => roster.soundKeys(keyring, view().time()),
    isRevoked: (member) => roster.isRevoked(member),
    api: () => reachableUrl(settings, machine.bind, api()),
    apiAddress: () => names.apiAddress,
  })
}

export function createChecks(
  { machine, driver }: AdapterInit,
  runtimes: Runtimes,
  files: Pick<TaskFiles, 'secretsOf'>,
  watch: Pick<TaskWatch, 'lookAt'>,
): CheckMonitor {
  return new CheckMonitor({
    exec: (ref, command, timeoutMs) => runtimes.exec(ref, command, timeoutMs),
    engine: runtimes.engine,
    environment: async (ref) => ({ ...(await runtimes.environment(ref)), ...files.secretsOf(ref) }),
    onChange: (change) => driver.tell({ type: 'check-reported', ...change }),
    machine,
    beforeFailure: (ref) => watch.lookAt(ref),
  })
}

export interface NetworkHooks {
  /** The addresses or troubles of this node may have changed. */
  onChanged(): void
  /** Another agent has opened a stream to our API. */
  onStream(stream: Duplex): void
  onDuplicate(duplicate: DuplicateAgent): void
  addressesOf(member: MemberId): readonly string[]
  /** Returns undefined until the agent is ready. */
  view(): ClusterView | undefined
}

export function connectAgent(
  { settings, directory, driver, logger, machine }: AdapterInit,
  hooks: NetworkHooks,
): Network {
  const { keyring, roster, entries, identity } = directory
  const [clusterKey, ...otherKeys] = keyring.keys
  // Only an agent that is asked for the key loads what it takes to answer.
  let admissions: Promise<Admissions> | undefined
  const loadAdmissions = async () => {
    const { Admissions } = await import('../features/join/admissions.ts')
    return new Admissions({ keyring, roster, identity, driver, logger, view: hooks.view })
  }
  const network: Network = createNetwork({
    privateKey: identity.privateKey,
    clusterKey,
    otherKeys,
    cluster: keyring.cluster,
    cell: 'main',
    listen: settings.listen,
    announce: announced(settings),
    join: [...settings.join],
    find: (address) => findAgents(address, seekerOf(settings, machine.advertised, keyring.cluster)),
    ...journaledAddresses(entries, identity.self),
    handlers: {
      ...receive(driver, (member, bytes) => network.penalize(member, bytes)),
      onLinkOpened: (member) => {
        hooks.onChanged()
        driver.tell({ type: 'link-opened', member })
      },
      onLinkClosed: (member) => driver.tell({ type: 'link-closed', member }),
      onStream: (_from, stream) => hooks.onStream(stream),
      onDuplicate: (duplicate) => hooks.onDuplicate(duplicate),
      onNewcomer: async (connection, signal) => {
        admissions ??= loadAdmissions()
        return (await admissions).answer(connection, signal)
      },
      onReport: (level, text) => {
        logger[level](text)
        hooks.onChanged()
      },
      refusalOf: (member) => unwelcome[roster.standingOfKeyHolder(member, hooks.view())],
      addressesOf: (member) => (roster.isRevoked(member) ? [] : hooks.addressesOf(member)),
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
    "it has the cluster's key, but no certificate. If it belongs to this cluster, start it with a line of " +
    '`starling join-command`. If it does not, run `starling keyring rotate`',
}

export function createTrust(
  { settings, directory, driver, logger, machine }: AdapterInit,
  around: Pick<TrustInit, 'view' | 'onRevoked'> & Pick<Adapters, 'network'>,
): Trust {
  const { joinToken: token, name, data } = settings
  const newcomer = () => {
    const address = parseHostPort(
      joinedAt(settings, machine.advertised, around.network.addresses()),
    )
    return token && address && { token, identity: directory.identity, name, address }
  }
  const request = (command: Command) => driver.request(command)
  return new Trust({ ...around, directory, data, logger, request, newcomer, joinToken: token?.id })
}
