/**
 * Gives a file, or a directory with all that is in it, to a task. Small files are copies of its own, which it may
 * change. Large ones are shared by hard links, which takes no time and no room, and nobody should write into them.
 *
 * What is there already stays, so a task that starts again finds its changes. No name leads through a symbolic link
 * that an earlier run of the task may have left.
 */
import { constants } from 'node:fs'
import {
  chmod,
  copyFile,
  lchown,
  link,
  lstat,
  mkdir,
  readdir,
  readlink,
  symlink,
  utimes,
} from 'node:fs/promises'
import { join, relative } from 'node:path'
import { partsOf } from './entry-name.ts'
import { FilesFailure, failureOf } from './failure.ts'
import type { Owner } from './readdress.ts'

/** Settings and scripts, which people change in place, are smaller. Libraries and data are larger. */
const sharedBytes = 1024 * 1024
/** A Python has thousands of files, and on a busy machine each call waits for its turn on a core. */
const filesAtOnce = 16

/** `place` is relative to the directory, and may be empty for the directory itself. */
export async function shareFiles(
  from: string,
  { directory, place }: { readonly directory: string; readonly place: string },
  owner: Owner | undefined,
): Promise<void> {
  const parts = partsOf(place)
  const isDirectory = (await lstat(from)).isDirectory()
  let at = directory
  for (const part of isDirectory ? parts : parts.slice(0, -1)) {
    at = join(at, part)
    await makeDirectory(at, owner)
  }
  if (isDirectory) await shareInside(from, at, owner)
  else await shareOne(from, join(at, parts.at(-1)!), owner)
}

export async function makeDirectory(path: string, owner: Owner | undefined): Promise<void> {
  try {
    await mkdir(path, 0o755)
    await giveTo(path, owner)
  } catch (error) {
    if ((await lstat(path).catch(() => undefined))?.isDirectory()) return
    const isTaken = (error as NodeJS.ErrnoException).code === 'EEXIST'
    throw isTaken
      ? new FilesFailure(
          'copy-impossible',
          `${path} is not a directory, so nothing can be copied into it`,
        )
      : failureOf(error, path)
  }
}

async function giveTo(path: string, owner: Owner | undefined): Promise<void> {
  if (owner !== undefined) await lchown(path, owner.uid, owner.gid)
}

async function shareInside(from: string, to: string, owner: Owner | undefined): Promise<void> {
  const entries = await readdir(from, { withFileTypes: true })
  const files = entries.filter((entry) => !entry.isDirectory())
  for (let at = 0; at < files.length; at += filesAtOnce) {
    const shared = files
      .slice(at, at + filesAtOnce)
      .map(({ name }) => shareOne(join(from, name), join(to, name), owner))
    // After a failure nothing may still be written, as the directory is removed then.
    await Promise.allSettled(shared)
    await Promise.all(shared)
  }
  for (const { name } of entries.filter((entry) => entry.isDirectory())) {
    await makeDirectory(join(to, name), owner)
    await shareInside(join(from, name), join(to, name), owner)
  }
}

async function shareOne(from: string, to: string, owner: Owner | undefined): Promise<void> {
  try {
    const found = await lstat(from)
    const isShared = found.size >= sharedBytes && (owner === undefined || isForAll(found.mode))
    if (isShared && (await isLinked(from, to))) return
    if (found.isSymbolicLink()) await symlink(await readlink(from), to)
    else {
      await copyFile(from, to, constants.COPYFILE_EXCL)
      await chmod(to, (found.mode & 0o777) | 0o200)
      await utimes(to, found.atime, found.mtime)
    }
    await giveTo(to, owner)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw failureOf(error, to)
  }
}

/** A link keeps the owner of the file, so a task of another user needs a copy of one that only its owner may use. */
function isForAll(mode: number): boolean {
  return ((mode >> 6) & ~mode & 0o5) === 0
}

/** Some file systems know no hard links, and the others have a limit for each file. */
async function isLinked(from: string, to: string): Promise<boolean> {
  try {
    await link(from, to)
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') throw error
    return false
  }
}

export interface TreeSummary {
  readonly bytes: number
  /** The files that tasks share. */
  readonly shared: readonly {
    readonly path: string
    readonly size: number
    /** Unix time in milliseconds. */
    readonly changedAt: number
  }[]
}

/** Sums up what is in a directory. From now on nobody but root can write into its large files. */
export async function summarize(directory: string): Promise<TreeSummary> {
  const shared: { path: string; size: number; changedAt: number }[] = []
  let bytes = 0
  for (const entry of await readdir(directory, { withFileTypes: true, recursive: true })) {
    if (!entry.isFile()) continue
    const path = join(entry.parentPath, entry.name)
    const { size, mode, mtimeMs } = await lstat(path)
    bytes += size
    if (size < sharedBytes) continue
    await chmod(path, mode & 0o555)
    shared.push({ path: relative(directory, path), size, changedAt: mtimeMs })
  }
  return { bytes, shared }
}

export async function isUnchanged(directory: string, { shared }: TreeSummary): Promise<boolean> {
  const same = shared.map(async ({ path, size, changedAt }) => {
    const found = await lstat(join(directory, path)).catch(() => undefined)
    return found?.size === size && found.mtimeMs === changedAt
  })
  return (await Promise.all(same)).every(Boolean)
}
