/**
 * The directories of volumes: `<dataDir>/volumes/<volume>/data`, or `<dataDir>/volumes/<allocation>.<name>/data` for
 * those that are deleted with their allocation. The directory around it is closed to other users of the machine, since
 * a container may write into its volume as any user.
 */

import { randomUUID } from 'node:crypto'
import { chmod, chown, mkdir, opendir, readdir, realpath, rename, rm, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import type { TaskVolume } from '../../../protocol/contract/effect.ts'
import type { DockerSpec } from '../../../protocol/records/job/docker.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import { removeTree } from '../../base/remove-tree.ts'
import { requireUser } from '../../tasks/runtime/command.ts'
import { removeIfIsolated } from '../../tasks/runtime/isolation/own-files.ts'
import { type NodeFile, RuntimeFailure, type VolumeMount } from '../../tasks/runtime/runtime.ts'
import type { TaskArtifacts } from '../artifacts/task-artifacts.ts'
import { copyIn, copyToMount } from './artifact-copy.ts'
import { mountMemory, unmountMemory } from './memory.ts'
import { mountPoints, noteMount, requireMounted } from './mount-point.ts'
import { restoreSnapshot, type StoredArchive } from './restore-snapshot.ts'
import { makeOpenDirectory, prepareSubPath } from './sub-path.ts'

interface Wanted {
  readonly allocation: string
  readonly task: TaskSpec
  readonly volumes?: readonly TaskVolume[]
}

/** A file in the directory of a volume that has come from another node, until a task uses it. */
export const unclaimed = 'unclaimed'

/** A file in the directory of a volume whose newest copy has all that is in it, until a task uses it. */
export const atRest = 'at-rest'

/** A directory in that of a volume, while a copy of it is made. */
export const copying = 'copying'

/** Where the content of a volume is, in its directory. */
export function contentOf(directory: string): string {
  return join(directory, 'data')
}

/** Where the content of a volume with a record is, in the data directory of its agent. */
export function contentIn(dataDir: string, id: string): string {
  return contentOf(join(dataDir, 'volumes', id))
}

/** What is on its way here, and what it replaces. No volume has a name with an underscore. */
const [incomingEnd, oldEnd] = ['_incoming', '_old']

/** Returns a name for a directory beside the volume. The next start removes it, if it is still there. */
export function temporaryName(volume: string): string {
  return `${volume}_${randomUUID()}${incomingEnd}`
}

const safeName = /^[A-Za-z0-9][A-Za-z0-9._-]*$/

/** The archives of copies. */
export type Archives = Pick<TaskArtifacts, 'fetch'>

export class VolumeDirectories {
  readonly #dataDir: string
  readonly #archives: Archives
  /** The tasks of an instance start together, and a second unpacking would replace what the first task writes. */
  readonly #unpacking = new Map<string, Promise<void>>()
  #tidied: Promise<unknown> = Promise.resolve()

  constructor(dataDir: string, archives: Archives) {
    this.#dataDir = resolve(dataDir)
    this.#archives = archives
  }

  /**
   * Must be called before the volumes are used. It removes what the agent had not completed when it ended. That may
   * take long, so only what brings new volumes waits for it.
   */
  async tidy(): Promise<void> {
    const names = await this.list()
    const rest = names.filter((name) => name.endsWith(incomingEnd))
    for (const name of names.filter((each) => each.endsWith(oldEnd))) {
      const place = this.directoryOf(name.slice(0, -oldEnd.length))
      if (await isThere(place)) rest.push(name)
      // The agent ended before the new content had taken this place.
      else await rename(this.directoryOf(name), place).catch(() => undefined)
    }
    this.#tidied = Promise.allSettled(rest.map((name) => removeAll(this.directoryOf(name))))
  }

  /** `fill` gets the directory for the content. The volume takes its place only when all of that is there. */
  async replace<T>(name: string, fill: (incoming: string) => Promise<T>): Promise<T> {
    await this.#tidied
    const [place, incoming, old] = ['', incomingEnd, oldEnd].map((end) =>
      this.directoryOf(name + end),
    ) as [string, string, string]
    await requireReplaceable(place)
    await removeAll(incoming)
    await mkdir(contentOf(incoming), { recursive: true, mode: 0o700 })
    try {
      const result = await fill(incoming)
      if (await isThere(place)) await rename(place, old)
      await rename(incoming, place)
      await removeAll(old)
      return result
    } finally {
      await removeAll(incoming)
    }
  }

  /** Returns the path on this node. */
  pathOf({ id, name }: Pick<TaskVolume, 'id' | 'name'>, allocation: string): string {
    return contentOf(this.directoryOf(id ?? `${allocation}.${name}`))
  }

  /** Makes the directories that are not there yet, and returns what a container mounts. */
  async prepare({ allocation, task, volumes = [] }: Wanted): Promise<VolumeMount[]> {
    for (const volume of volumes)
      await this.#provide(this.pathOf(volume, allocation), volume, task).catch((error: Error) => {
        if (error instanceof RuntimeFailure) throw error
        const message = `volume ${volume.name} could not be created: ${error.message}`
        throw new RuntimeFailure('volume-failed', message, true, error)
      })
    const wanted: NonNullable<DockerSpec['volumes']> =
      task.docker?.volumes ?? volumes.map(({ name, path }) => ({ name, target: path }))
    const mounts: VolumeMount[] = []
    for (const { name, subPath, ...mount } of wanted) {
      const volume = volumes.find((each) => each.name === name)
      const whole = this.pathOf(volume ?? { id: null, name }, allocation)
      mounts.push({ ...mount, source: subPath ? await prepareSubPath(whole, subPath) : whole })
    }
    return mounts
  }

  /** Returns the mounts for the artifacts of a container. Each is a copy that is deleted with the allocation. */
  async mountsOfArtifacts(
    { allocation, task }: Wanted,
    files?: Promise<readonly NodeFile[]>,
  ): Promise<VolumeMount[]> {
    const { artifacts = [] } = task
    const mounts: VolumeMount[] = []
    for (const [i, { sha256, mount }] of artifacts.entries()) {
      if (mount === undefined) continue
      const { path, place } = (await files)![i]!
      const name = `${allocation}.${task.name}.${i}.${sha256.slice(0, 12)}`
      const source = copyIn(contentOf(this.directoryOf(name)))
      if (!(await isThere(source)))
        await this.replace(name, (incoming) => copyToMount(path, mount, contentOf(incoming)))
      mounts.push({ source, target: place, readOnly: true })
    }
    return mounts
  }

  async remove(id: string): Promise<void> {
    const directory = this.directoryOf(id)
    await unmountMemory(contentOf(directory))
    await removeAll(directory)
  }

  /** The names of their directories. */
  async list(): Promise<string[]> {
    return await readdir(join(this.#dataDir, 'volumes')).catch(() => [])
  }

  /** Removes what was to be deleted with the allocation. */
  async removeOf(allocation: string): Promise<void> {
    for (const name of await this.list())
      if (name.startsWith(`${allocation}.`)) await this.remove(name)
  }

  /** What is in the volume is in a directory within this one. */
  directoryOf(name: string): string {
    if (!safeName.test(name))
      throw new RuntimeFailure('name-refused', `${name} cannot name a directory`, true)
    return join(this.#dataDir, 'volumes', name)
  }

  /** The volume is there when all of its archives are in it. */
  #makeFrom(archives: readonly string[], name: string): Promise<void> {
    const unpacked =
      this.#unpacking.get(name) ??
      this.#unpack(archives, name).finally(() => this.#unpacking.delete(name))
    this.#unpacking.set(name, unpacked)
    return unpacked
  }

  async #unpack(archives: readonly string[], name: string): Promise<void> {
    if (await isThere(contentOf(this.directoryOf(name)))) return
    await this.replace(name, async (incoming) => {
      const chain: StoredArchive[] = []
      for (const sha256 of archives) {
        const path = await this.#archives.fetch(sha256).catch((error: RuntimeFailure) => {
          throw error.code === 'artifact-missing'
            ? unusable(name, `the archive ${sha256.slice(0, 12)} is on no node that is up`)
            : error
        })
        chain.push({ sha256, path })
      }
      await restoreSnapshot(contentOf(incoming), chain).catch((error: Error) => {
        throw unusable(name, error.message)
      })
    })
  }

  async #provide(directory: string, volume: TaskVolume, task: TaskSpec): Promise<void> {
    if (volume.id !== null) {
      await requireMounted(directory)
      await noteMount(directory)
    }
    await this.#make(directory, volume, task)
    for (const name of volume.directories ?? []) await makeOpenDirectory(directory, name)
  }

  async #make(
    directory: string,
    { id, name, isUsed, beginsWith, inMemory }: TaskVolume,
    spec: TaskSpec,
  ): Promise<void> {
    if (inMemory !== undefined) await mountMemory(directory, inMemory)
    else if (await isThere(directory)) {
      if (id !== null)
        for (const mark of [unclaimed, join(copying, atRest), atRest])
          await rm(join(dirname(directory), mark), { force: true })
      // A reservation makes a volume before anybody knows who will use it.
      if (await isEmptyAndRoots(directory)) await openTo(spec, directory)
      return
    }
    if (isUsed)
      throw new RuntimeFailure(
        'volume-missing',
        `the directory of volume ${name} is gone from this node: ${directory}. Restore it, ` +
          `or let the instance continue from its snapshot with \`starling volume recover ${id}\`, ` +
          `or from an empty volume with \`starling volume delete ${id}\``,
        true,
      )
    if (beginsWith !== undefined)
      return await this.#makeFrom(beginsWith, basename(dirname(directory)))
    if (spec.process?.user !== undefined) await requireUser(spec.process.user)
    if (inMemory === undefined) await mkdir(directory, { recursive: true, mode: 0o700 })
    await openTo(spec, directory)
  }
}

