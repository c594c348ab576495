/**
 * An agent: creates its parts, starts them in order, and stops them. Nothing is sent to anybody before the data
 * directory is locked and the core's new epoch is durable.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { MemberId } from '../../protocol/base/id.ts'
import type { ObservedTask } from '../../protocol/contract/event.ts'
import type { Command, Reply } from '../../protocol/contract/request.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import type { Core } from '../../protocol/core.ts'
import type { TaskSpec } from '../../protocol/records/job/task.ts'
import type { TaskAccess } from '../api/auth/task-access.ts'
import { nodeName } from '../api/find.ts'
import type { Api } from '../api/server.ts'
import { Clock } from '../base/clock.ts'
import type { AgentError } from '../base/errors.ts'
import { type Logger, logNotification } from '../base/logger.ts'
import { Driver } from '../cluster/driver.ts'
import { IdentityClaim } from '../cluster/identity/identity-claim.ts'
import type { MachineAddresses } from '../cluster/machine/addresses.ts'
import { localView } from '../cluster/machine/local-view.ts'
import type { Network } from '../cluster/network/network.ts'
import { Recorder, recordFile } from '../cluster/recorder.ts'
import type { DataDirectory } from '../data/data-directory.ts'
import { TaskArtifacts } from '../features/artifacts/task-artifacts.ts'
import { NodeWatch } from '../features/conditions/node-watch.ts'
import { TaskWatch } from '../features/conditions/task-watch.ts'
import type { Names } from '../features/discovery/names.ts'
import { Metrics } from '../features/metrics/metrics.ts'
import { lingerMs } from '../features/trust/trust.ts'
import { TaskFiles } from '../features/variables/task-files.ts'
import { endTasks, longestStopMs } from '../tasks/own-tasks.ts'
import { hasHostNetwork } from '../tasks/runtime/environment.ts'
import type { RuntimeFactories } from '../tasks/runtime/factories.ts'
import { createGuards } from '../tasks/runtime/guard/guards.ts'
import type { CheckMonitor } from '../tasks/runtime/health.ts'
import { PortTable } from '../tasks/runtime/ports.ts'
import type { TaskRef } from '../tasks/runtime/runtime.ts'
import type { Runtimes } from '../tasks/runtime/runtimes.ts'
import type { Secrets } from '../tasks/secrets/secrets.ts'
import { AddressNews } from '../tasks/services/address-news.ts'
import { endpointsFor, peersOf } from '../tasks/services/peers.ts'
import { servicePlaces } from '../tasks/services/service-variables.ts'
import { awaitClients } from '../tasks/stopping/await-clients.ts'
import { UsageSampler } from '../tasks/usage/sampler.ts'
import {
  type Adapters,
  connectAgent,
  createChecks,
  createDiskParts,
  createNames,
  createRuntimes,
  createSecrets,
  createTaskAccess,
  createTrust,
  type NetworkHooks,
} from './adapters.ts'
import { createAgentApi } from './agent-api.ts'
import { beginCore } from './begin-core.ts'
import { listenFailure } from './listen-failure.ts'
import { joinedAt, reachableUrl } from './node-description.ts'
import { NodeReporter } from './node-reporter.ts'
import { Notifications } from './notifications.ts'
import { Performer } from './perform.ts'
import type { Settings } from './settings.ts'

export interface AgentInit {
  readonly settings: Settings
  readonly logger: Logger
  readonly machine: MachineAddresses
  /** Called after a bug, when the flight record is written. The process must end. */
  readonly onBug: (error: unknown, record: string) => void
}

export class Agent {
  readonly self: MemberId
  readonly cluster: string
  readonly #init: AgentInit
  readonly #directory: DataDirectory
  readonly #clock = new Clock()
  readonly #recorder = new Recorder()
  readonly #notifications = new Notifications(() => this.#core?.view().time() ?? this.#clock.now())
  readonly #driver: Driver
  readonly #secrets: Secrets
  readonly #ports: PortTable
  readonly #runtimes: Runtimes
  readonly #taskFiles: TaskFiles
  readonly #checks: CheckMonitor
  readonly #network: Network
  readonly #names: Names
  readonly #addressNews: AddressNews
  readonly #adapters: Adapters
  readonly #taskAccess: TaskAccess
  readonly #performer: Performer
  readonly #reporter: NodeReporter
  readonly #claim: IdentityClaim
  readonly #metrics: Metrics
  readonly #usage: UsageSampler
  readonly #nodeWatch: NodeWatch
  readonly #taskWatch: TaskWatch
  readonly #stopped = Promise.withResolvers<void>()
  readonly #begun = Promise.withResolvers<void>()
  #core: Core | undefined
  #api: Api | undefined
  #apiUrl = ''
  #isReady = false
  #isLeaving = false
  #closing: Promise<void> | undefined

