/**
 * An agent: creates its parts, starts them in order, and stops them. Nothing is sent to anybody before the data
 * directory is locked and the core's new epoch is durable.
 */

import { randomBytes, randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { MemberId } from '../../protocol/base/id.ts'
import { isPresent } from '../../protocol/base/member-state.ts'
import type { ObservedTask } from '../../protocol/contract/event.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { type Core, createCore } from '../../protocol/core.ts'
import { saltWrite } from '../../protocol/epoch.ts'
import { serviceIn } from '../../protocol/records/job/service.ts'
import type { TaskSpec } from '../../protocol/records/job/task.ts'
import { setAsideWrite } from '../../protocol/replication/set-aside.ts'
import type { TaskAccess } from '../api/auth/task-access.ts'
import type { Backend } from '../api/backend.ts'
import type { Context } from '../api/feature.ts'
import { nodeName } from '../api/find.ts'
import type { Api } from '../api/server.ts'
import { Clock } from '../base/clock.ts'
import { Controller } from '../base/controller/controller.ts'
import { ControllerSet } from '../base/controller/controller-set.ts'
import type { AgentError } from '../base/errors.ts'
import { collectWhenCalm } from '../base/garbage.ts'
import { type Logger, logNotification } from '../base/logger.ts'
import { Driver } from '../cluster/driver.ts'
import { IdentityClaim } from '../cluster/identity/identity-claim.ts'
import type { MachineAddresses } from '../cluster/machine/addresses.ts'
import { localView } from '../cluster/machine/local-view.ts'
import type { Network } from '../cluster/network/network.ts'
import { Recorder, recordFile } from '../cluster/recorder.ts'
import { DiskWatch } from '../cluster/storage/disk-watch.ts'
import { isUnusedCopy, noteUsed } from '../data/copied-directory.ts'
import { type DataDirectory, revokedError } from '../data/data-directory.ts'
import { Format1Tasks } from '../data/formats/format-1-tasks.ts'
import { endLeftTasks } from '../tasks/left-tasks.ts'
import { endTasks, longestStopMs } from '../tasks/own-tasks.ts'
import { engineCare } from '../tasks/runtime/docker/care.ts'
import { hasHostNetwork } from '../tasks/runtime/environment.ts'
import type { RuntimeFactories } from '../tasks/runtime/factories.ts'
import { createGuards } from '../tasks/runtime/guard/guards.ts'
import type { CheckMonitor } from '../tasks/runtime/health.ts'
import { PortTable } from '../tasks/runtime/ports.ts'
import { workCare } from '../tasks/runtime/process/work-care.ts'
import type { Runtimes } from '../tasks/runtime/runtimes.ts'
import type { Secrets } from '../tasks/secrets/secrets.ts'
import { addressNews, addressNewsMs } from '../tasks/services/address-news.ts'
import { findService, resolvedView } from '../tasks/services/find-service.ts'
import { endpointsFor, peersOf } from '../tasks/services/peers.ts'
import { requireInstances } from '../tasks/services/require-instances.ts'
import type { Resolver } from '../tasks/services/resolver/resolver.ts'
import { servicePlaces, servicesNamed, servicesNear } from '../tasks/services/service-variables.ts'
import { awaitClients } from '../tasks/stopping/await-clients.ts'
import { UsageSampler } from '../tasks/usage/sampler.ts'
import {
  type AdapterInit,
  connectAgent,
  createChecks,
  createRuntimes,
  createSecrets,
  createTaskAccess,
  type NetworkHooks,
} from './adapters.ts'
import { createAgentApi } from './agent-api.ts'
import { createResolver } from './agent-resolver.ts'
import { createBackend } from './backend.ts'
import { catchUp } from './catch-up.ts'
import { FeatureSet } from './feature-set.ts'
import { type Features, providersOf } from './features.ts'
import { listenFailure } from './listen-failure.ts'
import { joinedAt, reachableUrl } from './node-description.ts'
import { NodeReporter } from './node-reporter.ts'
import { Notifications } from './notifications.ts'
import { OwnConditions } from './own-conditions.ts'
import { Performer } from './perform.ts'
import type { Providers } from './providers.ts'
import { isApiOpen, joinsCluster, type Settings } from './settings.ts'

export interface AgentInit {
  readonly settings: Settings
  readonly logger: Logger
  readonly machine: MachineAddresses
  /** Called after a bug, when the flight record is written. The process must end. */
  readonly onBug: (error: unknown, record: string) => void
}

export class Agent {
  readonly self: MemberId
  readonly #init: AgentInit
  readonly #directory: DataDirectory
  readonly #clock = new Clock()
  readonly #recorder = new Recorder()
  readonly #notifications = new Notifications(() => this.#core?.view().time() ?? this.#clock.now())
  readonly #controllers: ControllerSet
  readonly #driver: Driver
  readonly #secrets: Secrets
  readonly #ports: PortTable
  readonly #runtimes: Runtimes
  readonly #network: Network
  readonly #resolver: Resolver
  readonly #taskAccess: TaskAccess
  readonly #usage: UsageSampler
  readonly #context: Context
  readonly #features: Features
  readonly #providers: Providers
  readonly #featureSet: FeatureSet
  readonly #conditions: OwnConditions
  readonly #checks: CheckMonitor
  readonly #addressNews: Controller
  readonly #format1Tasks: Format1Tasks
  readonly #performer: Performer
  readonly #reporter: NodeReporter
  readonly #claim: IdentityClaim
  readonly #stopped = Promise.withResolvers<void>()
  /** Resolves when the view has the stored state. */
  readonly #begun = Promise.withResolvers<void>()
  /** Resolves when it also has what the other agents know. */
  readonly #caughtUp = Promise.withResolvers<void>()
  #core: Core | undefined
  #api: Api | undefined
  #apiUrl = ''
  #isStarted = false
  #hasBegun = false
  #revision = 0
  #isTellingOfRecords = false
  #isReady = false
  #isLeaving = false
  #keepsTasks: boolean
  #closing: Promise<void> | undefined

  constructor(
    init: AgentInit,
    directory: DataDirectory,
    runtimes: RuntimeFactories,
    createFeatures: (context: Context) => Features,
  ) {
    const { settings, logger, machine } = init
    const view = (): ClusterView => this.view()
    this.#init = init
    this.#keepsTasks = settings.onStop === 'keep'
    this.#directory = directory
    this.self = directory.identity.self
    this.#controllers = new ControllerSet(logger)
    this.#driver = this.#createDriver()
    const adapter: AdapterInit = {
      settings,
      directory,
      logger,
      machine,
      driver: this.#driver,
      controllers: this.#controllers,
    }
    this.#secrets = createSecrets(adapter, view)
    this.#ports = new PortTable(settings.ports ? { range: settings.ports } : {})
    this.#runtimes = createRuntimes(adapter, runtimes, {
      onKindsChanged: (kinds) => this.#onKindsChanged(kinds),
      onFound: () => this.#adopt(),
      onEnded: (ref) => this.#featureSet.runTaskHooks((hooks) => hooks.poststop?.(ref)),
    })
    this.#network = connectAgent(adapter, this.#networkHooks())
    this.#resolver = createResolver(adapter, {
      view,
      hasCompared: () => this.#core!.hasCompared(),
      // An agent whose disk refuses the epoch meets nobody.
      isReady: () => this.#isReady || !this.#hasBegun,
      dht: this.#network,
      backend: () => this.#context.backend,
    })
    this.#resolver.listen(() => this.#featureSet.onChange())
    this.#taskAccess = createTaskAccess(adapter, {
      view,
      api: () => this.#apiUrl,
      apiAddress: () => this.#providers.virtualIps.apiAddress,
    })
    this.#usage = new UsageSampler({
      view,
      read: (ref) => this.#runtimes.stats(ref),
      onRead: (uses) => this.#featureSet.runTaskHooks((hooks) => hooks.sampled?.(uses)),
    })
    const context = this.#createContext()
    this.#context = context
    this.#features = createFeatures(context)
    this.#providers = providersOf(this.#features)
    this.#featureSet = new FeatureSet(this.#features, logger)
    this.#conditions = new OwnConditions(context, settings, this.#featureSet, () =>
      this.#core?.view(),
    )
    this.#checks = createChecks(context, this.#featureSet)
    this.#addressNews = addressNews(view, (each) => this.#notifications.publish(each))
    this.#format1Tasks = this.#createFormat1Tasks()
    this.#performer = this.#createPerformer()
    this.#claim = this.#createClaim()
    this.#reporter = new NodeReporter({
      context,
      settings,
      conditions: this.#conditions,
      usage: this.#usage,
      providers: this.#providers,
    })
  }

  /** Resolves when the agent has left and everything is closed. */
  get stopped(): Promise<void> {
    return this.#stopped.promise
  }

  /** Why the agent had to end by itself. */
  get failure(): AgentError | undefined {
    return this.#claim.failure ?? this.#providers.revocation()
  }

  async start(): Promise<void> {
    this.#followNotifications()
    const { data, onStop } = this.#init.settings
    // A start that fails must leave running tasks their network and their firewall.
    this.#keepsTasks = true
    await this.#claim.lock()
    if (this.#directory.roster.isRevoked(this.self)) await this.#refuseStart(revokedError(data))
    await this.#listen()
    // Nobody else can have an identity that was made just now.
    if (this.#directory.entries.length > 0) await this.#claim.ask(this.#network)
    if (this.failure !== undefined) await this.#refuseStart(this.failure)
    const [tasks] = await Promise.all([this.#runtimes.open(), this.#featureSet.init()])
    await this.#reporter.readCapacity()
    if (this.failure === undefined) await noteUsed(data)
    if (this.failure !== undefined) await this.#refuseStart(this.failure, tasks)
    this.#keepsTasks = onStop === 'keep' || tasks.some(({ running }) => running)
    this.#core = this.#createCore()
    await this.#serve()
    if (this.failure !== undefined) await this.#refuseStart(this.failure, tasks)
    this.#keepsTasks = onStop === 'keep'
    this.#isStarted = true
    void this.#begun.promise.then(() => {
      this.#resolver.start(this.#controllers)
      this.#featureSet.start(this.#controllers)
    })
    this.#driver.start(this.#core)
    this.#adopt()
    this.#followMachine()
    this.#runControllers()
    this.#reporter.update()
    this.#logStart()
  }

  /** This agent is a duplicate, or its node was revoked. It ends what earlier agents have left running here. */
  async #refuseStart(failure: AgentError, found?: readonly ObservedTask[]): Promise<never> {
    this.#keepsTasks = !this.#claim.isAloneHere
    await Promise.all([this.#stopServing(), this.#network.stop()])
    if (this.#keepsTasks || isUnusedCopy(this.#init.settings.data)) throw failure
    const tasks = found ?? (await this.#runtimes.open())
    this.#keepsTasks = !(await endLeftTasks(tasks, this.#directory.entries, this.#runtimes))
    throw failure
  }

  /** Creates the core from the journal. The flight recorder gets the same input. */
  #createCore(): Core {
    const { protocol: config, record } = this.#init.settings
    const { identity, entries, setAside } = this.#directory
    const journal = [
      ...entries,
      saltWrite(randomInt(2 ** 31)),
      ...setAside.records.map(setAsideWrite),
    ]
    const node = this.#reporter.first()
    const init = { config, self: this.self, seed: randomInt(2 ** 32), node, news: 'all' } as const
    this.#recorder.begin(init, journal, record)
    return createCore({ ...init, seal: this.#recorder.watch(identity.seal), journal })
  }

  #followMachine(): void {
    const { machine } = this.#init
    machine.follow((previous) => {
      this.#reporter.update()
      this.#network.noteOwnAddressChanged()
      // A link from an address that is gone would stay silent until both ends have given it up.
      if (machine.has(previous)) return
      for (const { id } of this.view().nodes())
        if (this.#network.isLinked(id)) this.#network.cut(id)
    })
  }

  #logStart(): void {
    const { settings, logger } = this.#init
    const fields = {
      api: this.#apiUrl,
      peers: this.#network.addresses(),
      cluster: this.#directory.keyring.cluster,
      id: this.self,
      runtimes: this.#runtimes.kinds(),
      data: settings.data,
    }
    logger.info(fields, 'agent is up')
  }

  /** Lets the features finish what needs a working agent. Never rejects. */
  async prepareToLeave(): Promise<void> {
    if (this.#hasBegun) await this.#featureSet.beforeLeave()
  }

  get keepsTasks(): boolean {
    return this.#keepsTasks
  }

  /** Ends or keeps the tasks, tells the other members, and then closes. No task is kept at a shutdown of the machine. */
  leave(isShutdown: boolean): void {
    this.#isLeaving = true
    if (isShutdown) this.#keepsTasks = false
    const keepTasks = this.#keepsTasks
    // If the core has not begun, there is nobody to tell.
    if (this.#directory.journal.isUnwritten) void (keepTasks ? this.close() : this.#giveWay())
    else this.#driver.tell({ type: 'leave-requested', keepTasks })
  }

  /** How long the tasks that are known now may take to end after `leave`. */
  longestStopMs(): number {
    if (this.#keepsTasks) return 0
    // The view does not know the times of a job that was removed.
    return Math.max(longestStopMs(this.view()), this.#performer.longestStopMs())
  }

  /** The core has told everybody that this agent leaves, and its tasks have ended or are kept. */
  async #depart(): Promise<void> {
    if (!this.#keepsTasks) await this.#runtimes.leave()
    await this.close()
  }

  /** Another agent keeps the identity, or this node was revoked. So it writes nothing more, and ends its tasks. */
  async #giveWay(afterMs = 0): Promise<void> {
    if (!this.#isStarted) return
    // The tunnel and the proxies go too, unless the other agent may share them.
    this.#keepsTasks = this.#claim.failure !== undefined && !this.#claim.isAloneHere
    this.#driver.stop()
    await Promise.all([this.#stopServing(), this.#network.stop(), sleep(afterMs)])
    // A task that cannot be stopped keeps its firewall.
    if (!(await endTasks(this.view(), this.#runtimes))) this.#keepsTasks = true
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
    await this.#stopServing()
    this.#driver.stop()
    this.#checks.close()
    await this.#network.stop()
    await this.#runtimes.close()
    await this.#featureSet.close(this.#keepsTasks)
    this.#claim.release()
    await this.#directory.journal.close()
    this.#recorder.close()
    this.#stopped.resolve()
  }

  async #stopServing(): Promise<void> {
    this.#controllers.stop()
    await this.#featureSet.stop()
    await this.#api?.close()
  }

  #onKindsChanged(runtimes: readonly string[]): void {
    this.#init.logger.info({ runtimes }, 'runtimes have changed')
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
      onNewcomer: (connection, signal) => this.#providers.answerNewcomer(connection, signal),
      view: () => (this.#isReady ? this.view() : undefined),
      storedView: () => this.#core?.view(),
    }
  }

  async #catchUp(): Promise<void> {
    await catchUp({
      view: () => this.view(),
      hasCompared: () => this.#core!.hasCompared(),
      isClosing: () => this.#closing !== undefined,
      joins: joinsCluster(this.#init.settings),
    })
    await this.#featureSet.ready()
    this.#isReady = true
    this.#caughtUp.resolve()
  }

  #createDriver(): Driver {
    return new Driver({
      clock: this.#clock,
      perform: (effects) => this.#performer.performAll(effects),
      onEvent: (event, now, bytes) => {
        this.#performer.finishStep()
        this.#recorder.onEvent(event, now, bytes)
        if (event.type === 'task-exited' || event.type === 'task-stopped')
          this.#featureSet.runTaskHooks((hooks) => hooks.exited?.(event))
        // The epoch is the first thing that is persisted. With it the core begins, in this step.
        if (event.type !== 'persisted' || this.#hasBegun) return
        this.#hasBegun = true
        this.#begun.resolve()
        void this.#begun.promise.then(() => this.#catchUp())
      },
      onEffects: (effects) => {
        this.#recorder.onStepped(effects)
        if (this.#hasBegun) this.#followRecords()
      },
      onBug: (error) => this.crash(error),
    })
  }

  #followRecords(): void {
    if (this.#isTellingOfRecords || this.view().revision() === this.#revision) return
    this.#isTellingOfRecords = true
    setImmediate(() => {
      this.#isTellingOfRecords = false
      this.#revision = this.view().revision()
      this.#featureSet.onChange()
      this.#resolver.onRecordsChanged()
      this.#controllers.onRecordsChanged()
    })
  }

  #createContext(): Context {
    const { settings, logger, machine } = this.#init
    const keepsTasks = (): boolean => this.#keepsTasks
    return {
      self: this.self,
      nodeName: settings.name,
      dataDir: settings.data,
      get keepsTasks() {
        return keepsTasks()
      },
      logger,
      directory: this.#directory,
      machine,
      driver: this.#driver,
      network: this.#network,
      resolver: this.#resolver,
      runtimes: this.#runtimes,
      secrets: this.#secrets,
      controllers: this.#controllers,
      backend: this.#createBackend(),
      view: () => this.view(),
      isReady: () => this.#isReady,
      tell: (event) => this.#driver.tell(event),
      stopUnderWay: (ref) => this.#performer.stopUnderWay(ref),
      metrics: () => this.#featureSet.metrics,
      apiUrl: () => this.#apiUrl,
      joinAddress: () => joinedAt(settings, machine.advertised, this.#network.addresses()),
      onChanged: () => this.#reporter.update(),
      onError: (err, request) => logger.error({ err, request }, 'a request failed'),
      abandon: (afterMs) => void this.#giveWay(afterMs),
    }
  }

  #createBackend(): Backend {
    const { settings, machine } = this.#init
    return createBackend({
      self: this.self,
      settings,
      localToken: isApiOpen(settings) ? undefined : randomBytes(24).toString('base64url'),
      driver: this.#driver,
      network: this.#network,
      resolver: this.#resolver,
      runtimes: this.#runtimes,
      secrets: this.#secrets,
      taskAccess: this.#taskAccess,
      usage: this.#usage,
      notifications: this.#notifications,
      features: () => this.#features,
      view: () => this.view(),
      ready: () => this.#isReady && !this.#isLeaving,
      conditions: (scope) => this.#conditions.shown(scope),
      api: () => reachableUrl(settings, machine.advertised, this.#apiUrl),
      peerPort: () => Number(this.#context.joinAddress().split(':').at(-1)),
    })
  }

  #createClaim(): IdentityClaim {
    const { directory, dataDir, logger, joinAddress } = this.#context
    return new IdentityClaim({
      identity: directory.identity,
      data: dataDir,
      logger,
      joinedAt: joinAddress,
      onLost: () => void this.#giveWay(),
    })
  }

  #createFormat1Tasks(): Format1Tasks {
    return new Format1Tasks({
      listed: this.#directory.inherited?.tasks ?? [],
      view: () => this.view(),
      request: (command) => this.#driver.request(command),
    })
  }

  /** These start before the first write has ended, so that a disk that hangs from the start is noticed. */
  #runControllers(): void {
    const { settings } = this.#init
    const { directory, driver, runtimes, machine, logger, view } = this.#context
    this.#controllers.run(
      this.#reporter.controller,
      this.#usage.controller,
      this.#format1Tasks.controller,
      this.#addressNews,
      machine.controller,
      new DiskWatch({ journal: directory.journal, driver, network: this.#network, logger })
        .controller,
      workCare(settings.data, view),
      engineCare({ settings, runtimes, logger, view }),
      new Controller(collectWhenCalm()),
    )
  }

  #createPerformer(): Performer {
    const { settings, logger, machine } = this.#init
    const { virtualIps } = this.#providers
    const local = () => localView(this.view())
    const viewFor = (task: TaskSpec, view = this.view()) =>
      hasHostNetwork(task) ? localView(view) : view
    return new Performer({
      store: this.#directory.journal,
      network: this.#network,
      runtimes: this.#runtimes,
      features: this.#featureSet,
      providers: this.#providers,
      format1Tasks: this.#format1Tasks,
      ports: this.#ports,
      checks: this.#checks,
      node: { name: settings.name, machine },
      taskAccess: this.#taskAccess,
      servicesNear: (job) => servicePlaces(servicesNear(local(), job), virtualIps.isServing),
      servicesNamed: (job, task) =>
        servicePlaces(servicesNamed(local(), job, task), virtualIps.isServing),
      requireInstances: (reader) =>
        requireInstances(this.view(), this.#resolver, reader, virtualIps.isServing),
      slotAddress: (job, slot) => this.view().slotAddress(job, slot),
      awaitClients: (stop) => awaitClients(this.view(), this.#checks, stop),
      peersOf: (job, task) => peersOf(viewFor(task), job),
      endpointsFor: (job, task) => endpointsFor(viewFor(task), job, task),
      findService: (job, task, name) =>
        findService(
          viewFor(task, resolvedView(this.view(), this.#resolver)),
          serviceIn(job, name),
          virtualIps.isServing,
        ),
      labels: () => this.view().nodeBody(this.view().self)?.labels ?? settings.labels,
      secrets: this.#secrets,
      guards: createGuards(settings.data, this.#clock, logger),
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
    this.#notifications.subscribe((event) => {
      const { notification } = event
      // If the disk refuses the epoch, reads are answered from the journal meanwhile.
      if (notification.type === 'storage-failed' && !this.#hasBegun) {
        this.#begun.resolve()
        this.#caughtUp.resolve()
      }
      if (notification.type === 'member-changed') {
        const { member, state } = notification.update
        this.#network.noteMember(member, isPresent(state))
        this.#resolver.onMembersChanged()
        this.#taskAccess.grace?.noteMember(member, isPresent(state))
      }
      this.#featureSet.onEvent(event)
      if (notification.type === 'job-changed') this.#addressNews.resync(addressNewsMs)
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
    const { settings } = this.#init
    const featureSet = this.#featureSet
    const begun = this.#caughtUp.promise
    await featureSet.open()
    this.#api = createAgentApi(this.#context, settings, this.#features, featureSet, begun)
    this.#apiUrl = (await this.#api.listen(settings.api.host, settings.api.port)).url
  }

  view(): ClusterView {
    return this.#core!.view()
  }

  /** Tells the core what already runs. */
  #adopt(): void {
    if (!this.#isStarted) return
    const { tasks, unanswered } = this.#runtimes.takeFound()
    for (const { allocation, ports, running } of tasks)
      if (running) this.#ports.adopt(allocation, ports)
    this.#featureSet.runTaskHooks((hooks) => hooks.adopted?.(tasks, unanswered.length === 0))
    this.#driver.tell({ type: 'tasks-observed', tasks, unanswered })
  }
}
