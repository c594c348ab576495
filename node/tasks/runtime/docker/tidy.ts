/**
 * Removes from the engine what this node has put there and no longer needs. While the disk has room, those are only
 * images that nobody has used for long. When it is short, more goes, and first what will be missed least.
 */

import { statfs } from 'node:fs/promises'
import type Docker from 'dockerode'
import type { AllocationId } from '../../../../protocol/base/id.ts'
import type { TidyPolicy } from '../runtime.ts'
import { readContainers } from './engine/answers.ts'
import { ask, infoOf, inspect, isLocal, listOurs } from './engine/engine.ts'
import { allocationOf } from './engine/labels.ts'
import { rootsOf } from './engine/roots.ts'
import type { GroupNetworks } from './group-networks.ts'
import type { BroughtImage } from './images/brought.ts'
import type { Images } from './images/images.ts'
import { imageOf } from './images/name.ts'

/** A task has made its container from a new image by then. */
const freshMs = 60_000
/** People read why a task has failed soon after its end, and a full disk is a likely reason. */
const logsStayMs = 5 * 60_000

interface TidierInit {
  readonly docker: Docker
  readonly node: string
  readonly images: Images
  readonly networks: GroupNetworks
  remove(allocation: AllocationId): Promise<void>
}

export class Tidier {
  readonly #init: TidierInit
  /** Where the engine keeps its data. */
  #roots: readonly string[] | undefined

  constructor(init: TidierInit) {
    this.#init = init
  }

  async tidy(policy: TidyPolicy): Promise<void> {
    const { networks } = this.#init
    // The core tells of the end of an allocation only if that has ports to give back.
    for (const allocation of networks.allocations().filter(policy.hasEnded))
      await networks.close(allocation)
    const named = new Set(policy.named.map(imageOf))
    const isShort = async () => (await this.#freeBytes()) < policy.freeBytes
    const unused = await this.#unusedImages(policy)
    for (const image of unused.filter(({ askedAs }) => !askedAs.some((name) => named.has(name))))
      if (policy.now - image.usedAt >= policy.keepMs)
        await this.#removeImage(image, policy, 'it is no longer used')
      else if (await isShort()) await this.#removeImage(image, policy, shortDisk)
    if (!(await isShort())) return
    for (const [allocation, containers] of await this.#allocations()) {
      if (!policy.hasEnded(allocation) || !(await isShort())) continue
      if (policy.now - (await this.#endOf(containers)) < logsStayMs) continue
      await this.#init.remove(allocation)
      policy.tell(`removed the containers of ${allocation} with their logs: ${shortDisk}`)
    }
    // A job that may not pull its image would never get it back.
    const needed = policy.named.filter(({ pull }) => pull === 'never').map(imageOf)
    for (const image of await this.#unusedImages(policy))
      if (!image.askedAs.some((name) => needed.includes(name)) && (await isShort()))
        await this.#removeImage(image, policy, shortDisk)
  }

  /** The containers of people and of other agents count as well. */
  async #unusedImages({ now }: TidyPolicy): Promise<BroughtImage[]> {
    const { docker } = this.#init
    const { brought } = this.#init.images
    if (brought.all().length === 0) return []
    const containers = readContainers(
      await ask('list-failed', docker.listContainers({ all: true })),
    )
    brought.markUsed(new Set(containers.map(({ ImageID }) => ImageID)), now)
    return brought.all().filter(({ usedAt }) => now - usedAt >= freshMs)
  }

  async #removeImage(image: BroughtImage, { tell }: TidyPolicy, why: string): Promise<void> {
    if (await this.#init.images.brought.remove(image))
      tell(`removed the image ${image.askedAs[0] ?? image.id}: ${why}`)
  }

  /** The oldest come first. */
  async #allocations(): Promise<Map<AllocationId, Docker.ContainerInfo[]>> {
    const listed = await listOurs(this.#init.docker, this.#init.node)
    listed.sort((a, b) => a.Created - b.Created)
    return Map.groupBy(listed, allocationOf)
  }

  /** The Unix time in milliseconds at which the last of them ended, or Infinity while one runs. */
  async #endOf(containers: readonly Docker.ContainerInfo[]): Promise<number> {
    const found = await Promise.all(containers.map(({ Id }) => inspect(this.#init.docker, Id)))
    const states = found.flatMap((each) => each?.State ?? [])
    return Math.max(
      ...states.map(({ Running, FinishedAt }) => (Running ? Infinity : Date.parse(FinishedAt))),
    )
  }

  /** An engine on another machine has none here. */
  async roots(): Promise<readonly string[]> {
    const { docker } = this.#init
    this.#roots ??= isLocal(docker) ? await rootsOf(await infoOf(docker)) : []
    return this.#roots
  }

  /** An engine does not tell how full its disk is. One that this machine cannot see never counts as short. */
  async #freeBytes(): Promise<number> {
    const free = (await this.roots()).map((root) =>
      statfs(root).then(
        ({ bavail, bsize }) => bavail * bsize,
        () => Infinity,
      ),
    )
    return Math.min(...(await Promise.all(free)))
  }
}

const shortDisk = "the engine's disk has less free space than --engine-free"
