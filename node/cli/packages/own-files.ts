/**
 * Files of the caller for a command of a package: `@data.csv` among its words is copied to the task first, and the
 * command gets the path of the copy. Each command has a directory of its own for them, which goes when it ends.
 */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import type { TaskRef } from '../../tasks/runtime/runtime.ts'
import { copyAs } from '../exec/cp.ts'

/** Returns the script with its words as they are to run in the task, after all files have been copied. */
export async function withOwnFiles(
  client: Client,
  target: TaskRef,
  script: string,
  words: readonly string[],
): Promise<string[]> {
  const directory = `files-${randomBytes(6).toString('hex')}`
  const files: { readonly from: string; readonly to: string }[] = []
  const filled = words.map((word) => {
    if (!word.startsWith('@')) return word
    if (word.startsWith('@@')) return word.slice(1)
    const from = word.slice(1)
    if (!existsSync(from))
      throw new CommandFailure(
        `there is no file ${from}; write @${word} for a word that begins with @`,
      )
    // Two of them may have the same name.
    const to = `${directory}/${files.length}/${basename(resolve(from))}`
    files.push({ from, to })
    return to
  })
  if (files.length === 0) return ['sh', script, ...filled]
  for (const { from, to } of files) await copyAs(client, target, from, to)
  return ['sh', '-c', runAndRemove, directory, script, ...filled]
}

const runAndRemove = 'sh "$@"; code=$?; rm -rf "$0"; exit $code'
