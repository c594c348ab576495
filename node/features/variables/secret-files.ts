/**
 * The files of tasks that have a secret in them. They are in a file system in memory, and the task has links to them:
 * ```
 * /dev/shm/starling-<node>/<allocation>.<task>/files/0-password.txt
 * ```
 * Only the agent may write into these directories, so nothing there can be a link of somebody else's. A file belongs to
 * the user of its task, and nobody else may read it. As which user a container runs its program is not always known.
 * Its files can be read by all users in it, and on the machine nobody but the agent may enter their directory.
 *
 * Rejected: a file system of our own for each task. Only root can make one, and it would outlive a killed agent.
 */

import { lstatSync, mkdirSync, rmdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { chmod, chown, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import { attempt } from '../../base/attempt.ts'
import { mapOf, readJson, unlimitedText } from '../../base/json/shapes.ts'
import { requireUser, type User } from '../../tasks/runtime/command.ts'
import {
  type FileLink,
  RuntimeFailure,
  type TaskRef,
  type TextFile,
} from '../../tasks/runtime/runtime.ts'

const tmpfs = 0x01021994

/**
 * The SHA-256 of each file, by its path. These are only in memory, like the files, since whoever has the digest of a
 * short secret can find out the secret.
 */
type Digests = { readonly [path: string]: string }
export const digestsSchema = mapOf(unlimitedText)

export class SecretFiles {
  readonly #memory: string
  readonly #root: string
  readonly #noted = new Map<string, Digests>()

  /** `node` tells the agents of a machine apart. */
  constructor(node: string, memory = '/dev/shm') {
    this.#memory = memory
    this.#root = join(memory, `starling-${node.replace(/[^A-Za-z0-9]/g, '').slice(-12)}`)
  }

  /** Replaces each complete file atomically, and returns where the task finds them. */
  async write(
    ref: TaskRef,
    task: TaskSpec,
    texts: readonly (TextFile & { readonly isComplete?: boolean })[],
  ): Promise<FileLink[]> {
    if (texts.length === 0) return []
    this.#requireMemory()
    const user = await userOf(task)
    this.#makeRoot()
    const own = this.#directoryOf(ref)
    const files = join(own, 'files')
    mkdirSync(files, { recursive: true })
    await chmod(own, task.docker === undefined ? 0o711 : 0o700)
    await chmod(files, 0o711)
    const links: FileLink[] = []
    for (const [i, { path, text, executable, isComplete }] of texts.entries()) {
      if (isComplete === false) continue
      const source = join(files, `${i}-${basename(path)}`)
      const draft = `${source}.new`
      await rm(draft, { force: true })
      await writeFile(draft, text, { flag: 'wx', mode: 0o600 })
      // The runtime gives the files of an isolated task to its user, who has to read the next ones, too.
      const owner = (await stat(source).catch(() => undefined)) ?? user
      if (owner !== undefined) await chown(draft, owner.uid, owner.gid)
      const users = task.docker === undefined || user !== undefined ? 0o700 : 0o777
      await chmod(draft, users & (executable ? 0o555 : 0o444))
      await rename(draft, source)
      links.push({ path, source })
    }
    return links
  }

  /** Makes room for the `directories` of a container that is about to start. */
  makeRoomForDirectories(ref: TaskRef): void {
    this.#requireMemory()
    this.#makeRoot()
    mkdirSync(this.#directoryOf(ref), { recursive: true, mode: 0o700 })
  }

  placeOfDirectories(ref: TaskRef): string {
    return join(this.#directoryOf(ref), 'directories')
  }

  /** Keeps what the next agent has to know of the files of a task that goes on. */
  note(ref: TaskRef, digests: Digests): void {
    const own = this.#directoryOf(ref)
    this.#noted.set(own, digests)
    if (!this.isInMemory()) return
    this.#makeRoot()
    mkdirSync(own, { recursive: true, mode: 0o711 })
    writeFileSync(join(own, 'digests'), JSON.stringify(digests), { mode: 0o600 })
  }

  async noted(ref: TaskRef): Promise<Digests> {
    const own = this.#directoryOf(ref)
    const known = this.#noted.get(own)
    if (known !== undefined) return known
    const written = await readFile(join(own, 'digests'), 'utf8').catch(() => '{}')
    return readJson(written, digestsSchema) ?? {}
  }

  /** At once, since the next start of the task may follow. */
  remove(ref: TaskRef): void {
    this.#noted.delete(this.#directoryOf(ref))
    rmSync(this.#directoryOf(ref), { recursive: true, force: true })
    // This fails while other tasks have files there.
    attempt(() => rmdirSync(this.#root))
  }

  /** Removes what an earlier agent has left of tasks that have ended. */
  async keepOnly(running: readonly TaskRef[]): Promise<void> {
    const kept = new Set(running.map((ref) => this.#directoryOf(ref)))
    for (const name of await readdir(this.#root).catch(() => []))
      if (!kept.has(join(this.#root, name)))
        await rm(join(this.#root, name), { recursive: true, force: true })
  }

  #directoryOf({ allocation, task }: TaskRef): string {
    return join(this.#root, `${allocation}.${task}`)
  }

  #requireMemory(): void {
    if (!this.isInMemory()) throw new RuntimeFailure('memory-missing', noMemory(this.#memory), true)
  }

  isInMemory(): boolean {
    return attempt(() => statfsSync(this.#memory).type === tmpfs) ?? false
  }

  /** No `await` may follow before it has an entry, because the end of another task removes an empty root. */
  #makeRoot(): void {
    mkdirSync(this.#root, { recursive: true, mode: 0o711 })
    const { uid } = lstatSync(this.#root)
    if (uid === process.getuid!()) return
    const message = `${this.#root} belongs to another user, so no secret is written there: remove it`
    throw new RuntimeFailure('memory-taken', message, true)
  }
}

function noMemory(path: string): string {
  return (
    `a file with a secret is never written to a disk, and ${path} is no file system in memory on this node: mount a ` +
    'tmpfs there, or give the task the secret in its env'
  )
}

/** Undefined for the agent's own user, and where the image decides. */
async function userOf({ process: program, docker }: TaskSpec): Promise<User | undefined> {
  if (program?.user !== undefined) return await requireUser(program.user)
  const [, uid, gid = uid] = /^(\d+)(?::(\d+))?$/.exec(docker?.user ?? '') ?? []
  if (uid === undefined || process.getuid!() !== 0) return undefined
  return { uid: Number(uid), gid: Number(gid) }
}
