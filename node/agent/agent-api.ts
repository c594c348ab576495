/** Gives the HTTP API access to the agent. */

import { randomBytes } from 'node:crypto'
import { join, resolve } from 'node:path'
import type { MemberId } from '../../protocol/base/id.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import type { DockerSpec } from '../../protocol/records/job/docker.ts'
import { AuditLog } from '../api/auth/audit-log.ts'
import { hostsOf, noteLocalAccess } from '../api/auth/local-token.ts'
import { readLoginSettings } from '../api/auth/login/rules.ts'
import type { TaskAccess } from '../api/auth/task-access.ts'
import type { Backend } from '../api/backend.ts'
import { accessRoute, credentialsOf } from '../api/cluster/access.ts'
import { engineRoutes } from '../api/engine.ts'
import { forwardRoute } from '../api/forward.ts'
import { digestRoute, withImages } from '../api/image-digests.ts'
import { type Api, createApi } from '../api/server.ts'
import { clockTrouble } from '../base/clock-trouble.ts'
import { ownCommit } from '../base/commit.ts'
import type { Logger } from '../base/logger.ts'
import { version } from '../base/version.ts'
import type { Driver } from '../cluster/driver.ts'
import { authorityCertificate } from '../cluster/identity/authority.ts'
import { apiToken, keyName } from '../cluster/identity/cluster-key.ts'
import type { MachineAddresses } from '../cluster/machine/addresses.ts'
import type { Network } from '../cluster/network/network.ts'
import { storageTroubles } from '../cluster/storage/disk-watch.ts'
import { dcosDoor } from '../compat/dcos/mount.ts'
import { kubernetesDoor } from '../compat/kubernetes/mount.ts'
import { mesosDoor } from '../compat/mesos/mount.ts'
import type { DataDirectory } from '../data/data-directory.ts'
import { auditRoute } from '../features/access/audit.ts'
import { loginRoutes } from '../features/access/login.ts'
import { tokenRoutes } from '../features/access/tokens.ts'
import { adviceRoutes } from '../features/advice/routes.ts'
import { holdingRoutes } from '../features/artifacts/holdings.ts'
import { neededFilesRoute } from '../features/artifacts/needed-files.ts'
import { artifactRoutes } from '../features/artifacts/routes.ts'
import type { TaskArtifacts } from '../features/artifacts/task-artifacts.ts'
import { AutoscaleMount } from '../features/autoscale/mount.ts'
import { backupRoutes } from '../features/backup/routes.ts'
import type { NodeWatch } from '../features/conditions/node-watch.ts'
import type { Names } from '../features/discovery/names.ts'
import { doctorRoutes } from '../features/doctor/routes.ts'
import { OutletMount } from '../features/exporters/mount.ts'
import { IngressMount } from '../features/ingress/mount.ts'
import { ingressRoutes } from '../features/ingress/routes.ts'
import { addressesOf } from '../features/ingress/settings.ts'
import type { RouteSource } from '../features/ingress/table/read.ts'
import { joinTokenRoutes } from '../features/join/routes.ts'
import type { Metrics } from '../features/metrics/metrics.ts'
import { metricsRoutes } from '../features/metrics/routes.ts'
import { packageRoutes } from '../features/packages/routes.ts'
import { quotaRoutes } from '../features/quotas/routes.ts'
import { rebalanceRoutes } from '../features/rebalance/routes.ts'
import { trustRoutes } from '../features/trust/routes.ts'
import type { Trust } from '../features/trust/trust.ts'
import { upgradeRoutes } from '../features/upgrade/routes.ts'
import type { Upgrader } from '../features/upgrade/upgrader.ts'
import { readLogins } from '../features/variables/bundles.ts'
import { variableRoutes } from '../features/variables/routes.ts'
import { checkRecovery } from '../features/volumes/recovery.ts'
import { transferRoutes } from '../features/volumes/routes.ts'
import type { VolumeTransfers } from '../features/volumes/transfers.ts'
import { whatIfRoutes } from '../features/what-if/routes.ts'
import { GivenCertificate } from '../http/given-certificate.ts'
import type { ImageAccess } from '../tasks/runtime/runtime.ts'
import type { Runtimes } from '../tasks/runtime/runtimes.ts'
import type { Secrets } from '../tasks/secrets/secrets.ts'
import type { UsageSampler } from '../tasks/usage/sampler.ts'
import type { Notifications } from './notifications.ts'
import { isApiOpen, type Settings } from './settings.ts'
import { settingsRoute } from './settings-route.ts'

