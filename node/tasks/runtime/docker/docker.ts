/**
 * Runs tasks as containers of a Docker engine. Others use the same engine: people, and other agents of this
 * machine. Our containers are known by their labels (engine/labels.ts).
 *
 * The engine may come and go. What runs is asked again once it is back, and until then nothing is told about it.
 *
 * When a task is started again, its old container is started again: it keeps its logs and its files, as with
 * Docker's own restarts. With `fresh` it gets a new one, as in Kubernetes.
 */

import { tmpdir } from 'node:os'
import { resolve } from 'node:path'
import type Docker from 'dockerode'
import type { AllocationId } from '../../../../protocol/base/id.ts'
import type { ObservedTask } from '../../../../protocol/contract/event.ts'
import { wishesOfTask } from '../../../../protocol/placement/fit/policy/wishes.ts'
import type { FilesReport } from '../../../base/archive/task.ts'
import { within } from '../../../base/within.ts'
import { killedCode, wasNotRunning } from '../exit.ts'
import { archiveOfTexts, type CopyFrom, type CopyTo } from '../files.ts'
import { NodePolicy } from '../policy/node-policy.ts'
import {
  bytesPerMib,
  type ContainerEngine,
  type ExecResult,
  type ExitListener,
  type LogLine,
  type LogOptions,
  type Runtime,
  RuntimeFailure,
  type TaskExit,
  type TaskFacts,
  type TaskRef,
  type TaskStart,
  type TaskStarted,
  type TaskStats,
  type TextFile,
  taskKey,
} from '../runtime.ts'
import { variablesOf } from '../secret-variables.ts'
import { endedMeanwhile, type Session } from '../session.ts'
import { bridgesOf } from './bridges.ts'
import type { ContainerSettings } from './container.ts'
import { ContainerCreator, cancelled, unlessCancelled } from './create.ts'
import {
  ask,
  connectDocker,
  type EngineAddress,
  infoOf,
  inspect,
  isLocal,
  isRunningState,
  listOurs,
  placeOf,
  removeContainer,
  stopContainer,
  whyNoAnswer,
} from './engine/engine.ts'
import { EngineEvents } from './engine/events.ts'
import { statusOf } from './engine/failure.ts'
import { isHolder, tasksAmong } from './engine/labels.ts'
import { removeVolume } from './engine/volumes.ts'
import { bridgeOf, examineContainer } from './examine.ts'
import { executeInside } from './exec.ts'
import { copyFrom, copyTo } from './files.ts'
import { GroupNetworks } from './group-networks.ts'
import { healthCommandOf } from './health-command.ts'
import { imageOfContainer } from './images/digests.ts'
import { Images } from './images/images.ts'
import { type KnownContainer, KnownContainers } from './known-containers.ts'
import { readTaskLogs } from './logs.ts'
import { reachInto } from './reach.ts'
import { removeResults } from './result-file.ts'
import { converseInside } from './session.ts'
import { Tidier } from './tidy.ts'
import { writablePaths } from './writable-paths.ts'

export interface DockerRuntimeOptions extends EngineAddress {
  readonly nodeId: string
  readonly cluster: string
  readonly onExit: ExitListener
  /** The host's address at which ports are published. @default '127.0.0.1' */
  readonly hostIp?: () => string
  /** @default the usual policy */
  readonly policy?: NodePolicy
  /** The size at which a log file is rotated. @default 10 MiB */
  readonly logBytesMax?: number
  /** Log files that are kept for each container. @default 3 */
  readonly logFiles?: number
  /** The data directory. Without one, the next agent does not know which images this one has brought. */
  readonly directory?: string
}

interface Starting {
  readonly started: Promise<TaskStarted>
  readonly cancel: AbortController
  /** The engine told of its end before it answered that it runs. */
  hasEnded: boolean
}

/** Starts wait this long for an engine that has announced its stop. Then they are tried, and fail if it is away. */
const restartMs = 30_000

export function createDockerRuntime(options: DockerRuntimeOptions): Runtime {
  return new DockerRuntime(options)
}

