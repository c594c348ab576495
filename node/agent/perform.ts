/**
 * Performs the effects that the core asks for. The effects of one step are performed in order up to its `persist`.
 * The rest of that list waits until the writes are durable, while the lists of later steps go on. Every effect with
 * an id is answered by exactly one event, whatever happens. The contract is in protocol/contract/effect.ts.
 *
 * Notifications and writes that can wait are performed after the step's answers and messages have left.
 */
import type {
  AllocationId,
  EffectId,
  JobId,
  MemberId,
  Millis,
  RequestId,
} from '../../protocol/base/id.ts'
import { InvariantError, unreachable } from '../../protocol/base/invariant.ts'
import { encodeBroadcast, encodeMessage } from '../../protocol/contract/codec.ts'
import {
  afterFailedPersist,
  type Effect,
  type Notification,
  notDurable,
  type Persist,
  type StartTask,
  type StopTask,
  type WatchChecks,
} from '../../protocol/contract/effect.ts'
import type { Event } from '../../protocol/contract/event.ts'
import type { Reply } from '../../protocol/contract/request.ts'
import {
  fillIn,
  fillInPorts,
  namedLabels,
  namedServices,
  type OwnValues,
} from '../../protocol/records/job/placeholder.ts'
import type { TaskSpec } from '../../protocol/records/job/task.ts'
import type { TaskAccess } from '../api/auth/task-access.ts'
import { Afterwards } from '../base/afterwards.ts'
import { after } from '../base/timer.ts'
import type { MachineAddresses } from '../cluster/machine/addresses.ts'
import type { Network } from '../cluster/network/network.ts'
import { formatHostPort } from '../cluster/network/wire/address.ts'
import { type Store, StoreFailure } from '../cluster/storage/store.ts'
import type { Format1Tasks } from '../data/formats/format-1-tasks.ts'
import { failed, withoutValues } from '../tasks/runtime/effect-failure.ts'
import {
  hasHostNetwork,
  type PlacedTask,
  runnableTask,
  taskStart,
  variablesInFiles,
  withVariables,
} from '../tasks/runtime/environment.ts'
import type { Guards } from '../tasks/runtime/guard/guards.ts'
import type { CheckMonitor } from '../tasks/runtime/health.ts'
import { repeatAfterStart, runHandoff, startTask, stopTask } from '../tasks/runtime/hooks.ts'
import type { PortTable } from '../tasks/runtime/ports.ts'
import { type Runtime, RuntimeFailure, type TaskRef, taskKey } from '../tasks/runtime/runtime.ts'
import type { Runtimes } from '../tasks/runtime/runtimes.ts'
import type { Secrets } from '../tasks/secrets/secrets.ts'
import { asksForPeers } from '../tasks/services/peers.ts'
import type { InstanceReader } from '../tasks/services/require-instances.ts'
import { type ServicePlaces, serviceVariables } from '../tasks/services/service-variables.ts'
import type { FoundService } from '../tasks/templates/functions.ts'
import type { FeatureSet } from './feature-set.ts'
import type { Providers } from './providers.ts'

/** Everything that the effects act on. */
export interface World {
  readonly store: Pick<Store, 'write'>
  readonly network: Pick<Network, 'send' | 'publish' | 'keepLinks' | 'knock'>
  readonly runtimes: Pick<Runtime, 'start' | 'stop' | 'remove' | 'exec'> &
    Partial<Pick<Runtimes, 'engine'>>
  readonly ports: Pick<PortTable, 'reserve' | 'release'>
  readonly checks: Pick<CheckMonitor, 'watch' | 'unwatch' | 'shown'>
  /** Tasks are told this about their node. */
  readonly node: {
    readonly name: string
    readonly machine: Pick<MachineAddresses, 'bind' | 'advertised'>
  }
  readonly secrets: Pick<Secrets, 'variablesOf' | 'loginOf'>
  /** Its variables let a task ask the API about the cluster. */
  readonly taskAccess: Pick<TaskAccess, 'variablesOf' | 'clusterVariablesOf'>
  /** Returns the variables by which a task finds the services of its folder. */
  servicesNear(job: JobId): ServicePlaces
  servicesNamed(job: JobId, task: TaskSpec): ServicePlaces
  /** Throws while shards keep instances from this node that go into the task's values. */
  requireInstances(reader: InstanceReader): void
  readonly format1Tasks: Pick<Format1Tasks, 'has'>
  slotAddress(job: JobId, slot: number): string | undefined
  /** Is called when the delay begins. Resolves when the clients of the allocation have left, or had their time. */
  awaitClients(stop: StopTask): Promise<void>
  peersOf(job: JobId, task: TaskSpec): NonNullable<PlacedTask['peers']>
  /** Returns where the instances of the services are reached that the task asks for. */
  findService(job: JobId, task: TaskSpec, name: string): FoundService | undefined
  labels(): OwnValues
  endpointsFor(job: JobId, task: TaskSpec): NonNullable<PlacedTask['endpoints']>
  readonly features: Pick<FeatureSet, 'taskHooks' | 'runTaskHooks'>
  readonly providers: Pick<Providers, 'sendVolumes' | 'removeVolume' | 'fetchFiles'>
  readonly guards: Pick<Guards, 'extend' | 'guardFor' | 'remove'>
  tell(event: Event): void
  reply(request: RequestId, reply: Reply): void
  notify(notification: Notification): void
  stopAgent(afterMs: Millis): void
  /** An adapter failed with an unexpected error. The core has its answer, and a person should see the error. */
  onUnexpected(error: unknown): void
  onBug(error: unknown): void
}