export interface BackendParts {
  readonly self: MemberId
  readonly directory: Pick<DataDirectory, 'keyring' | 'roster' | 'setAside' | 'journal' | 'formats'>
  readonly trust: Pick<Trust, 'decisions' | 'troubles' | 'soundKeys'>
  readonly taskAccess: Pick<TaskAccess, 'jobOfTask'>
  readonly settings: Settings
  readonly secrets: Pick<Secrets, 'sealer' | 'accounts' | 'troubles' | 'valueOf' | 'loginOf'>
  readonly driver: Driver
  readonly network: Network
  readonly runtimes: Runtimes
  readonly artifacts: TaskArtifacts
  readonly transfers: VolumeTransfers
  readonly upgrader: Pick<Upgrader, 'unreadableJobs'>
  readonly notifications: Notifications
  readonly metrics: Metrics
  readonly usage: UsageSampler
  readonly machine: Pick<MachineAddresses, 'all' | 'advertised'>
  readonly nodeWatch: Pick<NodeWatch, 'conditions' | 'troubles'>
  readonly names: Pick<Names, 'path' | 'lack' | 'otherRanges' | 'onTraffic'>
  view(): ClusterView
  readonly begun: Promise<void>
  ready(): boolean
  api(): string
  peerPort(): number | undefined
}

export function createAgentApi(parts: BackendParts, logger: Logger): Api {
  const { settings, directory: held, trust } = parts
  const { keyring } = held
  const localToken = isApiOpen(settings) ? undefined : randomBytes(24).toString('base64url')
  const [outlets, ingress] = [new OutletMount(), new IngressMount(loadRouteSource)]
  const backend = createBackend(parts, localToken, outlets, ingress)
  const audit = new AuditLog(settings.data, (err) =>
    logger.warn({ err }, 'the audit log cannot be written, so requests are not noted'),
  )
  const autoscale = new AutoscaleMount(backend, parts, logger)
  const routes = [
    ...autoscale.routes,
    ...adviceRoutes(backend),
    ...doctorRoutes({ backend, settings, roster: held.roster, loadRouteSource }),
    ...whatIfRoutes(backend),
    ...rebalanceRoutes(backend),
    ...artifactRoutes(parts.artifacts.artifacts),
    ...holdingRoutes(backend, parts.artifacts.artifacts, parts.runtimes.engine),
    ...engineRoutes(backend),
    digestRoute(backend),
    forwardRoute(backend),
    neededFilesRoute(parts.artifacts),
    ...packageRoutes(backend),
    ...metricsRoutes(backend),
    ...ingressRoutes(backend, settings.ingress, loadRouteSource),
    ...variableRoutes(backend),
    ...quotaRoutes(backend),
    ...backupRoutes(backend),
    ...transferRoutes(parts.transfers, backend),
    settingsRoute(parts.settings),
    accessRoute(backend, keyring),
    ...joinTokenRoutes(backend, () => ({ cluster: keyring.cluster, keys: trust.soundKeys() })),
    ...trustRoutes({ backend, held, decisions: trust.decisions }),
    ...tokenRoutes(backend),
    auditRoute(backend, audit),
    ...loginRoutes(backend, audit, settings.oidc ? readLoginSettings(settings.oidc) : undefined),
    ...upgradeRoutes(backend, parts.upgrader.unreadableJobs),
    outlets.route(),
  ]
  const onError = (error: unknown, request: string) =>
    logger.error({ err: error, request }, 'a request failed')
  const credentials = () => credentialsOf(backend, keyring, parts.machine)
  const { serve, admitJob } = kubernetesDoor(backend, onError)
  const authority = () => authorityCertificate(keyring.keys[0])
  const keepFile = (sha256: string, bytes: Buffer) => parts.artifacts.artifacts.put(sha256, bytes)
  const agent = { backend, cluster: keyring.cluster, authority, admitJob, keepFile, onError }
  const doors = [serve, dcosDoor(agent), mesosDoor(agent)]
  const onListening = (url: string) => {
    const note = () => noteToken(parts, localToken, url, logger)
    keyring.follow(note)
    note()
  }
  const keepOld = (err: unknown) => logger.warn({ err }, 'the earlier certificate stays in use')
  const certificate = settings.certificate && new GivenCertificate(settings.certificate, keepOld)
  const credentialsVersion = () => [...keyring.keys.map(keyName), ...parts.machine.all].join()
  const access = { audit, tls: settings.tls, certificate, admitJob, credentialsVersion }
  const { begun } = parts
  const options = { onError, onListening, credentials, routes, doors, begun, ...access }
  const around = { backend, logger, begun, onTraffic: autoscale.onTraffic }
  const api = autoscale.beside(ingress.beside(createApi(backend, options), settings, around))
  return {
    ...api,
    async listen(host, port) {
      await openOutlets(outlets, backend, parts, logger)
      return await api.listen(host, port)
    },
    // Other agents ask which events are settled, for as long as the outlets send.
    close: () => outlets.close().then(() => api.close().then(() => audit.flushed())),
  }
}

