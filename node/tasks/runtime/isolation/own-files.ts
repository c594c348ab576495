/**
 * What root does with the files of isolated tasks. Another task of the same folder may swap a directory for a link at
 * any moment. The functions of Node.js go by paths and would follow it, so the system's programs walk these trees.
 */
import { execFile } from 'node:child_process'
import { lstat } from 'node:fs/promises'
import { withoutOurFiles } from '../clean-start.ts'
import { defaultPath, requireUser, type User } from '../command.ts'
import { RuntimeFailure } from '../runtime.ts'
import type { TaskPaths } from '../task-directory.ts'
import { isFolderUser } from './folder-users.ts'

/** Rejects with the last line of what the program has complained of. */
export function runAsRoot(command: readonly string[]): Promise<void> {
  const [program, ...rest] = withoutOurFiles(command)
  return new Promise((resolve, reject) => {
    execFile(program, rest, { cwd: '/', env: { PATH: defaultPath } }, (error, _, said) => {
      if (error === null) return resolve()
      const why = said.trim().split('\n').at(-1) || `${command[0]} has failed`
      reject(new RuntimeFailure('isolation-failed', why, true))
    })
  })
}

async function ownerOf(path: string): Promise<number | undefined> {
  return (await lstat(path).catch(() => undefined))?.uid
}

export async function removeTrees(...paths: string[]): Promise<void> {
  await runAsRoot(['rm', '-rf', '--one-file-system', '--', ...paths])
}

/** Removes the directory, and `others` with it, if it belongs to the user of a folder. Otherwise it does nothing. */
export async function removeIfIsolated(directory: string, ...others: string[]): Promise<void> {
  if (isFolderUser((await ownerOf(directory)) ?? 0)) await removeTrees(...others, directory)
}

export async function removeIsolatedWork({ work, tmp }: TaskPaths): Promise<void> {
  await removeIfIsolated(work, tmp)
}

/**
 * Gives a volume to the user of a task, if it comes from a node or a time with another user for it. What belongs to a
 * user that a job has named stays as it is. A volume that is open to all was made for a container, so the files of
 * other users in it stay, too.
 */
export async function handOver(volume: string, { uid, gid }: User): Promise<void> {
  const { uid: owner, mode = 0 } = (await lstat(volume).catch(() => undefined)) ?? {}
  if (owner === undefined || owner === uid) return
  const wasPlain = async () =>
    owner === 0 || owner === (await requireUser('unprivileged').catch(() => undefined))?.uid
  const only = mode & 0o002 ? [`--from=+${owner}`] : []
  // The top comes last, so the next start goes on with what an interruption has left.
  if (isFolderUser(owner) || (isFolderUser(uid) && (await wasPlain())))
    await runAsRoot(['chown', '-R', '-h', '-P', ...only, `+${uid}:+${gid}`, '--', volume])
}
