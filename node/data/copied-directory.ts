/**
 * Notices that a data directory is a copy of another one. The tasks that are recorded in it then belong to the
 * original. Their pids and control groups may exist on this machine, and an agent that took the tasks for its own
 * would end them. So the copy forgets them, and gives its control groups another name.
 *
 * A copy that keeps the identity on the same machine takes the place of the original, as after a restore or a move to
 * another disk. It keeps the name, so it ends the original's tasks, which work in the old directory, before it starts
 * them anew. The lock of the identity lets it get so far only if the original's agent is gone.
 *
 * A copy has another inode than the original. A directory that is only renamed keeps its inode.
 */

import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readlink, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Infer } from '../../protocol/base/schema.ts'
import { readNote } from '../base/json/note-file.ts'
import { having, maybe, unlimitedText } from '../base/json/shapes.ts'
import { readBootId } from '../tasks/runtime/process-identity.ts'
import { readRecords, taskPaths } from '../tasks/runtime/task-directory.ts'

/** The content of `place.json`. */
export const placeSchema = having({
  inode: unlimitedText,
  /** Name for the control groups. */
  groups: unlimitedText,
  /** Both are missing in notes of older agents. The lock of an identity counts within one network namespace. */
  self: maybe(unlimitedText),
  network: maybe(unlimitedText),
})

/** Returns the name for the control groups of this directory's tasks: `self`, unless they were another's. */
export async function detectCopy(directory: string, self: string): Promise<string> {
  const file = join(directory, 'place.json')
  const inode = String((await stat(directory, { bigint: true })).ino)
  const network = await readlink('/proc/self/ns/net').catch(() => '')
  const note = readNote(file, placeSchema)
  const isCopy = note !== undefined && note.inode !== inode
  if (isCopy) {
    await forgetTasks(directory)
    await writeFile(unusedMark(directory), '').catch(() => undefined)
  }
  const isOwn = isCopy
    ? note.self === self && note.network === network
    : (note?.self ?? self) === self
  const groups = isOwn ? (note?.groups ?? self) : randomBytes(6).toString('hex')
  const text = JSON.stringify({ inode, groups, self, network } satisfies Infer<typeof placeSchema>)
  // If the disk is full, the next start writes the note.
  if (text !== JSON.stringify(note)) await writeFile(file, text).catch(() => undefined)
  return groups
}

const unusedMark = (directory: string): string => join(directory, 'unused-copy')

/** No agent has run tasks from such a copy. So containers with the node's label belong to the original. */
export function isUnusedCopy(directory: string): boolean {
  return existsSync(unusedMark(directory))
}

export async function noteUsed(directory: string): Promise<void> {
  await rm(unusedMark(directory), { force: true }).catch(() => undefined)
}

/** Keeps the records of earlier boots. Those tasks do not run any more, and how they ended is still of interest. */
async function forgetTasks(directory: string): Promise<void> {
  if (process.platform !== 'linux') return
  const bootId = readBootId()
  const records = await readRecords(directory)
  const living = records.filter((record) => record.bootId === bootId)
  await Promise.all(living.map((record) => rm(taskPaths(directory, record).state, { force: true })))
}
