/**
 * The containers of this node that the agent has met since it started: which of them run, and how the others ended.
 *
 * Only what `inspect` says about a container counts. An event, a new connection and the end of a stop merely cause a
 * question, so late, repeated and missing events do no harm. Each end is told once.
 */

import { setTimeout as delay } from 'node:timers/promises'
import type Docker from 'dockerode'
import type { Request } from '../../../../protocol/records/job/resources.ts'
import type { Reason } from '../../../../protocol/records/reasons.ts'
import { boundsOf } from '../limits/bounds.ts'
import { isRunning, type ProcessIdentity } from '../process-identity.ts'
import { type ExitListener, type TaskExit, type TaskRef, taskKey } from '../runtime.ts'
import { ask, exitOf, inspect, inspectEnding, isRunningState, listOurs } from './engine/engine.ts'
import { ignoreStatus } from './engine/failure.ts'
import { containerName, readLabels } from './engine/labels.ts'
import { processOf } from './first-process.ts'
import { ContainerLimits } from './limits.ts'
import { readResult } from './result-file.ts'
import { ContainerUsage } from './usage.ts'

export interface KnownContainer {
  readonly ref: TaskRef
  readonly id: string
  /** Its first process. Undefined where the engine runs on another machine. */
  readonly process: ProcessIdentity | undefined
  readonly usage: ContainerUsage
  /** Undefined while they are being changed. */
  limits: ContainerLimits | undefined
  readonly ports: { readonly [name: string]: number }
  /** Undefined while it runs. */
  exit: TaskExit | undefined
  /** Why the agent has killed it, which the engine cannot know. */
  killedFor?: Reason
  /** The agent has asked the engine to stop it, which may end in a SIGKILL. */
  isStopping?: boolean
  /** The cores on which it runs, as the engine was told. */
  cores: string | undefined
}

/** It has no exit code, because a batch that answers its stop signal with 0 has not done its work. */
const stoppedWithEngine: TaskExit = {
  exitCode: null,
  reason: { code: 'container-lost', message: 'was stopped because Docker stopped' },
}

export class KnownContainers {
  isEngineStopping = false
  readonly #docker: Docker
  readonly #node: string
  readonly #directory: string
  readonly #onExit: ExitListener
  readonly #known = new Map<string, KnownContainer>()
  #isClosed = false

  constructor(docker: Docker, node: string, directory: string, onExit: ExitListener) {
    this.#docker = docker
    this.#node = node
    this.#directory = directory
    this.#onExit = onExit
  }

  get(ref: TaskRef): KnownContainer | undefined {
    return this.#known.get(taskKey(ref))
  }