class DockerRuntime implements Runtime {
  readonly kind = 'docker'
  readonly engine: ContainerEngine
  hangs = false
  readonly #docker: Docker
  readonly #images: Images
  readonly #networks: GroupNetworks
  readonly #place: ReturnType<typeof placeOf>
  readonly #settings: ContainerSettings
  readonly #creator: ContainerCreator
  readonly #directory: string
  readonly #policy: NodePolicy
  readonly #events: EngineEvents
  readonly #known: KnownContainers
  readonly #starting = new Map<string, Starting>()
  #trouble: string | undefined
  /** Counts what the engine said, pings apart. */
  #signsOfLife = 0
  #isClosed = false
  /** Set from when the engine announces its stop until it is back. */
  #restart: Promise<void> | undefined
  #onBack: (() => void) | undefined

  constructor(options: DockerRuntimeOptions) {
    this.#docker = connectDocker(options)
    this.#place = placeOf(options)
    this.#settings = {
      cluster: options.cluster,
      node: options.nodeId,
      get hostIp() {
        return options.hostIp?.() ?? '127.0.0.1'
      },
      logBytesMax: options.logBytesMax ?? 10 * bytesPerMib,
      logFiles: Math.max(1, options.logFiles ?? 3),
    }
    this.#directory = resolve(options.directory ?? tmpdir())
    this.#known = new KnownContainers(this.#docker, options.nodeId, this.#directory, options.onExit)
    this.#images = new Images(this.#docker, options.directory && this.#directory)
    this.#networks = new GroupNetworks(this.#docker, this.#settings, this.#images, this.#known)
    const parts = { directory: this.#directory, images: this.#images, networks: this.#networks }
    this.#policy = options.policy ?? new NodePolicy()
    this.#creator = new ContainerCreator(this.#docker, this.#settings, parts, this.#policy)
    const remove = (allocation: AllocationId) => this.remove(allocation)
    const tidier = new Tidier({ ...parts, docker: this.#docker, node: options.nodeId, remove })
    this.engine = {
      bridge: () => bridgeOf(this.#docker),
      ...bridgesOf(this.#docker, options.nodeId),
      pulls: () => this.#images.pulls(),
      healthCommand: async (ref) => healthCommandOf(this.#docker, await this.#runningId(ref)),
      closeNetwork: (allocation) => this.#networks.close(allocation),
      ...reachInto(this.#docker, (ref) => this.#runningId(ref), this.#policy),
      roots: () => tidier.roots(),
      writablePaths: (container) => writablePaths(this.#docker, container, this.#directory),
      removeContainers: remove,
      tidy: (policy) => tidier.tidy(policy),
      beforeShutdown: (stopAll) => this.#beforeShutdown(stopAll),
      lookAtImage: (name, mayPull) => this.#images.lookAt(name, mayPull),
      digestOf: (task) => this.#images.digestOf(task),
      removeVolume: (name) => removeVolume(this.#docker, options.nodeId, name),
    }
    this.#events = new EngineEvents({
      docker: this.#docker,
      node: options.nodeId,
      onEnded: (id, ref) => this.#onEnded(id, ref),
      onConnected: () => {
        this.#onBack?.()
        void Promise.allSettled([this.#known.checkAll(), this.#networks.checkAll()])
      },
    })
  }

  async #beforeShutdown(stopAll: () => Promise<void>): Promise<void> {
    if (!isLocal(this.#docker)) return
    const { LiveRestoreEnabled, BuildahVersion, SecurityOptions } = await infoOf(this.#docker)
    // Podman and a rootless engine are not the service that stops.
    if (LiveRestoreEnabled || BuildahVersion || SecurityOptions?.includes('name=rootless')) return
    const { promise: restart, resolve } = Promise.withResolvers<void>()
    this.#restart = restart
    this.#known.isEngineStopping = true
    try {
      await stopAll()
    } finally {
      this.#known.isEngineStopping = false
      this.#onBack = resolve
      void within(restart, restartMs, resolve).then(() => {
        if (this.#restart === restart) this.#restart = undefined
      })
    }
  }

  async available(): Promise<boolean> {
    const signsOfLife = this.#signsOfLife
    const trouble = await whyNoAnswer(this.#docker)
    // A busy engine may answer a start or tell of an end while the ping waits.
    const isThere = trouble === undefined || this.#signsOfLife > signsOfLife
    this.#trouble = isThere ? undefined : trouble.message
    this.hangs = !isThere && !trouble.definite
    if (!isThere) this.#known.checkProcesses()
    else if (!this.#isClosed) this.#events.connect()
    return isThere
  }

  trouble(): string | undefined {
    return this.#trouble
  }

  async start(task: TaskStart): Promise<TaskStarted> {
    const key = taskKey(task)
    if (this.#starting.has(key)) return await this.#starting.get(key)!.started
    const cancel = new AbortController()
    const started = this.#start(task, cancel.signal).finally(() => this.#starting.delete(key))
    this.#starting.set(key, { started, cancel, hasEnded: false })
    return await started
  }

  async #start(task: TaskStart, signal: AbortSignal): Promise<TaskStarted> {
    if (this.#restart) await unlessCancelled(this.#restart, signal)
    this.#events.connect()
    const known = this.#known.get(task)
    // A person may have removed the container.
    const found = known && (await inspect(this.#docker, known.id))
    if (found?.State.Running) return await this.#addStarted(task, found)
    const id = await this.#creator.prepare(task, found, signal)
    if (signal.aborted) throw cancelled()
    await task.guard?.({ group: id, engine: this.#place })
    return await this.#run(task, id)
  }

  async #run(task: TaskStart, id: string): Promise<TaskStarted> {
    const refused = await ask('start-failed', this.#docker.getContainer(id).start()).then(
      () => undefined,
      (failure: RuntimeFailure) => failure,
    )
    if (refused && (refused.code === 'engine-unavailable' || statusOf(refused.cause) === 404))
      throw refused
    // Even after a refusal the container may run, so its state decides.
    const found = await inspect(this.#docker, id).catch((failure: RuntimeFailure) => {
      throw failure.asIndefinite()
    })
    if (refused && !found?.State.Running) throw refused
    if (!found) throw new RuntimeFailure('start-failed', 'the container was removed', true)
    // It may have ended before it was among the known ones, and then its end was ignored.
    const isOver = !found.State.Running || this.#starting.get(taskKey(task))?.hasEnded
    if (isOver) setImmediate(() => this.#onEnded(id))
    return await this.#addStarted(task, found)
  }

  async #addStarted(task: TaskStart, found: Docker.ContainerInspectInfo): Promise<TaskStarted> {
    this.#signsOfLife++
    this.#known.addStarted({ allocation: task.allocation, task: task.task }, task.ports, found)
    if (found.State.Running) this.#policy.follow(task, wishesOfTask(task.spec))
    const image = await imageOfContainer(this.#docker, found)
    return { pid: found.State.Pid || null, containerId: found.Id, image }
  }

  #onEnded(id: string, ref?: TaskRef): void {
    this.#signsOfLife++
    const starting = ref && this.#starting.get(taskKey(ref))
    if (starting) starting.hasEnded = true
    this.#known.checkEnded(id)
    this.#networks.onEnded(id)
  }

  async stop(ref: TaskRef, graceMs: number): Promise<TaskExit> {
    await this.#cancelStart(ref)
    const known = await this.#known.find(ref)
    if (known === undefined || known.exit !== undefined) return known?.exit ?? wasNotRunning
    known.isStopping = true
    await stopContainer(this.#docker, known.id, graceMs)
    // We have ended it ourselves, so there is no cause to wait for.
    const exit = await this.#known.settle(known, inspect)
    if (exit === undefined)
      throw new RuntimeFailure('stop-failed', 'the container did not stop', false)
    return exit
  }

  /** A pull takes minutes, and a stop does not wait for it. */
  async #cancelStart(ref: TaskRef): Promise<void> {
    const underWay = this.#starting.get(taskKey(ref))
    underWay?.cancel.abort()
    await underWay?.started.catch(() => undefined)
  }

  async signal(ref: TaskRef, signal: NodeJS.Signals): Promise<void> {
    const container = this.#docker.getContainer(await this.#runningId(ref))
    await ask('signal-failed', container.kill({ signal }))
  }

  readonly pin: Runtime['pin'] = (coresOf) => this.#known.pin(coresOf)
  readonly resize: Runtime['resize'] = (ref, resources) => this.#known.resize(ref, resources)

  async repairLimits(ref: TaskRef): Promise<readonly string[]> {
    const known = this.#known.get(ref)
    if (known?.limits === undefined || known.exit !== undefined || known.isStopping) return []
    return await known.limits.repair(this.#docker)
  }

  async writeTexts(ref: TaskRef, texts: readonly TextFile[]): Promise<void> {
    const container = this.#docker.getContainer(await this.#runningId(ref))
    await ask('copy-failed', container.putArchive(await archiveOfTexts(texts), { path: '/' }))
  }

  async observe(): Promise<ObservedTask[]> {
    this.#events.connect()
    const observed: ObservedTask[] = []
    const listed = await listOurs(this.#docker, this.#settings.node)
    await this.#networks.catchUp(listed)
    for (const { Id, State, ref } of tasksAmong(listed, this.#settings.cluster)) {
      const known = State === 'created' ? undefined : await this.#known.find(ref)
      if (known?.id === Id) observed.push(await this.#describe(known))
      // It is no task yet, but an engine that hung may still carry out the start that an earlier agent asked for.
      if (State === 'created' && !this.#starting.has(taskKey(ref)))
        await removeContainer(this.#docker, Id)
    }
    return observed
  }

  async #describe(known: KnownContainer): Promise<ObservedTask> {
    const found = known.exit ? undefined : await inspect(this.#docker, known.id)
    if (found) await this.#policy.adopt(known.ref, await this.#creator.wishesOf(found))
    return {
      ...known.ref,
      running: known.exit === undefined,
      pid: found?.State.Pid || null,
      containerId: known.id,
      ports: known.ports,
      exitCode: known.exit?.exitCode ?? null,
      ...(known.exit?.result && { result: known.exit.result }),
    }
  }

  async remove(allocation: AllocationId): Promise<void> {
    const listed = await listOurs(this.#docker, this.#settings.node, allocation)
    for (const { Id, ref } of tasksAmong(listed, this.#settings.cluster)) {
      await this.stop(ref, 0)
      await removeContainer(this.#docker, Id)
      this.#known.forget(ref)
    }
    await this.engine.closeNetwork(allocation)
    for (const { Id } of listed.filter(isHolder)) await removeContainer(this.#docker, Id)
    this.#known.forgetAllocation(allocation)
    await removeResults(this.#directory, allocation)
  }

  async leave(): Promise<void> {
    const listed = await listOurs(this.#docker, this.#settings.node)
    const ended = listed.filter((each) => !isRunningState(each.State) && !isHolder(each))
    // Podman keeps a container while another one has its network.
    for (const some of [ended, listed.filter(isHolder)])
      await Promise.all(some.map(({ Id }) => removeContainer(this.#docker, Id)))
  }

  logs(ref: TaskRef, options: LogOptions): AsyncIterable<readonly LogLine[]> {
    return readTaskLogs(this.#docker, ref, options)
  }

  async stats(ref: TaskRef): Promise<TaskStats | undefined> {
    const known = await this.#known.find(ref)
    return known?.exit === undefined ? await known?.usage.measure(this.#docker) : undefined
  }

  async examine(ref: TaskRef): Promise<TaskFacts | undefined> {
    const known = this.#known.get(ref)
    if (known === undefined || known.exit !== undefined) return undefined
    return await examineContainer(this.#docker, known)
  }

  async environment(ref: TaskRef): Promise<{ readonly [name: string]: string }> {
    const found = await inspect(this.#docker, await this.#runningId(ref))
    return variablesOf(found?.Config.Env ?? [])
  }

  async exec(...[ref, ...rest]: Parameters<Runtime['exec']>): Promise<ExecResult> {
    return await executeInside(this.#docker, await this.#runningId(ref), ...rest)
  }

  async converse(ref: TaskRef, session: Session): Promise<number> {
    const code = await converseInside(this.#docker, await this.#runningId(ref), session)
    if (code === killedCode && (await this.#known.endsSoon(ref))) throw endedMeanwhile(ref)
    return code
  }

  async *copyFrom(ref: TaskRef, from: CopyFrom): AsyncGenerator<Uint8Array> {
    yield* copyFrom(this.#docker, await this.#running(ref), from)
  }

  async copyTo(ref: TaskRef, to: CopyTo): Promise<FilesReport> {
    return await copyTo(this.#docker, await this.#running(ref), to, this.#directory)
  }

  async #runningId(ref: TaskRef): Promise<string> {
    return (await this.#running(ref)).id
  }

  async #running(ref: TaskRef): Promise<KnownContainer> {
    const known = await this.#known.find(ref)
    if (known !== undefined && known.exit === undefined) return known
    throw new RuntimeFailure('not-running', `${taskKey(ref)} is not running`, true)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#known.close()
    this.#events.close()
    const underWay = [...this.#starting.values()]
    for (const { cancel } of underWay) cancel.abort()
    this.#images.close()
    await Promise.allSettled(underWay.map(({ started }) => started))
  }
}
