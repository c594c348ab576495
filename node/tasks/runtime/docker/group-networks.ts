/**
 * The networks that the tasks of an instance share. Each belongs to a container that does nothing, its holder, which
 * also publishes the ports. Tasks join it, so any of them can end and start again while the others keep their
 * connections. A holder has no label with a task, so nobody takes it for one.
 */
import { isIPv4 } from 'node:net'
import type Docker from 'dockerode'
import type { AllocationId } from '../../../../protocol/base/id.ts'
import type { Reason } from '../../../../protocol/records/reasons.ts'
import { KeyedQueue } from '../../../base/keyed-queue.ts'
import { RuntimeFailure, type TaskStart } from '../runtime.ts'
import { isOn } from './bridges.ts'
import { type ContainerSettings, holderOptions } from './container.ts'
import {
  ask,
  inspect,
  isRunningState,
  listOurs,
  removeContainer,
  stopContainer,
} from './engine/engine.ts'
import { allocationOf, holderName, isHolder } from './engine/labels.ts'
import { hasAddresses, sliceFor } from './examine.ts'
import type { Images } from './images/images.ts'
import type { KnownContainers } from './known-containers.ts'
import { connectLoopback } from './loopback.ts'
import { resolverFor } from './resolver.ts'
import { addSlotAddress } from './slot-address.ts'

export class GroupNetworks {
  readonly #docker: Docker
  readonly #settings: ContainerSettings
  readonly #images: Images
  readonly #known: KnownContainers
  /** The ids of the holders that run. */
  readonly #holders = new Map<AllocationId, string>()
  /** Tasks start at the same time, so what is done to one network waits for what was begun before. */
  readonly #queues = new KeyedQueue()

  constructor(docker: Docker, settings: ContainerSettings, images: Images, known: KnownContainers) {
    this.#docker = docker
    this.#settings = settings
    this.#images = images
    this.#known = known
  }

  allocations(): AllocationId[] {
    return [...this.#holders.keys()]
  }

  /** Resolves with the network mode by which the task joins its group, or with undefined if it is in none. */
  async open(task: TaskStart): Promise<string | undefined> {
    if (task.spec.docker?.network !== 'group') return undefined
    const { bridge } = (await task.network) ?? {}
    const isUsable = (holder: Docker.ContainerInspectInfo): boolean =>
      task.mesh === undefined
        ? hasAddresses(holder, this.#settings.hostIp)
        : bridge === undefined || isOn(holder, bridge)
    return await this.#queues.add(task.allocation, async () => {
      const name = holderName(task.allocation)
      let found = await inspect(this.#docker, name)
      if (found && found.Config.Labels['starling.node'] !== this.#settings.node)
        throw new RuntimeFailure('name-taken', `container ${name} is not this node's`, true)
      if (found && !isUsable(found)) {
        await stopContainer(this.#docker, found.Id, 0)
        await removeContainer(this.#docker, found.Id)
        found = undefined
      }
      const id = found?.Id ?? (await this.#create(task))
      this.#holders.set(task.allocation, id)
      if (!found?.State.Running) {
        await this.#endTasksOf(task.allocation)
        await ask('network-failed', this.#docker.getContainer(id).start())
        if (bridge === undefined) await this.#addAddress(task, id)
      }
      const { loopback } = task.spec.docker!
      if (loopback) await connectLoopback(await inspect(this.#docker, id), task.task, loopback)
      return `container:${id}`
    })
  }

  async #addAddress({ spec, env }: TaskStart, id: string): Promise<void> {
    const address = spec.docker?.hasAddress ? (env.STARLING_ADDRESS ?? '') : ''
    const holder = isIPv4(address) ? await inspect(this.#docker, id) : undefined
    if (holder !== undefined) await addSlotAddress(holder, address)
  }

  async #create(task: TaskStart): Promise<string> {
    const given = {
      image: await this.#images.idle(),
      resolver: await resolverFor(task, this.#docker),
      bridge: (await task.network)?.bridge,
      slice: await sliceFor(this.#docker),
    }
    const options = holderOptions(task, this.#settings, given)
    return (await ask('network-failed', this.#docker.createContainer(options))).id
  }

  /** Frees the ports of an allocation of which no task runs. Its holder is removed with its other containers. */
  async close(allocation: AllocationId): Promise<void> {
    await this.#queues.add(allocation, async () => {
      const id = this.#holders.get(allocation)
      if (id !== undefined) await stopContainer(this.#docker, id, 0)
      this.#holders.delete(allocation)
    })
  }

  /** The engine said that this container has ended. */
  onEnded(id: string): void {
    for (const [allocation, holder] of this.#holders)
      if (holder === id)
        this.#queues.add(allocation, () => this.#endTasksOf(allocation)).catch(() => undefined)
  }

  /** Finds out which holders have ended while no events were received. */
  async checkAll(): Promise<void> {
    if (this.#holders.size > 0)
      await this.catchUp(await listOurs(this.#docker, this.#settings.node))
  }

  /** Learns from a list of all our containers which holders run. */
  async catchUp(listed: readonly Docker.ContainerInfo[]): Promise<void> {
    const running = listed.filter(({ State }) => isRunningState(State))
    const holders = running.filter(isHolder)
    for (const holder of holders) this.#holders.set(allocationOf(holder), holder.Id)
    const modes = new Set(holders.map(({ Id }) => `container:${Id}`))
    await this.#end(running, modes)
  }

  async #endTasksOf(allocation: AllocationId): Promise<void> {
    await this.#end(await listOurs(this.#docker, this.#settings.node, allocation))
  }

  /** Nobody can reach a task whose holder has ended. So it is ended too, and joins the next network at its restart. */
  async #end(
    containers: readonly Docker.ContainerInfo[],
    liveModes?: ReadonlySet<string>,
  ): Promise<void> {
    const cutOff: string[] = []
    for (const { Id, HostConfig } of containers.filter(({ State }) => isRunningState(State))) {
      // Podman's lists have no HostConfig.
      const mode = (HostConfig ?? (await inspect(this.#docker, Id))?.HostConfig)?.NetworkMode
      if (mode?.startsWith('container:') && !liveModes?.has(mode)) cutOff.push(Id)
    }
    const reason: Reason = {
      code: 'container-lost',
      message: 'killed, because the container that held its network had ended',
    }
    await Promise.all(cutOff.map((id) => this.#known.kill(id, reason)))
  }
}
