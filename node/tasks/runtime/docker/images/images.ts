/** Brings images into the engine: from registries, from files, and the one that holds networks. */

import { createReadStream } from 'node:fs'
import { text } from 'node:stream/consumers'
import type Docker from 'dockerode'
import PQueue from 'p-queue'
import { registryUnavailable } from '../../../../../protocol/placement/tasks/task-answers.ts'
import { tarOf } from '../../../../base/archive/tar.ts'
import {
  type ImageAccess,
  type ImageFacts,
  type NodeImage,
  type PullProgress,
  RuntimeFailure,
  type TaskStart,
} from '../../runtime.ts'
import { readVersion } from '../engine/answers.ts'
import { ask, inspectImage } from '../engine/engine.ts'
import { BroughtImages } from './brought.ts'
import { originOf, resolveDigest } from './digests.ts'
import { factsOf } from './facts.ts'
import { idleProgram } from './idle-program.ts'
import { givenLogin, type Login, storedLogin } from './login.ts'
import { nameOfFile, withTag } from './name.ts'
import { requireNameless } from './nameless.ts'
import { Pull } from './pull.ts'
import { RegistryPauses, troubleIn } from './registry-pauses.ts'

/** 10 GB at 20 MB/s. */
const loadTimeoutMs = 10 * 60_000

export const idleCommand = '/starling-network'

interface SharedPull {
  readonly pull: Pull
  readonly jobs: Set<string>
  readonly done: Promise<void>
}

export class Images {
  readonly brought: BroughtImages
  /** Where notes about images are kept for the next agent. */
  readonly dataDir: string | undefined
  readonly #docker: Docker
  /** One after the other, since two files can have an image of the same name. */
  readonly #loads = new PQueue({ concurrency: 1 })
  readonly #pauses = new RegistryPauses()
  /** A refused lookup must not hold up the pulls of a failover, which a mirror may serve. */
  readonly #lookupPauses = new RegistryPauses()
  readonly #lookups = new Map<string, Promise<string | null>>()
  readonly #pulling = new Map<string, SharedPull>()

  constructor(docker: Docker, dataDir: string | undefined) {
    this.dataDir = dataDir
    this.#docker = docker
    this.brought = new BroughtImages(docker, dataDir && `${dataDir}/images.json`)
  }

  pull(task: TaskStart, image = task.spec.docker!.image): Promise<void> {
    const { jobs, done } = this.#share(withTag(image), givenLogin(task), task.logins)
    jobs.add(task.job)
    return done
  }

  /** Tasks share a pull if they have the same login, so that nobody fails by the wrong password of another. */
  #share(name: string, login?: Login, logins?: TaskStart['logins']): SharedPull {
    const key = JSON.stringify([name, login, logins])
    if (!this.#pulling.has(key)) {
      const pull = new Pull(name)
      const run = async () =>
        this.#run(pull, name, login ?? (await storedLogin(this.#docker, name, logins)))
      const done = this.brought.note(name, run).finally(() => this.#pulling.delete(key))
      this.#pulling.set(key, { pull, jobs: new Set(), done })
    }
    return this.#pulling.get(key)!
  }

  async #run(pull: Pull, name: string, login: Login): Promise<void> {
    this.#pauses.requireOpen(name, login)
    await pull.run(this.#docker, login).catch((failure: RuntimeFailure) => {
      const trouble = pull.refusal && troubleIn(pull.refusal, name)
      throw trouble ? this.#pauses.note(name, login, trouble, failure.message) : failure
    })
    this.#pauses.clear(name, login)
  }

  /** A registry may count a lookup as a pull, so tasks share one. It is not cached, because a push may follow. */
  digestOf(task: ImageAccess): Promise<string | null> {
    const { image, pull } = task.spec.docker!
    const key = JSON.stringify([withTag(image), pull, givenLogin(task), task.logins])
    const pauses = { pulls: this.#pauses, lookups: this.#lookupPauses }
    const lookup =
      this.#lookups.get(key) ??
      resolveDigest(this.#docker, pauses, task).finally(() => this.#lookups.delete(key))
    this.#lookups.set(key, lookup)
    return lookup
  }

  /** Whether somebody may have built or loaded the image on this node. No registry is asked. */
  async mayBeLocal(name: string): Promise<boolean> {
    const found = await inspectImage(this.#docker, name)
    const origin = found && originOf(found, name)
    return (
      origin === 'local' ||
      (origin === 'unknown' && !this.brought.all().some(({ id }) => id === found?.Id))
    )
  }

  async lookAt(name: string, mayPull: boolean): Promise<ImageFacts> {
    const facts = await factsOf(this.#docker, name)
    if (facts !== undefined) return facts
    if (!mayPull)
      throw new RuntimeFailure('image-missing', `image ${name} is not on this node`, true)
    await this.#share(withTag(name)).done.catch((failure: RuntimeFailure) => {
      if (failure.code !== registryUnavailable) throw failure
      throw new RuntimeFailure('image-missing', failure.message, true)
    })
    return await this.lookAt(name, false)
  }

  pulls(): PullProgress[] {
    return [...this.#pulling.values()].map(({ pull, jobs }) => ({
      ...pull.progress(),
      jobs: [...jobs],
    }))
  }

  /** Resolves with the name of the image that is in the file. The names that people use stay as they are. */
  load({ path, sha256 }: NodeImage): Promise<string> {
    return this.#provide(nameOfFile(sha256), async (name) => {
      await requireNameless(path)
      const loading = this.#docker.loadImage(createReadStream(path)).then(text)
      const said = await ask('image-missing', loading, loadTimeoutMs)
      const [, loaded] = /Loaded image(?: ID)?: ([^\s"\\]+)/.exec(said) ?? []
      if (loaded === undefined)
        throw new RuntimeFailure(
          'image-missing',
          `the file ${sha256} is not an image: ${said}`,
          true,
        )
      await ask('image-missing', this.#docker.getImage(loaded).tag(name))
    })
  }

  /** Resolves with the name of an image that has nothing but `idleCommand`. */
  idle(): Promise<string> {
    return this.#provide('starling-network:1', async (name) => {
      const { Arch } = readVersion(await ask('network-failed', this.#docker.version()))
      const archive = tarOf([[{ name: idleCommand.slice(1), mode: 0o555 }, idleProgram(Arch)]])
      await ask('network-failed', this.#docker.importImage(archive, name).then(text))
    })
  }

  #provide(
    name: string,
    bring: (name: { repo: string; tag: string }) => Promise<void>,
  ): Promise<string> {
    const [repo = '', tag = ''] = name.split(':')
    return this.#loads.add(async () => {
      if (!(await inspectImage(this.#docker, name)))
        await this.brought.note(name, () => bring({ repo, tag }))
      return name
    })
  }

  close(): void {
    for (const { pull } of this.#pulling.values()) pull.cancel('the agent has stopped')
  }
}
