/**
 * A `snapshot` command can leave a consistent copy of its data in the directory `.starling-backup`. Snapshots and
 * backups then have that directory in place of the volume.
 */
import { lstat, mkdir, rename, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { contentOf, type VolumeDirectories } from './directories.ts'

const preparedName = '.starling-backup'

/**
 * Moves it to the temporary volume `aside`, and returns false if there is none. It is checked after the move, so that
 * the task cannot swap it for a link to the machine's files.
 */
export async function takePrepared(
  directories: VolumeDirectories,
  id: string,
  aside: string,
): Promise<boolean> {
  const from = join(contentOf(directories.directoryOf(id)), preparedName)
  const to = contentOf(directories.directoryOf(aside))
  if (!(await lstat(from).catch(() => undefined))?.isDirectory()) return false
  await mkdir(directories.directoryOf(aside), { mode: 0o700 })
  await rename(from, to)
  if ((await lstat(to)).isDirectory()) return true
  await unlink(to)
  throw new Error(`${preparedName} is not a directory`)
}