  /** Also finds a container that an earlier agent left. */
  async find(ref: TaskRef): Promise<KnownContainer | undefined> {
    const known = this.get(ref)
    if (known !== undefined) return known
    const found = await inspect(this.#docker, containerName(ref))
    const labels = readLabels(found?.Config.Labels)
    if (!found || labels?.node !== this.#node) return undefined
    const exit = found.State.Running
      ? undefined
      : { ...exitOf(found), ...(await readResult(this.#directory, ref)) }
    return this.#add(ref, found, labels.ports, exit)
  }

  /** Notes that the task's container was started. */
  addStarted(
    ref: TaskRef,
    ports: KnownContainer['ports'],
    found: Docker.ContainerInspectInfo,
  ): void {
    const known = this.get(ref)
    if (known?.id === found.Id && known.exit === undefined) return
    this.#add(ref, found, ports, undefined)
  }

  #add(
    ref: TaskRef,
    found: Docker.ContainerInspectInfo,
    ports: KnownContainer['ports'],
    exit: TaskExit | undefined,
  ): KnownContainer {
    const [usage, cores] = [new ContainerUsage(found), found.HostConfig.CpusetCpus]
    const container = {
      ref,
      id: found.Id,
      process: processOf(found),
      usage,
      limits: new ContainerLimits(found),
      ports,
      exit,
      cores,
    }
    this.#known.set(taskKey(ref), container)
    return container
  }

  forget(ref: TaskRef): void {
    this.#known.delete(taskKey(ref))
  }

  forgetAllocation(allocation: string): void {
    for (const { ref } of this.#known.values()) if (ref.allocation === allocation) this.forget(ref)
  }

  async pin(coresOf: (ref: TaskRef) => string): Promise<void> {
    const running = [...this.#known.values()].filter(({ exit }) => exit === undefined)
    const moves = running.map(async (known) => {
      const cores = coresOf(known.ref)
      if (cores === known.cores) return
      await ask('limits-failed', this.#docker.getContainer(known.id).update({ CpusetCpus: cores }))
      known.cores = cores
    })
    await Promise.allSettled(moves)
  }

  async resize(ref: TaskRef, resources: Request): Promise<void> {
    const known = await this.find(ref)
    const found = known && (await inspect(this.#docker, known.id))
    if (!known || !found?.State.Running) return
    const { cpuShares: CpuShares, hardMemoryBytes: Memory } = boundsOf({ resources })
    const { Memory: limit = 0 } = found.HostConfig
    const more = limit > 0 && Memory > limit && { Memory, MemorySwap: Memory }
    known.limits = undefined
    await ask('limits-failed', this.#docker.getContainer(found.Id).update({ CpuShares, ...more }))
    const resized = await inspect(this.#docker, found.Id)
    known.limits = resized && new ContainerLimits(resized)
  }

  /** The engine said that this container has ended. */
  checkEnded(id: string): void {
    for (const known of this.#known.values())
      if (known.id === id) void this.settle(known).catch(() => undefined)
  }

  /** Finds out what has ended while no events were received. */
  async checkAll(): Promise<void> {
    const running = [...this.#known.values()].filter(({ exit }) => exit === undefined)
    if (running.length === 0) return
    const listed = await listOurs(this.#docker, this.#node)
    const states = new Map(listed.map(({ Id, State }) => [Id, State]))
    for (const known of running) if (!isRunningState(states.get(known.id))) await this.settle(known)
  }

  /** An engine that was stopped has ended its containers too, and may never come back to say so. */
  checkProcesses(): void {
    for (const known of this.#known.values())
      if (known.exit === undefined && known.process !== undefined && !isRunning(known.process))
        this.#conclude(known, {
          exitCode: null,
          reason: {
            code: 'container-lost',
            message: 'ended while the container engine was unavailable',
          },
        })
  }

  /** Asks the engine whether the container has ended. Resolves with undefined while it runs. */
  async settle(known: KnownContainer, look = inspectEnding): Promise<TaskExit | undefined> {
    if (known.exit !== undefined) return known.exit
    const found = await look(this.#docker, known.id)
    if (found?.State.Running) return undefined
    if (this.isEngineStopping) return this.#conclude(known, stoppedWithEngine)
    return this.#conclude(known, {
      ...exitOf(found, known.isStopping),
      ...(known.killedFor && { reason: known.killedFor }),
      ...(await readResult(this.#directory, known.ref)),
    })
  }

  /** It gets no stop signal, because a batch that then ended with 0 would count as complete. */
  async kill(id: string, reason: Reason): Promise<void> {
    for (const known of this.#known.values()) if (known.id === id) known.killedFor = reason
    const killed = this.#docker.getContainer(id).kill().catch(ignoreStatus(404, 409))
    await ask('stop-failed', killed)
  }

  /** What runs inside of a container that ends is killed a moment before the engine says that the container has ended. */
  async endsSoon(ref: TaskRef): Promise<boolean> {
    const known = this.get(ref)
    for (let attempt = 0; attempt < 10; attempt++) {
      if (known === undefined || (await this.settle(known)) !== undefined) return true
      await delay(100)
    }
    return false
  }

  #conclude(known: KnownContainer, exit: TaskExit): TaskExit {
    if (known.exit !== undefined) return known.exit
    known.exit = exit
    if (!this.#isClosed) this.#onExit(known.ref, exit)
    return exit
  }

  /** No end is reported any more. */
  close(): void {
    this.#isClosed = true
  }
}