function unusable(volume: string, fault: string): RuntimeFailure {
  const message = `volume ${volume} cannot be restored from its snapshot: ${fault}`
  return new RuntimeFailure('volume-failed', message, true)
}

async function openTo({ docker, process }: TaskSpec, directory: string): Promise<void> {
  // Nobody knows as which user the image runs its program.
  if (docker !== undefined) await chmod(directory, 0o777)
  const user = process?.user === undefined ? undefined : await requireUser(process.user)
  if (user !== undefined) await chown(directory, user.uid, user.gid)
}

async function isEmptyAndRoots(directory: string): Promise<boolean> {
  if ((await stat(directory)).uid !== 0) return false
  for await (const _ of await opendir(directory)) return false
  return true
}

export async function isThere(path: string): Promise<boolean> {
  return (await stat(path).catch(() => undefined)) !== undefined
}

async function removeAll(directory: string): Promise<void> {
  await requireNoMounts(contentOf(directory))
  await removeIfIsolated(contentOf(directory))
  // A copy that is under way may add a file meanwhile.
  await removeTree(directory)
}

/** A task may have mounted a directory of the machine into its volume. What is in that is not ours to delete. */
async function requireNoMounts(content: string): Promise<void> {
  const inside = await firstMountBelow(content)
  if (inside === undefined) return
  const message = `${content} stays, since something is mounted at ${inside}: unmount that, and remove the directory`
  throw new RuntimeFailure('volume-failed', message, true)
}

/** A mount would move away with the old directory, and hide the new content when it is mounted again. */
async function requireReplaceable(directory: string): Promise<void> {
  const inside = await firstMountBelow(directory)
  if (inside === undefined) return
  const message = `the volume is unchanged, because something is mounted at ${inside}: unmount that first`
  throw new RuntimeFailure('volume-failed', message, true)
}

async function firstMountBelow(directory: string): Promise<string | undefined> {
  const real = await realpath(directory).catch(() => undefined)
  if (real === undefined) return undefined
  return (await mountPoints()).find((place) => place.startsWith(`${real}/`))
}