export class Performer {
  readonly #world: World
  readonly #afterwards: Afterwards
  readonly #stops = new Map<StopTask, Promise<Event>>()

  constructor(world: World) {
    this.#world = world
    this.#afterwards = new Afterwards((error) => world.onBug(error))
  }

  /** Must be called before each step, so that notifications are seen with the state that they describe. */
  finishStep(): void {
    this.#afterwards.finish()
  }

  stopUnderWay(ref: TaskRef): Promise<unknown> | undefined {
    return [...this.#stops].find(([stop]) => taskKey(stop) === taskKey(ref))?.[1]
  }

  /** How long the longest of the stops that are under way may take. */
  longestStopMs(): Millis {
    const timeOf = ({ delayMs, graceMs, drains }: StopTask) => delayMs + (drains ? 2 : 1) * graceMs
    return Math.max(0, ...[...this.#stops.keys()].map(timeOf))
  }

  performAll(effects: readonly Effect[]): void {
    for (const [i, effect] of effects.entries()) {
      if (effect.type !== 'persist') this.#perform(effect)
      else if (effect.canWait) this.#afterwards.add(() => void this.#persist(effect, []))
      else return void this.#persist(effect, effects.slice(i + 1))
    }
  }

  /** The rest of the list, and the answer, wait for the disk. Only processes come up meanwhile. */
  async #persist(persist: Persist, rest: readonly Effect[]): Promise<void> {
    const writing = this.#write(persist)
    const others = rest.filter((effect) => !this.#startAhead(effect, writing))
    try {
      const failure = await writing
      if (failure === undefined) {
        this.performAll(others)
        this.#world.tell({ type: 'persisted', id: persist.id })
      } else this.#giveUp(persist, failure, others)
    } catch (error) {
      this.#world.onBug(error)
    }
  }

  /**
   * To start a process takes as long as to write its record, so both are done at once. The command begins only when the
   * record is on the disk. Returns false for a task that needs more than its own directory, because the rest would stay
   * behind if the agent ended now.
   */
  #startAhead(effect: Effect, writing: Promise<StoreFailure | undefined>): boolean {
    if (effect.type !== 'start-task' || !needsOnlyDirectory(effect)) return false
    const isWritten = writing.then((failure) => {
      if (failure) throw new RuntimeFailure(notDurable.code, notDurable.detail, true)
    })
    this.#answer(effect.id, async () => {
      const starting = this.#startTask(effect, isWritten)
      await Promise.allSettled([starting, isWritten])
      await isWritten
      return await starting
    })
    return true
  }

