/**
 * Keeps the processes of different folders apart, and all of them from the agent. A task gets the user of its folder
 * (folder-users.ts), its own mounts (mounts.ts) and IPC, and can gain no privileges. Its processes keep the numbers
 * that they have on the machine, so they are adopted, signalled and limited as plain ones are.
 */
import { existsSync } from 'node:fs'
import { chmod, chown, mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import type { User } from '../command.ts'
import { overwrite } from '../overwrite.ts'
import { type TaskPaths, taskPathsIn } from '../task-directory.ts'
import { FolderUsers } from './folder-users.ts'
import { mountsOf, type Seen, withMounts } from './mounts.ts'
import { removeTrees, runAsRoot } from './own-files.ts'

/** Postgres and Hadoop do not start as a user that has no name. */
const userName = 'starling-task'

const workedName = 'isolation-works'

const noNewPrivileges = ['setpriv', '--no-new-privs']

export function becoming({ uid, gid }: User): string[] {
  return ['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--clear-groups', '--']
}

/** What is mounted on the machine later shows up in the new namespace as well. */
export const unshareMounts = ['unshare', '--mount', '--propagation=slave']

/** Returns a command for root, which becomes `command` in new namespaces. */
export function isolated(mounts: readonly string[], user: User, command: readonly string[]) {
  const asUser = [...noNewPrivileges, ...becoming(user).slice(1), ...command]
  return [...unshareMounts, '--ipc', ...withMounts(mounts, asUser)]
}

/**
 * The same in the namespaces of a process. The task could have made those itself, so `nsenter` gives up root before
 * it runs any program of theirs.
 */
export function beside(pid: number, { uid, gid }: User, command: readonly string[]): string[] {
  const entering = [`--target=${pid}`, '--mount', '--ipc', `--setuid=${uid}`, `--setgid=${gid}`]
  return [...noNewPrivileges, '--', 'nsenter', ...entering, '--', ...command]
}

export class Isolation {
  readonly #dataDir: string
  readonly #hidden: readonly string[]
  readonly #users: FolderUsers

  /** `hidden` are files outside of the data directory that no task may read, whatever their modes. */
  constructor(dataDir: string, hidden: readonly string[]) {
    this.#dataDir = dataDir
    this.#hidden = hidden.map((file) => resolve(file))
    this.#users = new FolderUsers(dataDir)
  }

  /** Resolves with the reason if this machine cannot isolate. It finds that out by trying. */
  whyNot(): Promise<string | undefined> {
    return this.#try().then(
      () => undefined,
      (error: Error) => error.message,
    )
  }

  /** Whether an agent with this data directory has been able to isolate before. */
  hasWorked(): boolean {
    return existsSync(join(this.#dataDir, workedName))
  }

  async #try(): Promise<void> {
    if (process.getuid?.() !== 0) throw new Error('the agent is not root')
    const root = join(this.#dataDir, 'isolation-trial')
    const [paths, user] = [taskPathsIn(root), this.userOf('')]
    await mkdir(paths.work, { recursive: true })
    const mounts = await this.prepare(user, { paths, volumes: [] })
    await runAsRoot(isolated(mounts, user, ['nsenter', '--version'])).finally(() =>
      removeTrees(root),
    )
    if (!this.hasWorked()) await writeFile(join(this.#dataDir, workedName), '')
  }

  userOf(job: string): User {
    return this.#users.of(folderOf(job))
  }

  /**
   * Each start begins with new directories. Root writes the task's files into them, and in old ones the task could have
   * left links that lead anywhere.
   */
  async clear({ work, tmp }: TaskPaths): Promise<void> {
    if (existsSync(work)) await removeTrees(tmp, work)
  }

  /** Makes the files that the mounts need. Resolves with the words that `isolated` takes. */
  async prepare(
    user: User,
    own: Pick<Seen, 'paths' | 'volumes'> & {
      readonly secretFiles?: readonly string[]
      readonly resolverFile?: string | undefined
    },
  ): Promise<string[]> {
    const { paths, volumes, secretFiles = [], resolverFile } = own
    const { uid, gid } = user
    await mkdir(paths.tmp, { recursive: true })
    await Promise.all([
      chmod(paths.tmp, 0o1777),
      copyWith('/etc/passwd', paths.passwd, `${userName}:x:${uid}:${gid}::${paths.work}:/bin/sh`),
      copyWith('/etc/group', paths.group, `${userName}:x:${gid}:`),
      ...secretFiles.map((file) => chown(file, uid, gid)),
    ])
    const secrets = secretFiles[0] && dirname(secretFiles[0])
    const around = { dataDir: this.#dataDir, hidden: this.#hidden }
    return await mountsOf({ ...around, paths, volumes, secrets, resolverFile })
  }
}

async function copyWith(from: string, to: string, line: string): Promise<void> {
  await overwrite(to, `${(await readFile(from, 'utf8')).trimEnd()}\n${line}\n`)
  await chmod(to, 0o644)
}