  constructor(init: AgentInit, directory: DataDirectory, runtimes: RuntimeFactories) {
    const { settings, logger, machine } = init
    this.#init = init
    this.#directory = directory
    this.self = directory.identity.self
    this.cluster = directory.keyring.cluster
    this.#driver = this.#createDriver()
    const shared = { settings, directory, logger, machine, driver: this.#driver }
    this.#secrets = createSecrets(shared, () => this.view())
    this.#ports = new PortTable(settings.ports ? { range: settings.ports } : {})
    this.#runtimes = createRuntimes(shared, runtimes, {
      onKindsChanged: (kinds) => this.#onKindsChanged(kinds),
      onFound: (tasks) => this.#adopt(tasks),
      onEnded: (ref) => this.#taskFiles.forget(ref),
      onContainerFailed: () => void this.#nodeWatch.lookAtEngine(),
    })
    const watched = { machine, runtimes: this.#runtimes }
    this.#nodeWatch = new NodeWatch({ ...watched, onChanged: () => this.#reporter.update() })
    this.#taskWatch = new TaskWatch({
      ...watched,
      view: () => this.view(),
      tell: (event) => this.#driver.tell(event),
    })
    this.#taskFiles = new TaskFiles({
      ...{ node: this.self, dataDir: settings.data },
      ...{ secrets: this.#secrets, runtimes: this.#runtimes },
      ...{ view: () => this.view(), warn: (text) => logger.warn(text) },
    })
    this.#checks = createChecks(shared, this.#runtimes, this.#taskFiles, this.#taskWatch)
    this.#network = connectAgent(shared, this.#networkHooks())
    const own = {
      view: () => this.view(),
      api: () => this.#apiUrl,
      onChanged: () => this.#reporter.update(),
    }
    this.#names = createNames(shared, own)
    this.#taskAccess = createTaskAccess(shared, { ...own, names: this.#names })
    this.#addressNews = new AddressNews(
      () => this.view(),
      (notification) => this.#notifications.publish(notification),
    )
    const links = { network: this.#network, names: this.#names }
    const artifacts = new TaskArtifacts(settings.data, { ...links, view: () => this.view() })
    const running = { ...links, runtimes: this.#runtimes, artifacts }
    const around = { ...running, ...own, isReady: () => this.#isReady }
    const trust = createTrust(shared, { ...around, onRevoked: () => void this.#giveWay(lingerMs) })
    const adapters = {
      ...running,
      trust,
      secrets: this.#secrets,
      ...createDiskParts(shared, around),
    }
    this.#adapters = adapters
    this.#performer = this.#createPerformer()
    this.#claim = new IdentityClaim({
      identity: directory.identity,
      data: settings.data,
      logger,
      joinedAt: () => joinedAt(settings, machine.advertised, this.peerAddresses),
      onLost: () => void this.#giveWay(),
    })
    const usage = { view: () => this.view(), read: (ref: TaskRef) => this.#runtimes.stats(ref) }
    this.#usage = new UsageSampler({ ...usage, onRead: (uses) => this.#metrics.look(uses) })
    const api = { troubles: () => this.#api?.troubles?.() ?? [] }
    const told = { usage: this.#usage, nodeWatch: this.#nodeWatch, api, core: () => this.#core }
    this.#reporter = new NodeReporter({ ...shared, ...adapters, ...told })
    this.#metrics = new Metrics({ ...shared, ...adapters, ...usage, journal: directory.journal })
  }

  get peerAddresses(): string[] {
    return this.#network.addresses()
  }

  /** Resolves when the agent has left and everything is closed. */
  get stopped(): Promise<void> {
    return this.#stopped.promise
  }

  /** Why the agent had to end by itself. */
  get failure(): AgentError | undefined {
    return this.#claim.failure ?? this.#adapters.trust.failure
  }

  /** Asks the core for a change, as a client of the API would. */
  request(command: Command): Promise<Reply> {
    return this.#driver.request(command)
  }

  async start(): Promise<void> {
    this.#followNotifications()
    await this.#claim.lock()
    await this.#listen()
    // Nobody else can have an identity that was made just now.
    if (this.#directory.entries.length > 0) await this.#claim.ask(this.#network)
    const [tasks] = await Promise.all([this.#runtimes.open(), this.#names.open()])
    await this.#reporter.readCapacity()
    if (this.failure !== undefined) throw this.failure
    const { settings } = this.#init
    this.#core = beginCore(settings, this.#directory, this.#reporter.first(), this.#recorder)
    await this.#adapters.volumes.tidy()
    await this.#serve()
    this.#driver.start(this.#core)
    this.#adopt(tasks)
    this.#reporter.start()
    const { artifacts, secrets, trust, diskChores } = this.#adapters
    const all = [this.#usage, secrets, this.#names, artifacts, trust, ...diskChores]
    for (const each of all) each.start()
    this.#addressNews.start()
    this.#followMachine()
    this.#logStart()
  }

  #followMachine(): void {
    const { machine } = this.#init
    machine.follow((previous) => {
      this.#reporter.update()
      void this.#taskWatch.lookAtAll()
      // A link from an address that is gone would stay silent until both ends have given it up.
      if (machine.has(previous)) return
      for (const { id } of this.view().nodes())
        if (this.#network.isLinked(id)) this.#network.cut(id)
    })
    for (const each of [machine, this.#nodeWatch, this.#taskWatch]) each.start()
    this.#reporter.update()
    void this.#begun.promise.then(() => this.#taskWatch.lookAtAll())
  }

  #logStart(): void {
    const { settings, logger } = this.#init
    const { self: id, cluster, peerAddresses: peers } = this
    const [api, runtimes] = [this.#apiUrl, this.#runtimes.kinds()]
    logger.info({ api, peers, cluster, id, runtimes, data: settings.data }, 'agent is up')
    this.#logTroubles()
  }

  #logTroubles(): void {
    for (const trouble of this.#runtimes.troubles()) this.#init.logger.warn(trouble)
  }

  /**
   * Ends or keeps the tasks, tells the other members, and then closes. Returns how long the tasks may take to end.
   */
  leave(): number {
    this.#isLeaving = true
    const keepTasks = this.#init.settings.onStop === 'keep'
    if (this.#directory.journal.isUnwritten) {
      // The core has not begun, so there is nobody to tell.
      void (keepTasks ? this.close() : this.#giveWay())
      return keepTasks ? 0 : longestStopMs(this.view())
    }
    this.#driver.tell({ type: 'leave-requested', keepTasks })
    return keepTasks ? 0 : longestStopMs(this.view())
  }

  /** The core has told everybody that this agent leaves, and its tasks have ended or are kept. */
  async #depart(): Promise<void> {
    if (this.#init.settings.onStop === 'stop') await this.#runtimes.leave()
    await this.close()
  }

  /** Another agent keeps the identity, or this node was revoked. So it writes nothing more, and ends its tasks. */
  async #giveWay(afterMs = 0): Promise<void> {
    if (this.#core === undefined) return
    this.#driver.stop()
    await Promise.all([this.#api?.close(), this.#network.stop(), sleep(afterMs)])
    await endTasks(this.view(), this.#runtimes)
    await this.close()
  }

  /** Writes the flight record after a bug. */
  crash(error: unknown): void {
    this.#driver.stop()
    this.#directory.setAside.noteCrash(error, Date.now())
    const file = recordFile(this.#init.settings.data)
    try {
      this.#recorder.close()
      this.#recorder.dump(file)
    } finally {
      this.#init.onBug(error, file)
    }
  }

  /** Stops without telling the other members. */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    this.#isLeaving = true
    this.#reporter.stop()
    this.#usage.stop()
    for (const each of [this.#init.machine, this.#nodeWatch, this.#taskWatch]) each.stop()
    this.#secrets.stop()
    this.#adapters.artifacts.stop()
    for (const each of [this.#adapters.trust, ...this.#adapters.diskChores]) each.stop()
    await this.#api?.close()
    this.#driver.stop()
    this.#checks.close()
    this.#taskFiles.stop()
    await this.#network.stop()
    await this.#runtimes.close()
    this.#names.close(this.#init.settings.onStop === 'keep' && !this.#adapters.trust.failure)
    this.#claim.release()
    await this.#directory.journal.close()
    this.#recorder.close()
    this.#stopped.resolve()
  }

  #onKindsChanged(runtimes: readonly string[]): void {
    this.#init.logger.info({ runtimes }, 'runtimes have changed')
    this.#logTroubles()
    this.#reporter.update()
  }

  #networkHooks(): NetworkHooks {
    return {
      onChanged: () => this.#reporter.update(),
      onStream: (stream) => {
        if (this.#api === undefined) stream.destroy()
        else this.#api.acceptStream(stream)
      },
      onDuplicate: (duplicate) => this.#claim.onDuplicate(duplicate),
      view: () => (this.#isReady ? this.view() : undefined),
      addressesOf: (member) => this.#core?.view().addressesOf(member) ?? [],
    }
  }

  #createDriver(): Driver {
    return new Driver({
      clock: this.#clock,
      perform: (effects) => this.#performer.performAll(effects),
      onEvent: (event, now, bytes) => {
        this.#recorder.onEvent(event, now, bytes)
        // The epoch is the first thing that is persisted. With it the core begins, in this step.
        if (event.type !== 'persisted' || this.#isReady) return
        this.#isReady = true
        queueMicrotask(() => this.#metrics.begin())
        this.#begun.resolve()
      },
      onEffects: (effects) => this.#recorder.onStepped(effects),
      onBug: (error) => this.crash(error),
    })
  }

  #createPerformer(): Performer {
    const { settings, logger, machine } = this.#init
    const local = () => localView(this.view())
    const viewFor = (task: TaskSpec) => (hasHostNetwork(task) ? local() : this.view())
    return new Performer({
      store: this.#directory.journal,
      ...this.#adapters,
      ports: this.#ports,
      checks: this.#checks,
      node: { name: settings.name, machine },
      taskAccess: this.#taskAccess,
      servicesNear: (job) => servicePlaces(local().services(), job, this.#names.isServing),
      slotAddress: (job, slot) => this.view().slotAddress(job, slot),
      awaitClients: (stop) => awaitClients(this.view(), this.#checks, stop),
      peersOf: (job, task) => peersOf(viewFor(task), job),
      endpointsFor: (job, task) => endpointsFor(viewFor(task), job, task),
      secrets: this.#secrets,
      guards: createGuards(settings.data, this.#clock, logger),
      taskFiles: this.#taskFiles,
      resolverFor: (job) => this.#names.resolverFor(job),
      tell: (event) => this.#driver.tell(event),
      reply: (request, reply) => this.#driver.reply(request, reply),
      notify: (notification) => this.#notifications.publish(notification),
      stopAgent: (afterMs) => void setTimeout(() => void this.#depart(), afterMs),
      onUnexpected: (error) => logger.error({ err: error }, 'an adapter failed'),
      onBug: (error) => this.crash(error),
    })
  }

  #followNotifications(): void {
    const nameOf = (member: MemberId) => nodeName(this.view(), member)
    this.#notifications.subscribe(({ notification }) => {
      // If the disk refuses the epoch, reads are answered from the journal meanwhile.
      if (notification.type === 'storage-failed') this.#begun.resolve()
      this.#metrics.count(notification)
      this.#names.follow()
      if (notification.type === 'job-changed') this.#addressNews.follow()
      this.#taskFiles.look()
      logNotification(this.#init.logger, notification, { self: this.self, nameOf })
    })
  }

  async #listen(): Promise<void> {
    const { host, port } = this.#init.settings.listen
    try {
      await this.#network.start()
    } catch (error) {
      throw listenFailure(error, '--listen', `${host}:${port}`)
    }
  }

  async #serve(): Promise<void> {
    const { settings, logger, machine } = this.#init
    const { host, port } = settings.api
    const parts = {
      self: this.self,
      directory: this.#directory,
      taskAccess: this.#taskAccess,
      settings,
      ...this.#adapters,
      driver: this.#driver,
      notifications: this.#notifications,
      metrics: this.#metrics,
      usage: this.#usage,
      machine,
      nodeWatch: this.#nodeWatch,
      view: () => this.view(),
      begun: this.#begun.promise,
      ready: () => this.#isReady && !this.#isLeaving,
      api: () => reachableUrl(settings, machine.advertised, this.#apiUrl),
      peerPort: () =>
        Number(joinedAt(settings, machine.advertised, this.peerAddresses).split(':').at(-1)),
    }
    this.#api = createAgentApi(parts, logger)
    this.#apiUrl = (await this.#api.listen(host, port)).url
  }

  view(): ClusterView {
    return this.#core!.view()
  }

  /** Tells the core what already runs. */
  #adopt(tasks: readonly ObservedTask[]): void {
    for (const { allocation, ports, running } of tasks)
      if (running) this.#ports.adopt(allocation, ports)
    const unanswered = this.#runtimes.unanswered()
    if (unanswered.length === 0) this.#taskFiles.keepOnly(tasks)
    this.#driver.tell({ type: 'tasks-observed', tasks, unanswered })
  }
}