async function openOutlets(mount: OutletMount, backend: Backend, parts: BackendParts, log: Logger) {
  const { outlets: file, name: node, data } = parts.settings
  if (file === undefined) return
  const around = {
    backend,
    log,
    node,
    cluster: parts.directory.keyring.cluster,
    directory: join(data, 'outlets'),
  }
  parts.metrics.addOutlets((await mount.open(file, around, parts.begun)).all)
}

/** An agent whose disk is full has to start all the same. */
function noteToken(
  { settings, directory }: BackendParts,
  token: string | undefined,
  url: string,
  logger: Logger,
) {
  const keyFile = resolve(directory.keyring.file)
  try {
    const access = token === undefined ? undefined : { token, hosts: hostsOf(url), keyFile }
    noteLocalAccess(settings.data, access)
  } catch (error) {
    logger.warn({ err: error }, 'commands on this machine need the token of `starling token`')
  }
}

function createBackend(
  parts: BackendParts,
  localToken: string | undefined,
  outlets: OutletMount,
  ingress: IngressMount,
): Backend {
  const { driver, network, runtimes, notifications, metrics } = parts
  const backend: Backend = {
    self: parts.self,
    version,
    commit: ownCommit(),
    get tokens() {
      if (localToken === undefined) return undefined
      return parts.settings.clusterToken === 'off' ? [] : parts.trust.soundKeys().map(apiToken)
    },
    localToken,
    accounts: parts.secrets.accounts,
    jobOfTask: (token) => parts.taskAccess.jobOfTask(token),
    directory: parts.settings.data,
    config: parts.settings.protocol,
    sealer: parts.secrets.sealer,
    view: () => parts.view(),
    request: (command, headers = {}) =>
      outlets.request(
        command,
        headers,
        () =>
          withImages(backend, command)?.then((whole) => driver.request(whole)) ??
          driver.request(command),
      ),
    digestOf: (docker) => runtimes.engine?.digestOf(accessTo(docker, parts)),
    logs: (ref, options) => runtimes.logs(ref, options),
    converse: (ref, session) => runtimes.converse(ref, session),
    engine: runtimes.engine,
    copyFrom: (ref, from) => runtimes.copyFrom(ref, from),
    copyTo: (ref, to) => runtimes.copyTo(ref, to),
    stats: (ref) => runtimes.stats(ref),
    resize: runtimes.resize,
    samples: (ref, since) => parts.usage.samples(ref, since),
    course: (since) => parts.usage.course(since),
    peaks: (since) => parts.usage.peaks(since),
    checkRecovery(volume, signal) {
      return checkRecovery(this, volume, signal)
    },
    openStream: (member, signal) => network.openStream(member, signal),
    findProviders: (service, timeoutMs) => collectProviders(network, service, timeoutMs),
    subscribe: (listener) => notifications.subscribe(listener),
    metrics: () => metrics.text(),
    ready: () => parts.ready(),
    troubles: () => troublesOf(parts, ingress),
    conditions: () => parts.nodeWatch.conditions(),
    failingOutlets: () => outlets.failing(),
    api: () => parts.api(),
    ingress: addressesOf(parts.settings.ingress),
    peerPort: () => parts.peerPort(),
    servicePath: () => {
      const { path: servicePath, lack } = parts.names
      return { servicePath, ...(lack !== undefined && { servicePathReason: lack }) }
    },
  }
  return backend
}

function accessTo(docker: DockerSpec, { secrets, view }: BackendParts): ImageAccess {
  const logins = readLogins(docker, ({ name }) => view().secret(name) && secrets.valueOf(name))
  return { spec: { docker }, ...secrets.loginOf({ docker }), logins }
}

/** Resolves with the providers that were found until an error or the time limit. Never rejects. */
async function collectProviders(
  network: Network,
  service: string,
  timeoutMs: number,
): Promise<MemberId[]> {
  const found = new Set<MemberId>()
  try {
    for await (const member of network.findProviders(service, AbortSignal.timeout(timeoutMs)))
      found.add(member)
  } catch {
    // Providers are hints, so those that were found are enough.
  }
  return [...found]
}

async function loadRouteSource(backend: Backend): Promise<RouteSource> {
  return (await import('../compat/kubernetes/store/ingresses.ts')).ingressObjects(backend)
}

function troublesOf(parts: BackendParts, ingress: IngressMount): string[] {
  const { network, runtimes } = parts
  const view = parts.view()
  const clockAheadMs = view.node(parts.self)?.clockAheadMs ?? 0
  return [
    ...storageTroubles(parts.directory, view),
    ...parts.directory.formats.troubles(view),
    ...parts.nodeWatch.troubles(),
    ...runtimes.troubles(),
    ...parts.trust.troubles(),
    ...network.troubles(),
    ...network.refused(),
    ...parts.secrets.troubles(),
    ...parts.names.otherRanges,
    ...ingress.troubles(),
    ...parts.upgrader.unreadableJobs.troubles(),
    clockTrouble(clockAheadMs) ?? [],
  ].flat()
}
