/**
 * A `snapshot` command can leave a consistent copy of its data in the directory `.starling-backup`. Snapshots and
 * backups then have that directory in place of the volume.
 */
import { randomUUID } from 'node:crypto'
import { lstat, mkdir, rename, rm, unlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { readOrEmpty } from '../../base/attempt.ts'
import { killTagged } from '../../tasks/runtime/exec-tag.ts'
import type { ExecResult } from '../../tasks/runtime/runtime.ts'
import { packFiles, run, unpackInto } from './archive.ts'
import { contentOf, temporaryName, type VolumeDirectories } from './directories.ts'

const preparedName = '.starling-backup'

/** A run that has failed, or that an earlier agent has left, is killed, and its output is removed. */
export async function runSnapshotCommand(
  directories: VolumeDirectories,
  id: string,
  exec: (tag: string) => Promise<ExecResult>,
): Promise<void> {
  const tagFile = join(directories.directoryOf(id), 'command')
  const discard = async (tag: string): Promise<void> => {
    await killTagged(tag)
    const aside = temporaryName(id)
    if (await takePrepared(directories, id, aside, true)) await directories.remove(aside)
  }
  const earlier = readOrEmpty(tagFile)
  if (earlier !== '') await discard(earlier)
  const tag = randomUUID()
  // A volume on a full disk still needs its backup.
  await writeFile(tagFile, tag).catch(() => undefined)
  const { exitCode, output } = await exec(tag)
  if (exitCode !== 0) await discard(tag)
  await rm(tagFile, { force: true })
  if (exitCode === 0) return
  const said = output.trim().split('\n').at(-1) ?? ''
  const how = exitCode === null ? 'was killed' : `ended with ${exitCode}`
  throw new Error(`its snapshot command ${how}${said && `: ${said}`}`)
}

/**
 * Moves it to the temporary volume `aside`, and returns false if there is none. It is checked after the move, so that
 * the task cannot swap it for a link to the machine's files.
 */
export async function takePrepared(
  directories: VolumeDirectories,
  id: string,
  aside: string,
  isDiscarded = false,
): Promise<boolean> {
  const content = contentOf(directories.directoryOf(id))
  const from = join(content, preparedName)
  const to = contentOf(directories.directoryOf(aside))
  if (!(await lstat(from).catch(() => undefined))?.isDirectory()) return false
  await mkdir(directories.directoryOf(aside), { mode: 0o700 })
  try {
    await rename(from, to).catch(async (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EXDEV') throw error
      // The volume is a disk of its own. Neither tar nor rm follows a link that the task puts in their way.
      try {
        await (isDiscarded ? mkdir(to) : copyPrepared(content, to))
      } finally {
        await run(['rm', '-rf', '--', from], 0).ended
      }
    })
    if ((await lstat(to)).isDirectory()) return true
    await unlink(to)
    throw new Error(`${preparedName} is not a directory`)
  } catch (error) {
    await directories.remove(aside)
    throw error
  }
}

async function copyPrepared(content: string, to: string): Promise<void> {
  await unpackInto(dirname(to), packFiles(content, { isInUse: false, only: preparedName }))
  await rename(join(dirname(to), preparedName), to)
}