  async #write({ writes, canWait }: Persist): Promise<StoreFailure | undefined> {
    try {
      await this.#world.store.write(writes, canWait)
      return undefined
    } catch (error) {
      if (error instanceof StoreFailure) return error
      throw error
    }
  }

  #giveUp(persist: Persist, { code, message }: StoreFailure, rest: readonly Effect[]): void {
    for (const each of afterFailedPersist(persist, { code, detail: message }, rest))
      if (each.type === 'effect-failed') this.#world.tell(each)
      else this.#perform(each)
  }

  #perform(effect: Exclude<Effect, Persist>): void {
    const { network, ports, checks, features, providers, runtimes } = this.#world
    switch (effect.type) {
      case 'send':
        return network.send(effect.to, encodeMessage(effect.message))
      case 'publish':
        return network.publish(encodeBroadcast(effect.broadcast))
      case 'keep-links':
        return network.keepLinks(effect.members, effect.mesh)
      case 'knock':
        void this.#knock(effect.member)
        return
      case 'reserve-ports':
        return this.#answer(effect.id, async () => ({
          type: 'ports-reserved',
          id: effect.id,
          ports: await ports.reserve(effect.allocation, effect.ports),
        }))
      case 'release-ports':
        return ports.release(effect.allocation, runtimes.engine?.closeNetwork(effect.allocation))
      case 'start-task':
        return this.#answer(effect.id, () => this.#startTask(effect))
      case 'stop-task':
        return this.#answer(effect.id, () => this.#trackStop(effect))
      case 'run-handoff':
        return this.#answer(effect.id, () => runHandoff(runtimes, checks, effect))
      case 'extend-lease':
        return this.#try(this.#world.guards.extend(effect.allocation, effect.until))
      case 'watch-checks':
        return this.#watch(effect)
      case 'unwatch-checks':
        features.runTaskHooks((hooks) => hooks.unwatch?.(effect))
        return checks.unwatch(effect.allocation, effect.task)
      case 'remove-allocation':
        return this.#try(this.#remove(effect.allocation))
      case 'send-volumes':
        return this.#answer(effect.id, async () => {
          await providers.sendVolumes(effect)
          return { type: 'volumes-sent', id: effect.id }
        })
      case 'fetch-files':
        return this.#answer(effect.id, async () => {
          await providers.fetchFiles(effect)
          return { type: 'files-fetched', id: effect.id }
        })
      case 'remove-volume':
        return this.#try(providers.removeVolume(effect.volume))
      case 'reply':
        return this.#world.reply(effect.request, effect.reply)
      case 'notify':
        return this.#afterwards.add(() => this.#world.notify(effect.notification))
      case 'stop-agent':
        return this.#world.stopAgent(effect.afterMs)
      default:
        unreachable(effect)
    }
  }

  #try(action: Promise<void>): void {
    action.catch((error) => this.#world.onUnexpected(error))
  }

  /**
   * The runtimes come last. If the agent is killed before, the next one finds the tasks that they still have, and
   * removes all of it again.
   */
  async #remove(allocation: AllocationId): Promise<void> {
    const { guards, features, runtimes, onUnexpected } = this.#world
    const others = [
      guards.remove(allocation),
      ...features.runTaskHooks((hooks) => hooks.destroy?.(allocation)),
    ]
    await Promise.all(others.map((each) => each.catch(onUnexpected)))
    await runtimes.remove(allocation)
  }

  #watch(effect: WatchChecks): void {
    const task = runnableTask(this.#placed(effect))
    this.#world.features.runTaskHooks((hooks) => hooks.watch?.(() => this.#placed(effect)))
    const { allocation, ports, isUp, mesh, passed } = effect
    this.#world.checks.watch(allocation, task, ports, isUp, mesh, passed)
  }

  async #knock(member: MemberId): Promise<void> {
    const isAnswered = await this.#world.network.knock(member)
    this.#world.tell({ type: isAnswered ? 'knock-answered' : 'knock-failed', member })
  }

  #answer(id: EffectId, act: () => Promise<Event>): void {
    act().then(
      (event) => this.#world.tell(event),
      (error) => {
        if (error instanceof InvariantError) return this.#world.onBug(error)
        if (!(error instanceof RuntimeFailure)) this.#world.onUnexpected(error)
        this.#world.tell(failed(id, error))
      },
    )
  }

  /** After a failure no end of the task comes to remove its secrets. If it may run after all, its stop does that. */
  #startTask(effect: StartTask, mayBegin?: Promise<void>): Promise<Event> {
    const { runtimes, checks } = this.#world
    const starting = effect.adopted
      ? repeatAfterStart(runtimes, checks, effect, (ref) => this.stopUnderWay(ref))
      : this.#launch(effect, mayBegin)
    return starting.catch((error) => {
      const ref = { allocation: effect.allocation, task: effect.task.name }
      this.#world.features.runTaskHooks((hooks) => hooks.startFailed?.(effect, error))
      if (error instanceof RuntimeFailure && error.definite)
        this.#world.features.runTaskHooks((hooks) => hooks.poststop?.(ref))
      throw error
    })
  }

  async #launch(effect: StartTask, mayBegin?: Promise<void>): Promise<Event> {
    const { features, taskAccess, guards, runtimes } = this.#world
    const { id, allocation, sharedGpu, imageDigest, guardedUntil } = effect
    const groupPorts = effect.groupPorts && this.#withAddresses(effect.groupPorts)
    this.#world.requireInstances({ job: effect.job, task: effect.task, isStarting: true })
    const placed = this.#placed(effect)
    for (const hooks of features.taskHooks) Object.assign(placed, hooks.resolve?.(placed))
    let start = taskStart(placed)
    const access = taskAccess.variablesOf(start)
    const secrets = this.#world.secrets.variablesOf(effect.task, placed.documents)
    const login = this.#world.secrets.loginOf(effect.task)
    start = withVariables(start, {
      services: serviceVariables(this.#world.servicesNear(start.job)),
      access,
      cluster: taskAccess.clusterVariablesOf(start),
      bundles: placed.bundleVariables ?? {},
      secrets,
      files: variablesInFiles(placed),
    })
    start = { ...start, ...login, groupPorts, sharedGpu, imageDigest, mayBegin }
    try {
      for (const hooks of features.taskHooks) {
        const added = hooks.prestart?.(start, placed, effect) ?? {}
        // The start may fail before the runtime awaits them.
        void Promise.allSettled(Object.values(added))
        start = { ...start, ...added }
      }
      const guard = guardedUntil !== undefined && { guard: guards.guardFor(start, guardedUntil) }
      const { pid, containerId, image } = await startTask(runtimes, { ...start, ...guard }, (ref) =>
        this.stopUnderWay(ref),
      )
      const started = { id, allocation, task: start.task, pid, containerId }
      return { type: 'task-started', ...started, ...(image !== undefined && { image }) }
    } catch (error) {
      // The files may still be on their way, and would come after their removal.
      await start.links?.catch(() => undefined)
      throw withoutValues(error as Error, { ...access, ...secrets, ...login, ...placed.hidden })
    }
  }

  #placed(effect: StartTask | WatchChecks): PlacedTask {
    const { name: node, machine } = this.#world.node
    const advertised = effect.mesh?.host ?? machine.advertised
    const own = effect.mesh?.address
    const host = hasHostNetwork(effect.task)
      ? (own ?? effect.mesh?.host ?? machine.bind)
      : advertised
    // Such a task binds `{starling.address}`, and its own address makes the virtual IP unnecessary.
    const bound = effect.task.docker?.hasAddress ? own : undefined
    const address = bound ?? this.#world.slotAddress(effect.job, effect.slot)
    const { task } = effect
    const peers = asksForPeers(task) ? this.#world.peersOf(effect.job, task) : {}
    const endpoints = this.#world.endpointsFor(effect.job, task)
    // The task's bundles may name further services.
    const places =
      namedServices(task, 'service').length > 0
        ? {
            ...this.#world.servicesNear(effect.job),
            ...this.#world.servicesNamed(effect.job, task),
          }
        : {}
    const services = Object.fromEntries(
      Object.entries(places).map(([name, place]) => [name, formatHostPort(place)]),
    )
    const isOfFormat1 = this.#world.format1Tasks.has(effect.job, task)
    const placed: PlacedTask = {
      ...effect,
      isOfFormat1,
      node,
      host,
      advertised,
      address,
      peers,
      endpoints,
      services,
      labels: this.#labelsIn(task),
      findService: (name) => this.#world.findService(effect.job, task, name),
      requireInstances: () =>
        this.#world.requireInstances({ job: effect.job, task, isStarting: false }),
    }
    return Object.assign(
      placed,
      ...this.#world.features.runTaskHooks((hooks) => hooks.values?.(effect)),
    )
  }

  #labelsIn(task: Partial<TaskSpec>): OwnValues {
    const named = namedLabels(task)
    const all = named.length === 0 ? [] : Object.entries(this.#world.labels())
    return Object.fromEntries(all.filter(([name]) => named.includes(name)))
  }

  #withAddresses(ports: TaskSpec['ports']): TaskSpec['ports'] {
    const labels = Object.entries(this.#labelsIn({ ports }))
    const values = Object.fromEntries(labels.map(([name, value]) => [`label.${name}`, value]))
    return fillInPorts(ports, (text) => fillIn(text, values))
  }

  #trackStop(stop: StopTask): Promise<Event> {
    const stopping = this.#stopTask(stop).finally(() => this.#stops.delete(stop))
    this.#stops.set(stop, stopping)
    return stopping
  }

  async #stopTask(stop: StopTask): Promise<Event> {
    const { id, allocation, task, delayMs, graceMs, command, drains } = stop
    const ref = { allocation, task }
    this.#world.features.runTaskHooks((hooks) => hooks.prestop?.(ref))
    if (delayMs > 0 || drains) {
      const delay = new Promise<void>((resolve) => after(delayMs, resolve))
      await Promise.all([delay, this.#world.awaitClients(stop)])
    }
    const { exitCode } = await stopTask(this.#world.runtimes, ref, graceMs, command)
    this.#world.features.runTaskHooks((hooks) => hooks.poststop?.(ref))
    return { type: 'task-stopped', id, allocation, task, exitCode }
  }
}

function needsOnlyDirectory({ task, volumes = [], mesh, adopted }: StartTask): boolean {
  if (mesh?.address !== undefined || adopted !== undefined) return false
  const { process, artifacts = [], files = [] } = task
  return process !== undefined && volumes.length + artifacts.length + files.length === 0
}
